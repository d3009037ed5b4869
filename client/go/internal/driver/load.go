package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	farthing "farthing.internal/farthing.git/client/go"
)

type parties struct{ Debit, Credit farthing.ID }

func (d *driver) load(_ context.Context, r *request, p parties) (any, error) {
	var (
		next, ok, resent atomic.Uint64
		group            sync.WaitGroup
	)
	failures, start := make([]error, r.Callers), time.Now()
	for caller := range failures {
		group.Go(func() {
			send := d.sender(r, p)
			for end := next.Add(r.Batch); end <= r.Count; {
				ctx, cancel := r.context()
				paid, err := send(ctx, r.First+end-r.Batch)
				cancel()
				switch {
				case err == nil:
					ok.Add(paid)
					end = next.Add(r.Batch)
				case errors.Is(err, farthing.ErrUnknownOutcome), errors.Is(err, farthing.ErrNotReachable),
					errors.Is(err, farthing.ErrOverloaded), errors.Is(err, farthing.ErrDeadline):
					resent.Add(1)
					time.Sleep(10 * time.Millisecond)
				default:
					failures[caller] = err
					return
				}
			}
		})
	}
	group.Wait()
	seconds := time.Since(start).Seconds()
	return object{"ok": ok.Load(), "failed": r.Count - ok.Load(), "resent": resent.Load(), "seconds": seconds}, cmp.Or(failures...)
}

// sender returns one caller's function, which sends a batch and counts its successful payments.
func (d *driver) sender(r *request, p parties) func(ctx context.Context, first uint64) (uint64, error) {
	if r.Mode == "transactions" {
		batch := make([]farthing.Transaction, r.Batch)
		legs := []farthing.Leg{{Debit: p.Debit.String(), Credit: p.Credit.String(), Amount: farthing.MustDecimal("0.01")}}
		return func(ctx context.Context, first uint64) (uint64, error) {
			for i := range batch {
				batch[i] = farthing.Transaction{Key: "load-" + strconv.FormatUint(first+uint64(i), 10), Legs: legs}
			}
			return successes(d.client.CreateTransactions(ctx, batch...))
		}
	}
	batch := make([]farthing.Transfer, r.Batch)
	return func(ctx context.Context, first uint64) (uint64, error) {
		for i := range batch {
			batch[i] = farthing.Transfer{Debit: p.Debit, Credit: p.Credit, Units: farthing.MinorUnits(1), Ledger: r.Ledger, Code: 1}
			binary.BigEndian.PutUint64(batch[i].ID[8:], first+uint64(i))
		}
		return successes(d.client.CreateTransfers(ctx, batch...))
	}
}

func successes[T interface{ Err() error }](results []T, err error) (count uint64, _ error) {
	for _, result := range results {
		if result.Err() == nil {
			count++
		}
	}
	return count, err
}
