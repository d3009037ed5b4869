package farthing

import (
	"context"
	"errors"

	"farthing.internal/farthing.git/client/go/wire"
	"farthing.internal/farthing.git/client/go/wire/edge"
)

// meterRoute says where a transaction of a metered call goes first. The zero value is the ledger.
type meterRoute struct {
	edge   *Edge
	ticket []byte // From the hold, if the edge placed it.
}

// meterStep is the decision on a hold, settlement or void.
type meterStep struct {
	result  TransactionResult
	route   meterRoute   // Where it was decided.
	payment *PaymentView // With a hold's key conflict at an edge.
}

// transactMetered is like [Client.Transact]. On a route with an edge, it uses the ledger only if the edge says so.
func (c *Client) transactMetered(ctx context.Context, route meterRoute, t Transaction) (step meterStep, err error) {
	if route.edge != nil {
		if _, err := checkTransactions(t); err != nil {
			return step, err
		}
		var cancel context.CancelFunc
		ctx, cancel = c.withDeadline(ctx)
		defer cancel()
		var reply edge.MeterReply
		doubt, err := route.edge.unary(ctx, "Meter/Transact", &edge.MeterRequest{Transaction: t.toWire(), Ticket: route.ticket}, &reply)
		if err != nil {
			// Only the edge knows whether an earlier call used the key.
			return step, inDoubt(err, doubt || edgeIsAway(err) || errors.Is(err, ErrDeadline), t.Key)
		}
		if reply.Result != nil {
			var d decoder
			step.result = d.transactionResults(&wire.TransactionResults{Results: []*wire.TransactionResult{reply.Result}})[0]
			step.route = meterRoute{route.edge, reply.Ticket}
			if reply.Payment != nil {
				step.payment = d.paymentView(reply.Payment)
			}
			if d.err != nil {
				return meterStep{}, inDoubt(d.err, true, t.Key)
			}
			// A refusal comes before the key is checked, so a lost attempt may have been applied.
			return step, inDoubt(step.result.Err(), doubt && step.result.refused(), t.Key)
		}
	}
	step.result, err = c.Transact(ctx, t)
	return step, err
}
