package farthing

import (
	"context"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
)

// LegKind says what a leg does.
type LegKind int32

// The kinds of legs. Their numbers are those of the wire format.
const (
	LegTransfer LegKind = iota // Moves Amount from Debit to Credit.
	LegHold                    // Reserves Amount.
	LegCapture                 // Captures at most the hold Original, and releases the rest. With Settle, it settles the hold.
	LegVoid                    // Releases the hold Original.
	LegRefund                  // Returns money of the payment Original: its charge, hold or settlement.
)

var legKinds = namesOf(wire.LegKind_name, "LEG_KIND_")

// String returns a name such as "hold".
func (k LegKind) String() string { return legKinds.of(int32(k)) }

// Shortfall says what a leg does if funds or spending limits do not cover it.
type Shortfall int32

// The shortfall policies. Their numbers are those of the wire format.
const (
	ShortfallDecline Shortfall = iota // Books nothing. A settlement collects instead.
	ShortfallCollect                  // Moves as much as it can, possibly zero.
	ShortfallDebt                     // Takes the account below zero. Only for a settlement or refund.
)

// Share is a part of what a leg collects, which its payee passes on. It has exactly one of Percent and Amount.
// Shares are paid in order, each from what the earlier ones have left.
type Share struct {
	Account string  // The recipient's name or id.
	Percent Decimal // From 0 to 100, with up to six decimals. The share is rounded down.
	Amount  Decimal // The share is at most this amount.
}

// Leg is one transfer of a transaction.
type Leg struct {
	Kind           LegKind
	Debit, Credit  string // Names or ids, for a transfer or hold.
	Original       ID     // For a capture, settlement, void or refund. OriginalKey needs no id.
	Amount         Decimal
	All            bool   // Captures or refunds all that remains, instead of Amount.
	TimeoutSeconds uint32 // For a hold; 0 = never expires.
	Code           uint16 // The default is that of the original, or 1.
	Ledger         uint32 // If set, the leg fails on any other ledger.
	UserData128    ID
	UserData64     uint64
	UserData32     uint32

	// Fallbacks are accounts that pay, in order, what Debit cannot: &[]string{"team:7"}. Each counts as a leg.
	// The pointer keeps Leg comparable.
	Fallbacks       *[]string
	OnShortfall     Shortfall
	Spender         string // The first of the transaction's Spenders.
	CashOnly        bool   // A transfer or hold spends no granted credit.
	Settle          bool   // With LegCapture: books the actual cost, also above the hold or after its expiry. It counts as two legs.
	PayeeControls   bool   // Only Credit can capture or void the hold.
	IncludeBalances bool   // The result has Balances and Movements.
	// RiskDecline stores "risk_denied", "risk_review" or "risk_not_scored" as the result of the transaction's key,
	// and books nothing. A key that was used before keeps its first result.
	RiskDecline string

	// Shares divide what a transfer, capture or settlement collects: up to 16, and not with Fallbacks or SuspenseAccount.
	// Each adds a transfer and counts as a leg. The pointer keeps Leg comparable.
	Shares *[]Share
	// PayeeBears makes the payee pay all of a refund. By default, the payment's shares come back in proportion.
	PayeeBears bool

	// Incurred marks a transfer, settlement or refund that records what has already happened. It is booked in full
	// despite spending limits, freezes and closures, as debt if necessary. It needs the record_debt permission.
	Incurred bool
	// SuspenseAccount receives a transfer that Credit cannot take. Its [Movement] is then Suspended.
	SuspenseAccount string
	// OriginalKey replaces Original with the key of an earlier transaction in the same key space.
	// An unknown key is refused with [ErrInvalid], and leaves the key of this transaction unused.
	OriginalKey string
	// OriginalIndex is a position in the TransferIDs of OriginalKey. It is required if that transaction
	// has several holds or, for a refund, several payments.
	OriginalIndex *uint32
}

// Transaction applies 1 to 64 legs atomically.
type Transaction struct {
	// Key is the idempotency key, of 1 to 255 bytes. A repeat returns the first result, also a decline.
	Key         string
	Legs        []Leg
	Description string
	Metadata    map[string]string

	// Quantities says what was used, such as "input_tokens": up to 8 integers below 2^53. A name has 1 to 32
	// ASCII letters, digits and underscores. Those of a refund are subtracted.
	Quantities map[string]uint64
	// UsedAt is when the usage happened, up to 90 days ago. The default is now. Usage reports and spending limits
	// follow it. It is for transfers, captures and settlements, and needs the backdate_usage permission.
	UsedAt time.Time
	// Spenders are the labels whose spending limits apply: up to 6, of up to 100 characters each.
	// A capture or settlement takes none, and counts under those of its hold.
	Spenders []string

	nonce uint64
}

// Transact applies one transaction at most once. The error is nil only if its status is "ok".
// After [ErrDeclined], the result has the details.
func (c *Client) Transact(ctx context.Context, transaction Transaction) (TransactionResult, error) {
	return single(c.CreateTransactions(ctx, transaction))
}

