package farthing

import (
	"context"
	"errors"
	"strings"
	"testing"

	"farthing.internal/farthing.git/client/go/wire"
)

var testMeter = Meter{Key: "k", Debit: "wallet", Credit: "revenue", Estimate: MustDecimal("1")}

// decide gives the next transaction a status, and returns it.
func (s *server) decide(key, status string) *wire.Transaction {
	s.t.Helper()
	e := s.next(streamMethod)
	equal(s.t, e.message.Transactions[0].Key, key)
	e.reply <- &wire.TransactionsReply{Results: []*wire.TransactionResult{{Status: status}}}
	return e.message.Transactions[0]
}

func meter(ctx context.Context, t *testing.T, c *Client, m Meter, work func(*Call) error) func() error {
	wait := background(t, func() (error, error) {
		_, err := c.Meter(ctx, m, work)
		return err, nil
	})
	return func() error { return wait() }
}

func chargeTwo(call *Call) error { return call.Charge(MustDecimal("2"), nil) }

func unsettled(t *testing.T, err error) {
	t.Helper()
	found, ok := errors.AsType[*UnsettledError](err)
	equal(t, ok, true)
	equal(t, found.Settlement, Settlement{Key: "k", Cost: MustDecimal("2")})
	is(t, found.Cause, ErrDeclined)
	equal(t, errors.Is(err, ErrDeclined), false)
}

func TestTheLastValidChargeIsSettled(t *testing.T) {
	s, c := start(t, Options{})
	var ended *Call
	wait := meter(t.Context(), t, c, testMeter, func(call *Call) error {
		ended = call
		quantities := map[string]uint64{"tokens": 12}
		err := errors.Join(chargeTwo(call), call.Charge(MustDecimal("3"), quantities))
		quantities["tokens"] = 99
		for _, bad := range []error{
			call.Charge(Decimal{}, nil), call.Charge(MustDecimal("-1"), nil),
			call.Charge(MustDecimal("1"), map[string]uint64{"a b": 1}), call.Charge(MustDecimal("1"), map[string]uint64{"a": 1 << 53}),
		} {
			if !errors.Is(bad, ErrInvalid) {
				t.Error("a bad charge gave", bad)
			}
		}
		return err
	})
	hold := s.decide("k", "ok")
	equal(t, hold.Nonce != 0 && hold.Legs[0].TimeoutS == 600, true)
	cost := s.decide("k:cost", "ok")
	equal(t, []any{cost.Nonce, cost.Legs[0].GetAmount(), cost.Quantities}, []any{uint64(0), "3", map[string]uint64{"tokens": 12}})
	is(t, wait(), nil)
	is(t, chargeTwo(ended), ErrInvalid)
}

func TestACallThatCannotBeSettledIsNotHeld(t *testing.T) {
	_, c := start(t, Options{})
	for _, m := range []Meter{{Key: strings.Repeat("k", 251)}, {Key: "k:cost"}, {Key: "k", Shares: []Share{{Account: "provider"}}}} {
		_, err := c.Meter(t.Context(), m, nil)
		is(t, err, ErrInvalid)
	}
}

func TestAFailedLookupStillMeansAlreadyMetered(t *testing.T) {
	s, c := start(t, Options{})
	wait := meter(t.Context(), t, c, testMeter, nil)
	s.decide("k", keyConflict)
	s.next("FindPayments").reply <- refused("PERMISSION_DENIED")
	found, ok := errors.AsType[*AlreadyMeteredError](wait())
	equal(t, ok, true)
	is(t, found.Lookup, ErrRefused)
}

func TestCancelledWorkWithoutACostIsVoided(t *testing.T) {
	s, c := start(t, Options{})
	ctx, cancel := context.WithCancel(t.Context())
	wait := meter(ctx, t, c, testMeter, func(*Call) error { cancel(); return nil })
	s.decide("k", "ok")
	s.decide("k:void", "ok")
	is(t, wait(), context.Canceled)
}

func TestAPanicSettlesAndItsFailureIsHandled(t *testing.T) {
	var handled error
	s, c := start(t, Options{OnUnsettled: func(err *UnsettledError) { handled = err }})
	wait := background(t, func() (recovered any, err error) {
		defer func() { recovered = recover() }()
		return c.Meter(t.Context(), testMeter, func(call *Call) error { chargeTwo(call); panic("model") })
	})
	s.decide("k", "ok")
	s.decide("k:cost", "pending_transfer_already_voided")
	equal(t, wait(), "model")
	unsettled(t, handled)
	is(t, c.Close(), nil)
}

func TestCloseFinishesTheQueueAndReportsItsFailures(t *testing.T) {
	s, c := start(t, Options{})
	m := testMeter
	m.Background = true
	wait := meter(t.Context(), t, c, m, chargeTwo)
	s.decide("k", "ok")
	is(t, wait(), nil)
	closed := background(t, func() (error, error) { return c.Close(), nil })
	s.decide("k:cost", "pending_transfer_already_voided")
	unsettled(t, closed())
	is(t, c.Flush(t.Context()), nil)
}

func TestAFullQueueMakesTheCallerWait(t *testing.T) {
	_, c := start(t, Options{})
	for range maxBackground {
		c.background.start(func() { <-t.Context().Done() })
	}
	finished := false
	c.background.start(func() { finished = true })
	equal(t, finished, true)
}
