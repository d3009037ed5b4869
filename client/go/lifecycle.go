package farthing

import (
	"context"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// AccountAction says what an [AccountStateChange] does.
type AccountAction int32

// The actions on an account. Their numbers are those of the wire format.
const (
	FreezeAccount AccountAction = iota + 1 // Stops money from leaving, and pauses streams and unsent payouts.
	UnfreezeAccount
	CloseAccount // Declined while it has holds, unfinished streams, or funds and no SweepTo.
	ReopenAccount
)

// AccountStateChange freezes, unfreezes, closes or reopens an account.
type AccountStateChange struct {
	Key         string // A transaction key.
	Account     string // A name or id.
	Action      AccountAction
	SweepTo     string // With CloseAccount: the account that receives a positive balance.
	Description string
	Metadata    map[string]string
}

// TransactionRefund refunds what remains of every leg of a transaction.
type TransactionRefund struct {
	Key         string // A transaction key.
	Original    ID     // Any transfer of the transaction.
	OriginalKey string // The transaction's key, instead of Original. See [Leg].
	Description string
	Metadata    map[string]string
	Incurred    bool // As in [Leg], for every refund. A recipient who was already paid goes into debt.
}

// StatementQuery selects an account's statement.
type StatementQuery struct {
	Account    string // A name or id.
	Side       Side
	PostedOnly bool   // Leaves out holds, voids and expiries.
	Filter     Filter // Its timestamps set the period. Its other fields only select rows.
}

// StatementPage is one page of a statement.
type StatementPage struct {
	Summary *StatementSummary // The same on every page. Nil if the caller cannot see the account.
	Rows    []BalanceChange
}

// StatementSummary has the posted amounts of a whole period.
type StatementSummary struct {
	OpeningBalance, Debits, Credits, ClosingBalance Decimal

	Currency string
	Scale    uint8
}

// ChangeAccountState applies a change at most once. The error is nil only if its status is "ok".
func (c *Client) ChangeAccountState(ctx context.Context, change AccountStateChange) (TransactionResult, error) {
	request := &wire.AccountStateChange{
		Key: change.Key, Account: change.Account, Action: wire.AccountAction(change.Action), SweepTo: change.SweepTo,
		Description: change.Description, Metadata: change.Metadata,
	}
	return single(write(ctx, c, "Lifecycle/ChangeAccountState", request, (*decoder).transactionResults, change.Key))
}

// RefundTransaction applies a refund atomically and at most once. The error is nil only if its status is "ok".
func (c *Client) RefundTransaction(ctx context.Context, refund TransactionRefund) (TransactionResult, error) {
	request := &wire.TransactionRefund{
		Key: refund.Key, OriginalId: refund.Original.orEmpty(), OriginalKey: refund.OriginalKey,
		Description: refund.Description, Metadata: refund.Metadata, Incurred: refund.Incurred,
	}
	return single(write(ctx, c, "Lifecycle/RefundTransaction", request, (*decoder).transactionResults, refund.Key))
}

// ListStatement lists the pages of a statement, of which there is at least one.
// Later pages leave out what was booked after the first.
func (c *Client) ListStatement(q StatementQuery) Pager[StatementPage] {
	return newPager(c, "Lifecycle/ListStatement", func(page *wire.PageRequest) proto.Message {
		return &wire.ListStatementRequest{
			Filter: q.Filter.transfers(q.Account, q.Side), PostedOnly: q.PostedOnly, Page: page, Consistency: c.consistency,
		}
	}, func(d *decoder, reply *wire.StatementPage) []StatementPage {
		page := StatementPage{Rows: convert(reply.Rows, d.balanceChange)}
		if s := reply.Summary; s != nil {
			page.Summary = &StatementSummary{
				OpeningBalance: d.total(s.OpeningBalance), Debits: d.total(s.Debits), Credits: d.total(s.Credits),
				ClosingBalance: d.total(s.ClosingBalance), Currency: s.Currency, Scale: uint8(s.Scale),
			}
		}
		return []StatementPage{page}
	})
}
