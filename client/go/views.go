package farthing

import (
	"context"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// AccountView is an account with its name, metadata and decimal balances.
type AccountView struct {
	Account
	Name, Description string
	Metadata          map[string]string
	Balance           Decimal // Posted credits minus posted debits.
	Available         Decimal // What can be spent, given holds and the overdraft limit.
	OverdraftLimit    Decimal // Not set when debits are unlimited.
	Version           uint64
	Currency          string
	Scale             uint8
	State             string  // "open", "frozen" or "closed"; empty in events.
	Credit            Decimal // The granted credit in Available. Not set without grants.
	Label             string  // What an account of Farthing's services is for, such as "Rail fees". Empty for other accounts. Not stable.
}

// TransferView is a transfer with its transaction's details and decimal amounts.
type TransferView struct {
	Transfer
	Kind                  LegKind
	Amount, Refunded      Decimal
	DebitName, CreditName string
	Key                   string // Shown only within the sender's key space.
	Description           string
	Metadata              map[string]string
	Original              ID    // For a capture, void or refund.
	Hold                  *Hold // For a hold.
	Currency              string
	Scale                 uint8
	Draw                  *Draw      // Nil if it moved only cash, and in full.
	HasKey                bool       // Also if Key is not shown.
	Grants                GrantParts // As in [Movement].
	Spender               string     // The first of Spenders.

	TransactionID           ID     // For [Client.FindTransaction]. A plain transfer has its own id.
	Label                   string // What Farthing booked it for, such as "Payout". Empty for an ordinary payment. Not stable.
	DebitLabel, CreditLabel string // As in [AccountView].
	PayoutID                ID     // The payout whose money it moves.
	ShareOf                 ID     // For a share: the transfer that collected it.

	Spenders   []string          // The labels that it, or its original, was spent under. Empty unless the caller may read the wallet.
	Quantities map[string]uint64 // Those of its transaction, on the first transfer that is not a share, so that they add up.
	UsedAt     time.Time         // Zero unless its transaction stated a time of use.
}

// Hold is the current state of a hold.
type Hold struct {
	State         string // "open", "posted" (captured or settled), "voided" or "expired".
	ResolvedBy    ID
	PostedAmount  Decimal
	ExpiresAt     uint64 // 0 = never.
	PayeeControls bool   // Only the payee can capture or void it.
}

// Balances has the totals of one or more accounts.
type Balances struct {
	DebitsPending, DebitsPosted, CreditsPending, CreditsPosted Decimal

	Balance Decimal // Posted credits minus posted debits.
}

// GetAccounts returns a view or nil for each of up to 1,000 names or ids.
func (c *Client) GetAccounts(ctx context.Context, references ...string) ([]*AccountView, error) {
	var reply wire.AccountPage
	d := decoder{err: c.get(ctx, "Billing/GetAccounts", references, &reply)}
	views := convert(reply.Accounts, d.accountView)
	return exactly(len(references), views, d.err)
}

// GetTransfers returns a view or nil for each of up to 1,000 ids.
func (c *Client) GetTransfers(ctx context.Context, ids ...ID) ([]*TransferView, error) {
	var reply wire.TransferPage
	d := decoder{err: c.get(ctx, "Billing/GetTransfers", convert(ids, ID.String), &reply)}
	views := convert(reply.Transfers, d.transferView)
	return exactly(len(ids), views, d.err)
}

func (c *Client) get(ctx context.Context, method string, references []string, reply proto.Message) error {
	if err := checkLimit("references", len(references), maxBillingItems); err != nil || len(references) == 0 {
		return err
	}
	_, err := c.unary(ctx, method, &wire.GetRequest{References: references, Consistency: c.consistency}, reply)
	return err
}
