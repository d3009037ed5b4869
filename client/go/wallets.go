package farthing

import (
	"context"
	"errors"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
)

// Period is the window of a spending limit.
type Period string

// The periods.
const (
	PerHour     Period = "hour"
	PerDay      Period = "day"
	PerWeek     Period = "week"
	PerMonth    Period = "month"
	PerLifetime Period = "lifetime"
)

// WalletChange has exactly one of Grant, Revoke, Limit and Alert.
type WalletChange struct {
	// Key is the idempotency key. Grants and revocations share the keys of transactions,
	// and the others those of account updates.
	Key     string
	Account string // A name or id. Optional with Revoke.

	Grant  *NewGrant // The result's transfer id is the grant's id.
	Revoke ID        // Returns what is neither spent nor held of this grant.
	Limit  *LimitChange
	Alert  *Alert

	Description string // With Metadata: for the transfer of a grant or revocation.
	Metadata    map[string]string

	// RemainderTo marks Grant as sold credit, which can be refunded. This account, instead of Grant.From,
	// receives what expires or is revoked.
	RemainderTo string
	// SuspenseAccount receives the amount of Grant, as cash, if the wallet cannot take it.
	SuspenseAccount string
}

// NewGrant gives a wallet credit, which it spends before cash.
type NewGrant struct {
	From             string // The account that pays for the credit, and gets back what is not used.
	Amount           Decimal
	ExpiresAt        *uint64 // A timestamp. Without this or ExpiresInSeconds, it never expires.
	ExpiresInSeconds *uint32
	Priority         *uint32 // From 0, which is spent first, to 100. The default is 50.
	// Payee is what it may pay: an account, or a name prefix that ends with punctuation, such as "revenue:".
	// This or Payees is required.
	Payee  string
	Payees []string // Further accounts and prefixes that it may pay; at most 8 with Payee.
	// StartsAt is when the credit can first be spent. The default is at once. ExpiresInSeconds counts from it.
	StartsAt time.Time
}

// LimitChange sets, edits or removes a spending limit.
type LimitChange struct {
	Period           Period
	Spender          string  // A label, or a client such as "client/agent". Empty for the account's own limit.
	Amount           Decimal // Without it, Spent and Thresholds edit an existing limit.
	Remove           bool    // Instead of Amount, Spent and Thresholds.
	UTCOffsetMinutes *int32  // From -840 to 840. Without this and ZonedAnchor, an edit keeps both.
	// ZonedAnchor is the start of any one window. By default, windows follow the calendar.
	// Its UTC offset at that instant is the default of UTCOffsetMinutes.
	// The offset stays fixed when daylight saving time starts or ends.
	ZonedAnchor time.Time
	// Spent sets the counter of the current window; "0" resets it. By default, it is kept.
	Spent Decimal
	// Thresholds are up to 8 percentages of Amount, from 1 to 100. Posted spending that reaches one emits
	// a limit.threshold_reached event, once a window. Nil keeps them, and an empty slice removes them.
	Thresholds []uint32
}

// Alert emits a wallet.low_balance event when a wallet's posted funds plus its overdraft limit fall below a threshold.
type Alert struct {
	Below   Decimal // "0" removes the alert.
	RearmAt Decimal // Funds must reach this before the next event. The default is Below.
	IsLow   bool    // In a Wallet: it waits to be re-armed.
}

// Wallet has an account's cash, credit, spending limits and alert.
type Wallet struct {
	ID             ID
	Name, Currency string
	Cash           Decimal         // The balance without credit and holds; negative in debt.
	Credit         Decimal         // Started, and neither held nor expired.
	Grants         []Grant         // Unexpired, in spending order.
	Limits         []SpendingLimit // The account's own, then those of its spenders.
	Alert          *Alert
}

// Grant is credit in a wallet.
type Grant struct {
	ID                      ID
	Amount, Remaining, Held Decimal
	ExpiresAt               uint64 // 0 = never.
	Priority                uint32
	Payee                   ID       // Zero unless it may pay exactly one account.
	Payees                  []string // All that it may pay: account ids and name prefixes. None = any account.
	RemainderTo             ID       // Zero if the remainder returns to the account that funded it.
	StartsAt                uint64   // 0 = when it was granted.
}

// SpendingLimit is a limit in its current window.
type SpendingLimit struct {
	Spender                  string // Empty for the account's own limit.
	Period                   Period
	Amount, Spent, Remaining Decimal  // Spent includes holds.
	ResetsAt                 uint64   // 0 = never.
	Thresholds               []uint32 // The percentages of Amount at which it emits an event, in ascending order.
}

// ChangeWallet applies one change at most once. The error is nil only if its status is "ok".
func (c *Client) ChangeWallet(ctx context.Context, change WalletChange) (TransactionResult, error) {
	return single(c.ChangeWallets(ctx, change))
}

// ChangeWallets applies up to 1,000 independent changes in order. Check every result.
func (c *Client) ChangeWallets(ctx context.Context, changes ...WalletChange) ([]TransactionResult, error) {
	request := new(wire.ChangeWalletsRequest)
	for i, change := range changes {
		converted, actions := change.toWire()
		switch {
		case actions != 1:
			return nil, invalid("change %d needs exactly one of Grant, Revoke, Limit and Alert", i)
		// On the wire a missing amount removes the limit, which must not happen by accident.
		case change.Limit != nil && change.Limit.Remove == change.Limit.sets():
			return nil, invalid("change %d: a limit needs either Remove, or any of Amount, Spent and Thresholds", i)
		case change.Grant != nil && !fitsTimestamp(change.Grant.StartsAt):
			return nil, invalid("change %d: StartsAt must be between the years 1970 and 2262", i)
		case change.Alert != nil && !change.Alert.Below.IsSet():
			return nil, invalid("change %d: an alert needs Below", i)
		case change.Grant == nil && (change.RemainderTo != "" || change.SuspenseAccount != ""):
			return nil, invalid("change %d: RemainderTo and SuspenseAccount are only for a grant", i)
		}
		if change.Limit != nil && !change.Limit.ZonedAnchor.IsZero() {
			if err := setZonedAnchor(converted.GetLimit(), change.Limit.ZonedAnchor); err != nil {
				return nil, invalid("change %d: %v", i, err)
			}
		}
		request.Changes = append(request.Changes, converted)
	}
	keys := convert(request.Changes, (*wire.WalletChange).GetKey)
	return write(ctx, c, "Wallets/ChangeWallets", request, (*decoder).transactionResults, keys...)
}

