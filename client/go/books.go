package farthing

import (
	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// ReportAccounts says which accounts a report covers, and how it groups them. Zero values match everything.
type ReportAccounts struct {
	Account    string // One name or id. An unknown account is an [ErrInvalid].
	NamePrefix string
	Ledger     uint32
	Code       uint16
	GroupBy    Grouping
	NameDepth  uint32 // For ByName. The default is 1.
	AccountKey string // A key of account metadata. An account that has it is grouped by its value.
}

// ReportRange is a span of time, and its periods.
//
// A time is a month ("2026-12"), a day ("2026-12-01") or a local time ("2026-12-01T08:00") in TimeZone,
// an RFC 3339 time with an offset, or the digits of a timestamp.
type ReportRange struct {
	Since    string // Included. The default is the first transfer.
	Until    string // A month or day is included in full, and any other time is excluded. The default is now.
	Period   Period // PerHour, PerDay or PerMonth. The default is the whole range.
	TimeZone string // An IANA name, such as "Europe/Berlin". The default is UTC.
}

// ReportProgress says how much of a report is complete.
type ReportProgress struct {
	Fraction float64 // An estimate from 0 to 1. It is 1 on the last page.
	RowsRead uint64  // The balances and transfers that the report has used so far.
}

// ReportPeriod is the period of a report's row.
type ReportPeriod struct {
	Period     string // In local time, such as "2026-12" or "2026-12-01". Empty for the whole range.
	Start, End uint64 // Timestamps. End is excluded.
}

// ReportGroup is the group of accounts of a report's row.
type ReportGroup struct {
	Ledger    uint32
	Currency  string
	Group     string // Empty with ByLedger.
	AccountID ID     // With ByAccount.
}

// PeriodQuery selects the rows of [Client.ListPeriods].
type PeriodQuery struct {
	Accounts   ReportAccounts
	Range      ReportRange
	OnProgress func(ReportProgress) // Optional. Called for each page, even one without rows.
}

// PeriodRow has the posted amounts of a group in one period, including refunds.
// ClosingBalance = OpeningBalance + Credits - Debits.
type PeriodRow struct {
	ReportPeriod
	ReportGroup
	AccountCount uint64

	OpeningBalance, Debits, Credits, ClosingBalance Decimal
}

// LiabilityQuery selects the rows of [Client.ListLiabilities].
type LiabilityQuery struct {
	Accounts   ReportAccounts // Without an account, prefix or code: the accounts whose debits are limited.
	AsOf       string         // As Until in [ReportRange]. The default is now.
	TimeZone   string
	OnProgress func(ReportProgress) // As in [PeriodQuery].
}

// LiabilityRow divides the balance of a group: Balance = Cash + Credit + ExpiredCredit + Suspense + EarnedByStreams - Debt.
// Open holds change none of them.
type LiabilityRow struct {
	ReportGroup
	AccountCount  uint64
	Cash          Decimal // One account's debt does not reduce it.
	Credit        Decimal // Granted credit that had neither been spent nor ended.
	ExpiredCredit Decimal // Expired or revoked credit that had not left the wallets yet.
	Debt, Balance Decimal

	Suspense        Decimal // Money that waited in suspense accounts. It is owed to customers, like cash.
	EarnedByStreams Decimal // What streams had earned and not yet paid to their payees.
}

// ListPeriods lists opening and closing balances, oldest period first. It reads no transfers.
func (c *Client) ListPeriods(q PeriodQuery) Pager[PeriodRow] {
	return newPager(c, "Books/ListPeriods", func(page *wire.PageRequest) proto.Message {
		return &wire.ListPeriodsRequest{Accounts: q.Accounts.toWire(), Range: q.Range.toWire(), Page: page, Consistency: c.consistency}
	}, func(d *decoder, page *wire.PeriodPage) []PeriodRow {
		notify(q.OnProgress, page.Progress)
		return convert(page.Rows, func(r *wire.PeriodRow) PeriodRow {
			return PeriodRow{
				ReportPeriod: ReportPeriod{Period: r.Period, Start: r.Start, End: r.End}, ReportGroup: d.reportGroup(r),
				AccountCount: r.AccountCount, OpeningBalance: d.total(r.OpeningBalance), Debits: d.total(r.Debits),
				Credits: d.total(r.Credits), ClosingBalance: d.total(r.ClosingBalance),
			}
		})
	})
}

// ListLiabilities divides balances into cash, granted credit and debt, now or at a past time.
func (c *Client) ListLiabilities(q LiabilityQuery) Pager[LiabilityRow] {
	return newPager(c, "Books/ListLiabilities", func(page *wire.PageRequest) proto.Message {
		return &wire.ListLiabilitiesRequest{
			Accounts: q.Accounts.toWire(), AsOf: q.AsOf, TimeZone: q.TimeZone, Page: page, Consistency: c.consistency,
		}
	}, func(d *decoder, page *wire.LiabilityPage) []LiabilityRow {
		notify(q.OnProgress, page.Progress)
		return convert(page.Rows, func(r *wire.LiabilityRow) LiabilityRow {
			return LiabilityRow{
				ReportGroup: d.reportGroup(r), AccountCount: r.AccountCount, Cash: d.total(r.Cash), Credit: d.total(r.Credit),
				ExpiredCredit: d.total(r.ExpiredCredit), Debt: d.total(r.Debt), Balance: d.total(r.Balance),
				Suspense: d.total(r.Suspense), EarnedByStreams: d.total(r.EarnedByStreams),
			}
		})
	})
}

func (a ReportAccounts) toWire() *wire.ReportAccounts {
	return &wire.ReportAccounts{
		Account: a.Account, NamePrefix: a.NamePrefix, Ledger: a.Ledger, Code: uint32(a.Code),
		GroupBy: wire.Grouping(a.GroupBy), NameDepth: a.NameDepth, AccountKey: a.AccountKey,
	}
}

func (r ReportRange) toWire() *wire.ReportRange {
	return &wire.ReportRange{Since: r.Since, Until: r.Until, Period: string(r.Period), TimeZone: r.TimeZone}
}

type groupedRow interface {
	GetLedger() uint32
	GetCurrency() string
	GetGroup() string
	GetAccountId() string
}

func (d *decoder) reportGroup(r groupedRow) ReportGroup {
	return ReportGroup{Ledger: r.GetLedger(), Currency: r.GetCurrency(), Group: r.GetGroup(), AccountID: d.id(r.GetAccountId())}
}

func reportProgress(p *wire.ReportProgress) ReportProgress {
	return ReportProgress{Fraction: p.GetFraction(), RowsRead: p.GetRowsRead()}
}

func notify(onProgress func(ReportProgress), p *wire.ReportProgress) {
	if onProgress != nil {
		onProgress(reportProgress(p))
	}
}
