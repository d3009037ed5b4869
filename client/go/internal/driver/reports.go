package main

import (
	"context"

	farthing "farthing.internal/farthing.git/client/go"
)

func (d *driver) balanceAt(ctx context.Context, r *request) (any, error) {
	b, err := d.client.BalanceOf(ctx, r.Account, 0)
	if b == nil {
		return nil, err
	}
	return object{
		"debits_pending": b.DebitsPending, "debits_posted": b.DebitsPosted,
		"credits_pending": b.CreditsPending, "credits_posted": b.CreditsPosted,
	}, nil
}

func (d *driver) sumTransfers(ctx context.Context, r *request) (any, error) {
	sums, err := d.client.SumTransfersOf(ctx, r.Account, farthing.SumQuery{})
	return each(sums, func(s farthing.Sum) object { return object{"debit_count": s.DebitCount, "credit_count": s.CreditCount} }), err
}

func (d *driver) statement(ctx context.Context, r *request) (any, error) {
	var summary object
	rows := []farthing.Decimal{}
	query := farthing.StatementQuery{Account: r.Account, PostedOnly: r.PostedOnly}
	for page, err := range d.client.ListStatement(query).PageSize(r.Size).All(ctx) {
		if err != nil {
			return nil, err
		}
		for _, row := range page.Rows {
			rows = append(rows, row.Balance)
		}
		if s := page.Summary; s != nil {
			summary = object{"opening_balance": s.OpeningBalance, "debits": s.Debits, "credits": s.Credits, "closing_balance": s.ClosingBalance}
		}
	}
	return object{"rows": rows, "summary": summary}, nil
}
