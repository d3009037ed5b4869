package main

import (
	"context"
	"errors"
	"time"

	farthing "farthing.internal/farthing.git/client/go"
)

var errWork = errors.New("the work failed")

type charge struct {
	Cost       farthing.Decimal
	Quantities map[string]uint64
}

type meterRequest struct {
	charge
	Debit, Credit, Description, End string

	Estimate       farthing.Decimal
	TimeoutSeconds uint32    `json:"timeout_s"`
	UsedAt         time.Time `json:"used_at"`
	Shares         []farthing.Share
	Spenders       []string
	Background     bool
	Charges        []charge
}

func (d *driver) meter(ctx context.Context, r *request, m meterRequest) (any, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	shown := object{"ran": false}
	result, err := d.client.Meter(ctx, farthing.Meter{
		Key: r.Key, Debit: m.Debit, Credit: m.Credit, Estimate: m.Estimate, TimeoutSeconds: m.TimeoutSeconds, Shares: m.Shares,
		Spenders: m.Spenders, Description: m.Description, Metadata: r.Metadata, Background: m.Background,
	}, func(call *farthing.Call) error {
		shown["ran"] = true
		for _, charge := range m.Charges {
			if err := call.Charge(charge.Cost, charge.Quantities); err != nil {
				return err
			}
		}
		switch m.End {
		case "fail":
			return errWork
		case "cancel":
			cancel()
			return ctx.Err()
		}
		return nil
	})
	switch {
	case err == errWork:
		shown["failure"] = object{"error": "work"}
	case err == context.Canceled:
		shown["failure"] = object{"error": "cancelled"}
	case err != nil:
		shown["failure"] = failure(err)
	case !m.Background:
		shown["result"] = transactionResult(result)
	}
	return shown, nil
}

func (d *driver) settleCall(ctx context.Context, r *request, m meterRequest) (any, error) {
	result, err := d.client.SettleCall(ctx, farthing.Settlement{Key: r.Key, Cost: m.Cost, Shares: m.Shares, Quantities: m.Quantities, UsedAt: m.UsedAt})
	return transactionResult(result), err
}

func (d *driver) keepUnsettled(err *farthing.UnsettledError) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.handled = append(d.handled, failure(err))
}

func (d *driver) flush(ctx context.Context) (any, error) {
	err := d.client.Flush(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	handled := d.handled
	d.handled = []object{}
	return object{"handled": handled}, err
}

func share(s farthing.Share) object {
	if s.Percent.IsSet() {
		return object{"account": s.Account, "percent": s.Percent}
	}
	return object{"account": s.Account, "amount": s.Amount}
}

func seconds(t time.Time) int64 { return max(t.Unix(), 0) }
