package farthing

import (
	"cmp"
	"context"
	"strings"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// JournalFormat is the file format of [Client.ExportJournal].
type JournalFormat string

// The formats.
const (
	JournalCSV     JournalFormat = "csv"     // Escaped for spreadsheets.
	JournalCSVRaw  JournalFormat = "csv-raw" // The exact text.
	JournalHledger JournalFormat = "hledger"
)

// JournalQuery selects summary entries for a general ledger.
type JournalQuery struct {
	Accounts       ReportAccounts       // Each group is an account of the general ledger. ByLedger stands for ByName.
	Range          ReportRange          // Each period has one entry for each ledger.
	IncludeOpening bool                 // Starts with an entry for the balances before the range.
	Decimals       *uint32              // The default is that of the currency in ISO 4217, or else 2. Capped at the ledger's scale.
	PageSize       uint32               // The default is 1,000.
	OnProgress     func(ReportProgress) // As in [PeriodQuery].
}

// JournalLine is one line of a balanced entry. It is the change of its group's rounded balance,
// so rounding never accumulates.
type JournalLine struct {
	Entry         string // The same for all lines of an entry, such as "978/2026-12".
	Date          string // The last local day of the period. An opening entry has the first.
	Ledger        uint32
	Currency      string
	Kind          string // "account", "debt", "rounding", or "other" for the accounts that the report does not cover.
	Account       string
	Debit, Credit Decimal // One of the two is zero.
}

// ListJournal lists the lines of balanced summary entries, rounded to the currency's minor unit.
func (c *Client) ListJournal(q JournalQuery) Pager[JournalLine] {
	return journalPager(c, q, "", func(d *decoder, page *wire.JournalPage) []JournalLine {
		return convert(page.Lines, func(l *wire.JournalLine) JournalLine {
			return JournalLine{
				Entry: l.Entry, Date: l.Date, Ledger: l.Ledger, Currency: l.Currency, Kind: l.Kind, Account: l.Account,
				Debit: d.total(l.Debit), Credit: d.total(l.Credit),
			}
		})
	})
}

// ExportJournal returns the lines of [Client.ListJournal] as the text of a file.
func (c *Client) ExportJournal(ctx context.Context, format JournalFormat, q JournalQuery) (string, error) {
	// Without a format the server returns lines, which would give an empty file.
	if format == "" {
		return "", invalid("the format must be %s, %s or %s", JournalCSV, JournalCSVRaw, JournalHledger)
	}
	parts := journalPager(c, q, format, func(_ *decoder, page *wire.JournalPage) []string { return []string{page.Text} })
	var text strings.Builder
	for part, err := range parts.All(ctx) {
		if err != nil {
			return "", err
		}
		text.WriteString(part)
	}
	return text.String(), nil
}

func journalPager[T any](c *Client, q JournalQuery, format JournalFormat, read func(*decoder, *wire.JournalPage) []T) Pager[T] {
	return newPager(c, "Books/ListJournal", func(page *wire.PageRequest) proto.Message {
		return &wire.ListJournalRequest{
			Accounts: q.Accounts.toWire(), Range: q.Range.toWire(), IncludeOpening: q.IncludeOpening, Decimals: q.Decimals,
			Format: string(format), Page: page, Consistency: c.consistency,
		}
	}, func(d *decoder, page *wire.JournalPage) []T {
		notify(q.OnProgress, page.Progress)
		return read(d, page)
	}).PageSize(cmp.Or(q.PageSize, 1000))
}
