package main

import (
	"context"

	farthing "farthing.internal/farthing.git/client/go"
)

var groupings = map[string]farthing.Grouping{
	"": farthing.ByLedger, "ledger": farthing.ByLedger, "code": farthing.ByCode, "name": farthing.ByName, "account": farthing.ByAccount,
}

// booksRequest has the fields of every report and lookup.
type booksRequest struct {
	Accounts struct {
		Account    string
		NamePrefix string `json:"name_prefix"`
		Ledger     uint32
		Code       uint16
		GroupBy    string `json:"group_by"`
		NameDepth  uint32 `json:"name_depth"`
		AccountKey string `json:"account_key"`
	}
	Range struct {
		Since, Until string
		Period       farthing.Period
		TimeZone     string `json:"time_zone"`
	}
	AsOf           string   `json:"as_of"`
	TimeZone       string   `json:"time_zone"`
	ByTransaction  bool     `json:"by_transaction"`
	BySpender      bool     `json:"by_spender"`
	SpenderPrefix  string   `json:"spender_prefix"`
	ByBookingTime  bool     `json:"by_booking_time"`
	OnlyPaid       bool     `json:"only_paid_quantities"`
	MetadataKeys   []string `json:"metadata_keys"`
	IncludeOpening bool     `json:"include_opening"`
	Decimals       *uint32
	Format         farthing.JournalFormat
	Client         string
}

func (d *driver) books(ctx context.Context, r *request, b booksRequest) (any, error) {
	c, a := d.client, b.Accounts
	accounts := farthing.ReportAccounts{
		Account: a.Account, NamePrefix: a.NamePrefix, Ledger: a.Ledger, Code: a.Code,
		GroupBy: named(groupings, a.GroupBy), NameDepth: a.NameDepth, AccountKey: a.AccountKey,
	}
	span := farthing.ReportRange{Since: b.Range.Since, Until: b.Range.Until, Period: b.Range.Period, TimeZone: b.Range.TimeZone}
	journal := farthing.JournalQuery{Accounts: accounts, Range: span, IncludeOpening: b.IncludeOpening, Decimals: b.Decimals, PageSize: r.Size}
	switch r.Op {
	case "list_periods":
		return rows(ctx, r, c.ListPeriods(farthing.PeriodQuery{Accounts: accounts, Range: span}), periodRow)
	case "list_liabilities":
		return rows(ctx, r, c.ListLiabilities(farthing.LiabilityQuery{Accounts: accounts, AsOf: b.AsOf, TimeZone: b.TimeZone}), liabilityRow)
	case "list_usage":
		return d.usage(ctx, r, farthing.UsageQuery{
			Accounts: accounts, Range: span, ByTransaction: b.ByTransaction, BySpender: b.BySpender, MetadataKeys: b.MetadataKeys,
			SpenderPrefix: b.SpenderPrefix, ByBookingTime: b.ByBookingTime, OnlyPaidQuantities: b.OnlyPaid,
		})
	case "list_journal":
		return rows(ctx, r, c.ListJournal(journal), journalLine)
	case "export_journal":
		return c.ExportJournal(ctx, b.Format, journal)
	case "find_transaction":
		found, err := c.FindTransaction(ctx, r.ID)
		if found == nil {
			return nil, err
		}
		return transactionView(*found), nil
	case "find_by_key":
		found, err := c.FindByKey(ctx, farthing.KeyQuery{Key: r.Key, Client: b.Client})
		return object{"transactions": each(found.Transactions, transactionView), "searched": found.Searched}, err
	case "get_payment":
		if r.ID != (farthing.ID{}) {
			return paymentView(c.GetPayment(ctx, r.ID))
		}
		return paymentView(c.GetPaymentByKey(ctx, farthing.KeyQuery{Key: r.Key, Client: b.Client}))
	case "list_declines":
		return rows(ctx, r, c.ListDeclines(farthing.DeclineQuery{Account: r.Account, Range: span}), declineView)
	}
	return c.FindPayout(ctx, r.ID)
}

func (d *driver) usage(ctx context.Context, r *request, query farthing.UsageQuery) (any, error) {
	first, _, err := d.client.ListUsagePages(query).PageSize(r.Size).Page(ctx, "")
	if err != nil {
		return nil, err
	}
	report := object{"opening_balance": first[0].OpeningBalance, "closing_balance": first[0].ClosingBalance}
	query.OnProgress = func(p farthing.ReportProgress) { report["progress"] = p.Fraction }
	report["rows"], err = rows(ctx, r, d.client.ListUsage(query), usageRow)
	return report, err
}

