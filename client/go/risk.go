package farthing

import (
	"cmp"
	"context"

	"farthing.internal/farthing.git/client/go/wire/edge"
)

// observeMethod is the one call that is not idempotent, and so is never resent.
const observeMethod = "Payments/Observe"

var advices = namesOf(edge.Advice_name, "ADVICE_")

// Assessment is an edge's risk assessment of one payment.
type Assessment struct {
	Score  *Score // Nil if the payment is invalid, or an account is unknown or not permitted.
	Error  string // Why there is no score.
	Action string // With a score: "allow", "review" or "deny". An edge with --risk watch allows everything.
}

// Score is the output of an edge's risk model.
type Score struct {
	Probability float64       // Of fraud, from 0 to 1.
	Advice      string        // "allow", "review" or "deny".
	Reasons     []ScoreReason // Up to four, largest first.
	Model       string        // The start of the model's SHA-256.
}

// ScoreReason is a feature that moved a score.
type ScoreReason struct {
	Feature string
	Percent int32 // From -100 to 100. Positive suggests fraud.
}

// BookedPayment is a transfer that was booked without the edge.
type BookedPayment struct {
	TransferID ID
	Context    RiskContext
}

// FraudReport names a payment by TransferID, or by the Key and Debit account of [Edge.PayKeyed].
type FraudReport struct {
	TransferID ID
	Key, Debit string
}

// ReportResult is the result of a fraud report.
type ReportResult struct {
	TransferID ID   // Zero if the ledger does not have the payment, or the caller may not report it.
	Replayed   bool // It had been reported before.
}

// Assess scores up to 1,000 payments independently. It pays and learns nothing.
func (e *Edge) Assess(ctx context.Context, payments ...NamedPayment) ([]Assessment, error) {
	var reply edge.AssessReply
	_, err := e.unary(ctx, "Payments/Assess", &edge.AssessRequest{Payments: convert(payments, NamedPayment.toWire)}, &reply)
	return exactly(len(payments), convert(reply.Assessments, func(a *edge.Assessment) Assessment {
		if a.Score == nil {
			return Assessment{Error: a.Error}
		}
		reasons := convert(a.Score.Reasons, func(r *edge.ScoreReason) ScoreReason { return ScoreReason{r.Feature, r.Percent} })
		score := &Score{a.Score.Probability, advices.of(int32(a.Score.Advice)), reasons, a.Score.Model}
		return Assessment{Score: score, Action: advices.of(int32(a.Action))}
	}), err)
}

// Observe makes the edge learn from up to 1,000 payments, and returns how many it learned.
// Every call counts, so do not repeat it after [ErrUnknownOutcome].
func (e *Edge) Observe(ctx context.Context, payments ...BookedPayment) (uint64, error) {
	request := &edge.ObserveRequest{Payments: convert(payments, func(p BookedPayment) *edge.BookedPayment {
		return &edge.BookedPayment{TransferId: p.TransferID.orEmpty(), Context: p.Context.toWire()}
	})}
	var reply edge.ObserveReply
	if doubt, err := e.unary(ctx, observeMethod, request, &reply); err != nil {
		return 0, writeError(err, doubt, request.Payments, (*edge.BookedPayment).GetTransferId)
	}
	return reply.LearnedCount, nil
}

// Report labels a payment as fraud. A payment counts once, however often it is reported.
func (e *Edge) Report(ctx context.Context, report FraudReport) (ReportResult, error) {
	request := &edge.ReportRequest{TransferId: report.TransferID.orEmpty(), Key: report.Key, DebitAccount: report.Debit}
	var reply edge.ReportReply
	doubt, err := e.unary(ctx, "Payments/Report", request, &reply)
	d := decoder{err: err}
	result := ReportResult{d.id(reply.TransferId), reply.Replayed}
	if d.err != nil {
		return ReportResult{}, inDoubt(d.err, doubt || err == nil, cmp.Or(request.TransferId, request.Key))
	}
	return result, nil
}