// GetWallet returns the wallet with a name or id, or nil if the caller cannot see it.
// It makes one request for every 200 spenders with limits.
func (c *Client) GetWallet(ctx context.Context, account string) (*Wallet, error) {
	request := &wire.GetWalletRequest{Account: account, Consistency: c.consistency}
	var wallet *Wallet
	for {
		var reply wire.GetWalletReply
		if _, err := c.unary(ctx, "Wallets/GetWallet", request, &reply); err != nil || reply.Wallet == nil {
			return nil, err
		}
		var d decoder
		if page := d.wallet(reply.Wallet); d.err != nil {
			return nil, d.err
		} else if wallet == nil {
			wallet = page
		} else {
			wallet.Limits = append(wallet.Limits, page.Limits...)
		}
		if request.FromSpender = reply.Wallet.NextSpender; request.FromSpender == "" {
			return wallet, nil
		}
	}
}

func (w WalletChange) toWire() (change *wire.WalletChange, actions int) {
	change = &wire.WalletChange{Key: w.Key, Account: w.Account, Description: w.Description, Metadata: w.Metadata}
	if g := w.Grant; g != nil {
		actions++
		change.Action = &wire.WalletChange_Grant{Grant: &wire.NewCreditGrant{
			FromAccount: g.From, Amount: g.Amount.String(), ExpiresAt: g.ExpiresAt, ExpiresInS: g.ExpiresInSeconds,
			Priority: g.Priority, Payee: g.Payee, Payees: g.Payees, RemainderTo: w.RemainderTo, SuspenseAccount: w.SuspenseAccount,
			StartsAt: timestampOf(g.StartsAt),
		}}
	}
	if w.Revoke != (ID{}) {
		actions++
		change.Action = &wire.WalletChange_Revoke{Revoke: w.Revoke.String()}
	}
	if l := w.Limit; l != nil {
		actions++
		change.Action = &wire.WalletChange_Limit{Limit: &wire.SpendingLimitChange{
			Period: string(l.Period), Spender: l.Spender, Amount: l.Amount.optional(), UtcOffsetMinutes: l.UTCOffsetMinutes,
			Spent: l.Spent.optional(),
		}}
		if l.Thresholds != nil {
			change.GetLimit().Thresholds = &wire.Thresholds{Percents: l.Thresholds}
		}
	}
	if a := w.Alert; a != nil {
		actions++
		change.Action = &wire.WalletChange_Alert{Alert: &wire.LowBalanceAlert{Below: a.Below.String(), RearmAt: a.RearmAt.String()}}
	}
	return change, actions
}

func (l *LimitChange) sets() bool { return l.Amount.IsSet() || l.Spent.IsSet() || l.Thresholds != nil }

func setZonedAnchor(limit *wire.SpendingLimitChange, anchor time.Time) error {
	if !fitsTimestamp(anchor) {
		return errors.New("ZonedAnchor must be between the years 1970 and 2262")
	}
	limit.Anchor = timestampOf(anchor)
	if _, seconds := anchor.Zone(); seconds != 0 && limit.UtcOffsetMinutes == nil {
		if seconds%60 != 0 {
			return errors.New("the UTC offset of ZonedAnchor must be a whole number of minutes")
		}
		limit.UtcOffsetMinutes = new(int32(seconds / 60))
	}
	return nil
}

func (d *decoder) wallet(v *wire.WalletView) *Wallet {
	wallet := &Wallet{
		ID: d.id(v.AccountId), Name: v.Name, Currency: v.Currency, Cash: d.total(v.Cash), Credit: d.total(v.Credit),
		Grants: convert(v.Grants, d.grant), Limits: convert(v.Limits, d.spendingLimit),
	}
	if a := v.Alert; a != nil {
		wallet.Alert = &Alert{d.decimal(a.Below), d.decimal(a.RearmAt), a.IsLow}
	}
	return wallet
}

func (d *decoder) grant(g *wire.CreditGrant) Grant {
	return Grant{
		ID: d.id(g.Id), Amount: d.total(g.Amount), Remaining: d.total(g.Remaining), Held: d.total(g.Held),
		ExpiresAt: g.ExpiresAt, Priority: g.Priority, Payee: d.id(g.PayeeId), Payees: g.Payees, RemainderTo: d.id(g.RemainderToId),
		StartsAt: g.StartsAt,
	}
}

func (d *decoder) exceededLimit(l *wire.SpendingLimit) *SpendingLimit {
	if l == nil {
		return nil
	}
	return new(d.spendingLimit(l))
}

func (d *decoder) spendingLimit(l *wire.SpendingLimit) SpendingLimit {
	return SpendingLimit{
		Spender: l.Spender, Period: Period(l.Period), ResetsAt: l.ResetsAt, Thresholds: l.Thresholds,
		Amount: d.total(l.Amount), Spent: d.total(l.Spent), Remaining: d.total(l.Remaining),
	}
}
