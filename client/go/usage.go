package farthing

import (
	"math/big"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// UsageQuery selects and groups posted transfers.
type UsageQuery struct {
	Accounts      ReportAccounts // With one account and ByBookingTime, the report is a summarised statement.
	Range         ReportRange
	ByTransaction bool
	BySpender     bool
	MetadataKeys  []string             // Up to 4 keys of transaction metadata to group by.
	OnProgress    func(ReportProgress) // As in [PeriodQuery].

	// SpenderPrefix groups each transfer under the first of its spenders that starts with it, such as "key:".
	// It implies BySpender.
	SpenderPrefix string
	ByBookingTime bool // Ignores times of use, as a statement must.

	// OnlyPaidQuantities leaves out the quantities that a row's group was paid for.
	OnlyPaidQuantities bool
}

// UsageRow is a sum of posted transfers. A refund counts in the period in which it was booked, under the label,
// spender and metadata of its original. It reduces the original's side, which can therefore be negative.
type UsageRow struct {
	ReportPeriod
	ReportGroup
	Label    string            // As in [TransferView].
	Spender  string            // With BySpender.
	Metadata map[string]string // The requested keys that the transactions have.

	TransactionID ID // With ByTransaction, as are Timestamp and Description.
	Timestamp     uint64
	Description   string

	TransactionCount                uint64  // Without refunds.
	Debits, Credits                 Decimal // Net of refunds.
	RefundedDebits, RefundedCredits Decimal // What has been subtracted from each.
	Net                             Decimal // Credits minus Debits.
	// Balance is set for one account: its opening balance plus Net up to this row.
	// It is not set once a time of use has moved a transaction to another period.
	Balance Decimal

	PaidByCredit Decimal // The part of the row's charges that granted credit paid, net of refunds.
	// Quantities are sums, net of refunds. A transaction counts once in each row that has one of its transfers.
	Quantities map[string]*big.Int
}

// UsagePage is one page of a usage report. It may have no rows and not be the last.
type UsagePage struct {
	Rows     []UsageRow
	Progress ReportProgress

	OpeningBalance, ClosingBalance Decimal // Set for one account, and the same on every page.
}

// ListUsage sums posted transfers net of refunds, oldest period first.
func (c *Client) ListUsage(q UsageQuery) Pager[UsageRow] {
	return usagePager(c, q, func(page UsagePage) []UsageRow { return page.Rows })
}

// ListUsagePages lists the pages of [Client.ListUsage], of which there is at least one.
func (c *Client) ListUsagePages(q UsageQuery) Pager[UsagePage] {
	return usagePager(c, q, func(page UsagePage) []UsagePage { return []UsagePage{page} })
}

func usagePager[T any](c *Client, q UsageQuery, items func(UsagePage) []T) Pager[T] {
	return newPager(c, "Books/ListUsage", func(page *wire.PageRequest) proto.Message {
		return &wire.ListUsageRequest{
			Accounts: q.Accounts.toWire(), Range: q.Range.toWire(), ByTransaction: q.ByTransaction, BySpender: q.BySpender,
			MetadataKeys: q.MetadataKeys, SpenderPrefix: q.SpenderPrefix, ByBookingTime: q.ByBookingTime,
			OnlyPaidQuantities: q.OnlyPaidQuantities, Page: page, Consistency: c.consistency,
		}
	}, func(d *decoder, page *wire.UsagePage) []T {
		notify(q.OnProgress, page.Progress)
		return items(UsagePage{
			Rows: convert(page.Rows, d.usageRow), Progress: reportProgress(page.Progress),
			OpeningBalance: d.decimal(page.OpeningBalance), ClosingBalance: d.decimal(page.ClosingBalance),
		})
	})
}

func (d *decoder) usageRow(r *wire.UsageRow) UsageRow {
	return UsageRow{
		ReportPeriod: ReportPeriod{Period: r.Period, Start: r.Start, End: r.End}, ReportGroup: d.reportGroup(r),
		Label: r.Label, Spender: r.Spender, Metadata: r.Metadata,
		TransactionID: d.id(r.TransactionId), Timestamp: r.Timestamp, Description: r.Description,
		TransactionCount: r.TransactionCount, Debits: d.total(r.Debits), Credits: d.total(r.Credits),
		RefundedDebits: d.total(r.RefundedDebits), RefundedCredits: d.total(r.RefundedCredits),
		Net: d.total(r.Net), Balance: d.decimal(r.Balance), PaidByCredit: d.total(r.PaidByCredit), Quantities: d.sums(r.Quantities),
	}
}

func (d *decoder) sums(texts map[string]string) map[string]*big.Int {
	sums := make(map[string]*big.Int, len(texts))
	for name, text := range texts {
		sum, ok := new(big.Int).SetString(text, 10)
		d.require(ok, "quantity")
		sums[name] = sum
	}
	return sums
}