// CreateTransactions applies independent transactions in order. Check every result.
// Transactions and legs together may number 8,189 and take 2 MiB.
func (c *Client) CreateTransactions(ctx context.Context, transactions ...Transaction) ([]TransactionResult, error) {
	items, err := checkTransactions(transactions...)
	if err != nil {
		return nil, err
	}
	data, err := encode(&wire.TransactionsRequest{Transactions: convert(transactions, Transaction.toWire)})
	if err != nil {
		return nil, err
	}
	results, doubt, err := c.transactions.call(ctx, part{data: data, results: len(transactions), items: items})
	if doubt && err == nil {
		err = firstRefusal(results)
	}
	if err != nil {
		return nil, writeError(err, doubt, transactions, func(t Transaction) string { return t.Key })
	}
	return results, nil
}

// checkTransactions validates transactions, and counts them together with their legs.
func checkTransactions(transactions ...Transaction) (items int, err error) {
	items = len(transactions)
	for i, t := range transactions {
		if !fitsTimestamp(t.UsedAt) {
			return 0, invalid("transaction %d: UsedAt must be between the years 1970 and 2262", i)
		}
		items += len(t.Legs)
		for j := range t.Legs {
			leg := &t.Legs[j]
			if leg.Fallbacks != nil {
				items += len(*leg.Fallbacks)
			}
			if leg.Shares != nil {
				items += len(*leg.Shares)
				for _, share := range *leg.Shares {
					if share.Percent.IsSet() == share.Amount.IsSet() {
						return 0, invalid("transaction %d, leg %d: a share needs either Percent or Amount", i, j)
					}
				}
			}
			if leg.Settle {
				items++
			}
			// On the wire a missing amount means everything, which must not happen by accident.
			if partial := leg.Kind == LegCapture || leg.Kind == LegRefund; partial && leg.All == leg.Amount.IsSet() {
				return 0, invalid("transaction %d, leg %d: a %s needs either Amount or All", i, j, leg.Kind)
			} else if !partial && leg.All {
				return 0, invalid("transaction %d, leg %d: All is only for a capture or refund", i, j)
			}
		}
	}
	return items, checkLimit("transactions and legs", items, maxItems)
}

// GetTransactions returns the results of up to 1,000 of the caller's keys. An unused key has the status "key_not_found".
func (c *Client) GetTransactions(ctx context.Context, keys ...string) ([]TransactionResult, error) {
	var reply wire.TransactionResults
	if err := c.get(ctx, "Billing/GetTransactions", keys, &reply); err != nil {
		return nil, err
	}
	results, err := transactionResults(&reply)
	return exactly(len(keys), results, err)
}

func (t Transaction) toWire() *wire.Transaction {
	return &wire.Transaction{
		Key: t.Key, Legs: convert(t.Legs, Leg.toWire), Description: t.Description, Metadata: t.Metadata,
		Quantities: t.Quantities, UsedAt: timestampOf(t.UsedAt), Spenders: t.Spenders, Nonce: t.nonce,
	}
}

func (l Leg) toWire() *wire.Leg {
	leg := &wire.Leg{
		Kind: wire.LegKind(l.Kind), DebitAccount: l.Debit, CreditAccount: l.Credit, Amount: l.Amount.optional(),
		OriginalId: l.Original.orEmpty(), Code: uint32(l.Code), TimeoutS: l.TimeoutSeconds, Ledger: l.Ledger,
		UserData_128: l.UserData128.orEmpty(), UserData_64: l.UserData64, UserData_32: l.UserData32,
		OnShortfall: wire.OnShortfall(l.OnShortfall), Spender: l.Spender, CashOnly: l.CashOnly, Settle: l.Settle,
		IncludeBalances: l.IncludeBalances, Incurred: l.Incurred, SuspenseAccount: l.SuspenseAccount,
		OriginalKey: l.OriginalKey, OriginalIndex: l.OriginalIndex, PayeeBears: l.PayeeBears,
	}
	if l.Fallbacks != nil {
		leg.FallbackAccounts = *l.Fallbacks
	}
	if l.Shares != nil {
		leg.Shares = convert(*l.Shares, Share.toWire)
	}
	if l.RiskDecline != "" {
		leg.Amount, leg.RiskDecline = nil, &wire.RiskDecline{Status: l.RiskDecline, Amount: l.Amount.String()}
	}
	if l.PayeeControls {
		leg.CreditAccount, leg.ControllingPayee = "", l.Credit
	}
	return leg
}

func (s Share) toWire() *wire.Share {
	if s.Percent.IsSet() {
		return &wire.Share{Account: s.Account, Size: &wire.Share_Percent{Percent: s.Percent.String()}}
	}
	return &wire.Share{Account: s.Account, Size: &wire.Share_Amount{Amount: s.Amount.String()}}
}

func (c *Client) sendTransactions(ctx context.Context, node *route, data []byte) ([]TransactionResult, *failure) {
	request := new(wire.TransactionsRequest)
	// The transactions are already encoded, and unknown fields are marshalled unchanged.
	request.ProtoReflect().SetUnknown(data)
	reply, f := c.router.exchange(ctx, node, request)
	if f != nil {
		return nil, f
	}
	results, err := transactionResults(&wire.TransactionResults{Results: reply.Results, LogIndex: reply.LogIndex})
	if err != nil {
		return nil, malformed()
	}
	return results, nil
}

func transactionResults(reply *wire.TransactionResults) ([]TransactionResult, error) {
	var d decoder
	results := d.transactionResults(reply)
	return results, d.err
}
