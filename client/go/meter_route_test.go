package farthing

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"farthing.internal/farthing.git/client/go/wire/edge"
	"google.golang.org/protobuf/proto"
)

// meterWithoutNodes returns a client whose node fails the test if the client connects to it.
func meterWithoutNodes(t *testing.T, edgeAddress string) *Client {
	node, err := net.Listen("tcp", "127.0.0.1:0")
	is(t, err, nil)
	connected := background(t, func() (bool, error) {
		connection, err := node.Accept()
		if err == nil {
			connection.Close()
			node.Close()
		}
		return err == nil, nil
	})
	c, err := NewClient(Options{Endpoints: []string{node.Addr().String()}, MeteringEdge: edgeAddress, Timeout: patience})
	is(t, err, nil)
	t.Cleanup(func() {
		is(t, c.Close(), nil)
		node.Close()
		equal(t, connected(), false)
	})
	return c
}

// meterAtEdge checks the next request to the edge, and replies to it.
func (s *server) meterAtEdge(key, ticket string, reply any) *wire.Transaction {
	s.t.Helper()
	e := s.next("Transact")
	var request edge.MeterRequest
	is(s.t, proto.Unmarshal(e.data, &request), nil)
	equal(s.t, request.Transaction.Key, key)
	equal(s.t, string(request.Ticket), ticket)
	e.reply <- reply
	return request.Transaction
}

func decidedAtEdge(status, ticket string) *edge.MeterReply {
	return &edge.MeterReply{Result: &wire.TransactionResult{Status: status}, Ticket: []byte(ticket)}
}

func TestACallDecidedAtTheEdgeNeedsNoNode(t *testing.T) {
	s, _ := start(t, Options{})
	c := meterWithoutNodes(t, s.address)
	for _, inBackground := range []bool{false, true} {
		m := testMeter
		m.Background = inBackground
		wait := meter(t.Context(), t, c, m, chargeTwo)
		lost := s.meterAtEdge("k", "", errLost)
		equal(t, proto.Equal(lost, s.meterAtEdge("k", "", decidedAtEdge("ok", "ticket"))), true)
		s.meterAtEdge("k:cost", "ticket", decidedAtEdge("ok", ""))
		is(t, wait(), nil)
		is(t, c.Flush(t.Context()), nil)
	}

	failed := errors.New("the work failed")
	wait := meter(t.Context(), t, c, testMeter, func(*Call) error { return failed })
	s.meterAtEdge("k", "", decidedAtEdge("ok", "ticket"))
	s.meterAtEdge("k:void", "ticket", decidedAtEdge("ok", ""))
	is(t, wait(), failed)

	wait = meter(t.Context(), t, c, testMeter, chargeTwo)
	s.meterAtEdge("k", "", decidedAtEdge("exceeds_credits", ""))
	is(t, wait(), ErrDeclined)
}

func TestTheEdgeLeavesACallToTheLedger(t *testing.T) {
	s, _ := start(t, Options{})
	node, c := start(t, Options{MeteringEdge: s.address})
	leave := func(key, ticket string) {
		equal(t, proto.Equal(s.meterAtEdge(key, ticket, &edge.MeterReply{}), node.decide(key, "ok")), true)
	}
	wait := meter(t.Context(), t, c, testMeter, chargeTwo)
	leave("k", "")
	node.decide("k:cost", "ok")
	is(t, wait(), nil)

	wait = meter(t.Context(), t, c, testMeter, chargeTwo)
	s.meterAtEdge("k", "", decidedAtEdge("ok", "ticket"))
	leave("k:cost", "ticket")
	is(t, wait(), nil)

	finished := background(t, func() (TransactionResult, error) {
		result, err := c.SettleCall(t.Context(), Settlement{Key: "k", Cost: MustDecimal("2")})
		return result, errors.Join(err, c.VoidCall(t.Context(), "k"))
	})
	leave("k:cost", "")
	leave("k:void", "")
	finished(nil)
}

func TestAConflictAtTheEdgeCarriesItsPayment(t *testing.T) {
	s, _ := start(t, Options{})
	wait := meter(t.Context(), t, meterWithoutNodes(t, s.address), testMeter, chargeTwo)
	reply := decidedAtEdge(keyConflict, "")
	reply.Payment = &wire.PaymentView{Status: "held"}
	s.meterAtEdge("k", "", reply)
	repeat, ok := errors.AsType[*AlreadyMeteredError](wait())
	equal(t, ok, true)
	equal(t, repeat.Payment.Status, "held")
}

func TestARefusalAtTheEdgeIsInDoubtAfterALostAttempt(t *testing.T) {
	s, _ := start(t, Options{})
	c := meterWithoutNodes(t, s.address)
	reply := decidedAtEdge("refused", "")
	reply.Result.Refusal = &wire.Refusal{Reason: "PERMISSION_DENIED"}
	wait := meter(t.Context(), t, c, testMeter, chargeTwo)
	s.meterAtEdge("k", "", reply)
	is(t, wait(), ErrRefused)

	wait = meter(t.Context(), t, c, testMeter, chargeTwo)
	s.meterAtEdge("k", "", errLost)
	s.meterAtEdge("k", "", reply)
	is(t, wait(), ErrUnknownOutcome)
}

func TestAnUnreachableMeteringEdgeGivesAnUnknownOutcome(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	is(t, err, nil)
	defer silent.Close()
	c := meterWithoutNodes(t, silent.Addr().String())
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	is(t, meter(ctx, t, c, testMeter, chargeTwo)(), ErrUnknownOutcome)

	// Without a cost, the edge would settle the whole hold.
	_, err = c.SettleCall(ctx, Settlement{Key: "k"})
	is(t, err.(*UnsettledError).Cause, ErrInvalid)
}

func TestAMeteringEdgeExcludesAnAPIKey(t *testing.T) {
	s, _ := start(t, Options{})
	key := Secret("fk_" + strings.Repeat("a", 16) + "_" + strings.Repeat("b", 64))
	_, err := NewClient(Options{Endpoints: []string{s.address}, MeteringEdge: s.address, APIKey: &key})
	is(t, err, ErrInvalid)
}
