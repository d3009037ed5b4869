package farthing

import (
	"context"
	"strings"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
)

// PaymentView is a charge or a hold, with all that followed it.
type PaymentView struct {
	ID     ID     // Of its first transfer: the charge or the hold. A refund can name it.
	Status string // "held", "paid", "partly_refunded", "refunded", "voided", "expired" or "declined".
	// Key and Client are those of its first step. They are shown within the key space, and with the support permission.
	Key, Client string
	// Description and Metadata are those of its charge or settlement, or else of its hold.
	Description string
	Metadata    map[string]string

	Payer, Payee         ID
	PayerName, PayeeName string
	Currency             string

	Held         Decimal // What its hold reserved, also once it has ended.
	Charged      Decimal // What was collected, before refunds.
	PaidByCredit Decimal // The part of Charged that granted credit paid.
	Shared       Decimal // The part of Charged that went to Shares, before refunds.
	Refunded     Decimal
	Shortfall    Decimal // The part of the cost that could not be collected.
	Debt         Decimal // The part of Charged that became debt.

	Shares   []PaymentShare // Those whose payee or recipient the caller may read.
	Timeline []PaymentStep  // Oldest first, with at most 1,000 refunds.
	Decline  *DeclineView   // Nil unless Status is "declined".

	Spenders   []string          // As in [TransferView].
	Quantities map[string]uint64 // Those of its charge or settlement, as is UsedAt.
	UsedAt     time.Time         // Zero if none was stated.
}

// PaymentShare is what one recipient got of a payment.
type PaymentShare struct {
	Account     ID
	AccountName string
	Amount      Decimal
	Refunded    Decimal // What refunds have taken back.
}

// PaymentStep is one entry in the timeline of a payment.
type PaymentStep struct {
	Kind        string // "held", "charged", "voided", "expired", "refunded" or "declined".
	Timestamp   uint64
	Amount      Decimal
	TransferID  ID     // Zero for an expiry or a decline.
	Key, Client string // Shown as in [PaymentView].
	Description string
}

// GetPayment returns a payment by the id of its charge, hold, settlement or refund.
// It returns nil if the caller cannot see one.
func (c *Client) GetPayment(ctx context.Context, id ID) (*PaymentView, error) {
	return c.getPayment(ctx, &wire.FindTransactionsRequest{Id: id.String(), Consistency: c.consistency})
}

// GetPaymentByKey is like [Client.GetPayment], with any key of the payment. Other key spaces need the support permission.
// A key with several payments is an [ErrInvalid] that lists their ids.
func (c *Client) GetPaymentByKey(ctx context.Context, q KeyQuery) (*PaymentView, error) {
	return c.getPayment(ctx, &wire.FindTransactionsRequest{Key: q.Key, Client: q.Client, Consistency: c.consistency})
}

func (c *Client) getPayment(ctx context.Context, request *wire.FindTransactionsRequest) (*PaymentView, error) {
	var reply wire.FoundPayments
	if _, err := c.unary(ctx, "Books/FindPayments", request, &reply); err != nil || len(reply.Payments) == 0 {
		return nil, err
	}
	if len(reply.Payments) > 1 {
		ids := convert(reply.Payments, (*wire.PaymentView).GetId)
		return nil, invalid("the key has several payments; get one by its id: %s", strings.Join(ids, ", "))
	}
	var d decoder
	payment := d.paymentView(reply.Payments[0])
	if d.err != nil {
		return nil, d.err
	}
	return payment, nil
}

func (d *decoder) paymentView(v *wire.PaymentView) *PaymentView {
	view := &PaymentView{
		ID: d.id(v.Id), Status: v.Status, Key: v.Key, Client: v.Client, Description: v.Description, Metadata: v.Metadata,
		Payer: d.id(v.PayerId), Payee: d.id(v.PayeeId), PayerName: v.PayerName, PayeeName: v.PayeeName, Currency: v.Currency,
		Held: d.total(v.Held), Charged: d.total(v.Charged), PaidByCredit: d.total(v.PaidByCredit), Shared: d.total(v.Shared),
		Refunded: d.total(v.Refunded), Shortfall: d.total(v.Shortfall), Debt: d.total(v.Debt),
		Shares: convert(v.Shares, d.paymentShare), Timeline: convert(v.Timeline, d.paymentStep),
		Spenders: v.Spenders, Quantities: v.Quantities, UsedAt: timeOf(v.UsedAt),
	}
	if v.Decline != nil {
		view.Decline = new(d.declineView(v.Decline))
	}
	return view
}

func (d *decoder) paymentShare(s *wire.PaymentShare) PaymentShare {
	return PaymentShare{Account: d.id(s.AccountId), AccountName: s.AccountName, Amount: d.total(s.Amount), Refunded: d.total(s.Refunded)}
}

func (d *decoder) paymentStep(s *wire.PaymentStep) PaymentStep {
	return PaymentStep{
		Kind: s.Kind, Timestamp: s.Timestamp, Amount: d.total(s.Amount), TransferID: d.id(s.TransferId),
		Key: s.Key, Client: s.Client, Description: s.Description,
	}
}
