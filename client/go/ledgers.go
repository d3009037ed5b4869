package farthing

import (
	"context"
	"fmt"

	"farthing.internal/farthing.git/client/go/wire"
)

// Ledger holds the accounts of one asset.
type Ledger struct {
	Number   uint32
	Currency string
	Scale    uint8 // Decimal places, 0 to 38.
}

// CreateLedgers registers ledgers, and returns one outcome for each.
func (c *Client) CreateLedgers(ctx context.Context, ledgers ...Ledger) ([]Outcome, error) {
	if err := checkLimit("ledgers", len(ledgers), maxItems); err != nil || len(ledgers) == 0 {
		return nil, err
	}
	request := &wire.CreateLedgersRequest{Ledgers: convert(ledgers, func(l Ledger) *wire.Ledger {
		return &wire.Ledger{Number: l.Number, Currency: l.Currency, Scale: uint32(l.Scale)}
	})}
	var reply wire.CreateLedgersReply
	doubt, err := c.unary(ctx, "Ledgers/CreateLedgers", request, &reply)
	if err == nil && len(reply.Results) != len(ledgers) {
		doubt, err = true, &malformed().Error
	}
	if err != nil {
		return nil, writeError(err, doubt, ledgers, func(l Ledger) string { return fmt.Sprint(l.Number) })
	}
	return convert(reply.Results, func(r *wire.CreateLedgerResult) Outcome {
		status := ledgerStatuses.of(int32(r.Status))
		return Outcome{OK: status == "created" || status == "exists", Status: status, Timestamp: r.Timestamp, LogIndex: r.LogIndex}
	}), nil
}

// LookupLedgers returns a ledger or nil for each number. [Client.LedgerOf] takes a currency.
func (c *Client) LookupLedgers(ctx context.Context, numbers ...uint32) ([]*Ledger, error) {
	if len(numbers) == 0 {
		return nil, nil
	}
	var reply wire.LookupLedgersReply
	_, err := c.unary(ctx, "Ledgers/LookupLedgers", &wire.LookupLedgersRequest{Numbers: numbers, Consistency: c.consistency}, &reply)
	return exactly(len(numbers), convert(reply.Ledgers, func(found *wire.LookedUpLedger) *Ledger {
		if found.Ledger == nil {
			return nil
		}
		return new(ledgerFromWire(found.Ledger))
	}), err)
}

func ledgerFromWire(l *wire.Ledger) Ledger {
	return Ledger{l.GetNumber(), l.GetCurrency(), uint8(l.GetScale())}
}