func grouped(g farthing.ReportGroup, row object) object {
	row["ledger"], row["currency"], row["group"], row["account_id"] = g.Ledger, g.Currency, g.Group, optional(g.AccountID)
	return row
}

func periodRow(r farthing.PeriodRow) any {
	return grouped(r.ReportGroup, object{
		"period": r.Period, "account_count": r.AccountCount,
		"opening_balance": r.OpeningBalance, "debits": r.Debits, "credits": r.Credits, "closing_balance": r.ClosingBalance,
	})
}

func liabilityRow(r farthing.LiabilityRow) any {
	return grouped(r.ReportGroup, object{
		"account_count": r.AccountCount, "cash": r.Cash, "credit": r.Credit, "expired_credit": r.ExpiredCredit,
		"suspense": r.Suspense, "earned_by_streams": r.EarnedByStreams, "debt": r.Debt, "balance": r.Balance,
	})
}

func usageRow(r farthing.UsageRow) any {
	return grouped(r.ReportGroup, object{
		"period": r.Period, "label": r.Label, "spender": r.Spender, "metadata": r.Metadata,
		"transaction_id": optional(r.TransactionID), "description": r.Description, "transaction_count": r.TransactionCount,
		"debits": r.Debits, "credits": r.Credits, "refunded_debits": r.RefundedDebits, "refunded_credits": r.RefundedCredits,
		"quantities": r.Quantities, "paid_by_credit": r.PaidByCredit, "net": r.Net, "balance": r.Balance,
	})
}

func journalLine(l farthing.JournalLine) any {
	return object{
		"entry": l.Entry, "date": l.Date, "ledger": l.Ledger, "currency": l.Currency, "kind": l.Kind,
		"account": l.Account, "debit": l.Debit, "credit": l.Credit,
	}
}

func transactionView(v farthing.TransactionView) any {
	view := object{
		"id": v.ID, "status": v.Status, "key": v.Key, "client": v.Client, "description": v.Description,
		"metadata": v.Metadata, "legs": each(v.Legs, transferView), "quantities": v.Quantities, "used_at_s": seconds(v.UsedAt),
	}
	if v.Decline != nil {
		view["decline"] = declineView(*v.Decline)
	}
	return view
}

func paymentView(v *farthing.PaymentView, err error) (any, error) {
	if v == nil {
		return nil, err
	}
	view := object{
		"id": v.ID, "status": v.Status, "key": v.Key, "client": v.Client, "description": v.Description, "metadata": v.Metadata,
		"payer_id": optional(v.Payer), "payer_name": v.PayerName, "payee_id": optional(v.Payee), "payee_name": v.PayeeName,
		"currency": v.Currency, "held": v.Held, "charged": v.Charged, "paid_by_credit": v.PaidByCredit, "shared": v.Shared,
		"refunded": v.Refunded, "shortfall": v.Shortfall, "debt": v.Debt,
		"spenders": v.Spenders, "quantities": v.Quantities, "used_at_s": seconds(v.UsedAt),
	}
	view["shares"] = each(v.Shares, func(s farthing.PaymentShare) object {
		return object{"account_id": s.Account, "account_name": s.AccountName, "amount": s.Amount, "refunded": s.Refunded}
	})
	view["timeline"] = each(v.Timeline, func(s farthing.PaymentStep) object {
		return object{
			"kind": s.Kind, "amount": s.Amount, "transfer_id": optional(s.TransferID), "key": s.Key, "client": s.Client, "description": s.Description,
		}
	})
	if v.Decline != nil {
		view["decline"] = declineView(*v.Decline)
	}
	return view, nil
}

func declineView(v farthing.DeclineView) any {
	view := object{
		"transaction_id": v.TransactionID, "status": v.Status, "reason": v.Reason, "cause": v.Cause, "key": v.Key, "client": v.Client,
		"description": v.Description, "spender": v.Spender, "amount": v.Amount, "currency": v.Currency,
		"debit_account_id": optional(v.Debit), "debit_account_name": v.DebitName,
		"credit_account_id": optional(v.Credit), "credit_account_name": v.CreditName,
	}
	if b := v.Balance; b != nil {
		view["balance"] = object{"account_id": b.ID, "name": b.Name, "balance": b.Balance, "held": b.Held}
	}
	if v.ExceededLimit != nil {
		view["exceeded_limit"] = limit(*v.ExceededLimit)
	}
	return view
}
