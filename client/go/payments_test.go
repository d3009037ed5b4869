package farthing

import (
	"errors"
	"slices"
	"testing"

	"farthing.internal/farthing.git/client/go/wire"
)

func TestAShareHasExactlyOneSizeAndCountsAsALeg(t *testing.T) {
	_, c := start(t, Options{})
	one := MustDecimal("1")
	for _, shares := range [][]Share{{{}}, {{Percent: one, Amount: one}}, slices.Repeat([]Share{{Percent: one}}, maxItems-1)} {
		_, err := c.Transact(t.Context(), Transaction{Legs: []Leg{{Shares: &shares}}})
		is(t, err, ErrInvalid)
	}
}

func TestALookupReturnsOnePaymentOrNone(t *testing.T) {
	s, c := start(t, Options{})
	get := func(want error, found ...*wire.PaymentView) *PaymentView {
		wait := background(t, func() (*PaymentView, error) {
			return c.GetPaymentByKey(t.Context(), KeyQuery{Key: "k", Client: "shop"})
		})
		e := s.next("FindPayments")
		sent(t, e, &wire.FindTransactionsRequest{Key: "k", Client: "shop"})
		e.reply <- &wire.FoundPayments{Payments: found}
		return wait(want)
	}
	paid := &wire.PaymentView{Id: NewID().String(), Shares: []*wire.PaymentShare{{Amount: "0.70"}}, Timeline: []*wire.PaymentStep{{Kind: "expired"}}}
	equal(t, get(nil), nil)
	equal(t, roundTrip(t, get(nil, paid)).Shares[0].Amount, MustDecimal("0.7"))
	equal(t, get(ErrInvalid, paid, paid), nil)
}

func TestADeclineHasItsCause(t *testing.T) {
	results, err := transactionResults(&wire.TransactionResults{Results: []*wire.TransactionResult{{Status: "exceeds_credits", Cause: "limit"}}})
	is(t, err, nil)
	_, payoutErr := gateway(t, respond(409, `{"code":"exceeds_credits","cause":"funds"}`)).Create(t.Context(), "k", NewPayout{})
	for cause, err := range map[string]error{"limit": results[0].Err(), "funds": payoutErr} {
		is(t, err, ErrDeclined)
		details, _ := errors.AsType[*Error](err)
		equal(t, details.Cause, cause)
	}
}
