package farthing

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	minBackoff = 10 * time.Millisecond
	maxBackoff = 250 * time.Millisecond
	// A retry with less time than this would mostly turn a clear refusal into an unknown outcome.
	minRetryTime = 50 * time.Millisecond
)

// failure says why one attempt has no results.
type failure struct {
	Error
	retryable  bool
	doubt      bool // The attempt may have been applied.
	leaveNode  bool
	separate   bool // One call of a shared request may be the cause.
	retryAfter time.Duration
}

func unreachable(message string) *failure {
	return &failure{Error: Error{Kind: ErrNotReachable, Message: message}, retryable: true, leaveNode: true}
}

func malformed() *failure {
	return &failure{Error: Error{Kind: ErrRefused, Message: "the response does not match the request"}, doubt: true}
}

func timedOut(sent bool) *failure {
	return &failure{Error: Error{Kind: ErrDeadline, Message: "no response"}, retryable: true, doubt: sent}
}

func closed(sent bool) *failure {
	return &failure{Error: Error{Kind: ErrClosed, Message: "Close was called"}, doubt: sent}
}

// refusal interprets the reasons of proto/src/error/reason.rs.
func refusal(reason, message string, code codes.Code) *failure {
	f := &failure{Error: Error{Kind: ErrRefused, Reason: reason, Message: message}}
	switch reason {
	case "NOT_LEADER", "NO_LEADER", "SHUTTING_DOWN", "STARTING", "NODE_SUSPECT":
		f.Kind, f.retryable, f.leaveNode = ErrNotReachable, true, true
	case "OVERLOADED":
		f.Kind, f.retryable = ErrOverloaded, true
	case "DEADLINE":
		// This was the attempt's deadline. The call's may be later.
		f.Kind, f.retryable = ErrDeadline, true
	case "INVALID_FIELD", "TOO_LARGE":
		f.Kind, f.separate = ErrInvalid, true
	case "PERMISSION_DENIED":
		f.separate = true
	case "DISK_FULL":
		f.retryable, f.separate = true, true
	case reasonArchived, reasonOriginalArchived, reasonKeyExpired:
		// The other items of the request were processed.
		f.doubt, f.separate = true, true
	case "INDEX_NOT_REACHED":
		f.retryable = true
	case "CLUSTER_ID_MISMATCH":
		f.Kind, f.leaveNode = ErrClusterMismatch, true
	case "UNSUPPORTED", "UNAUTHENTICATED", "HISTORY_MISMATCH":
		f.leaveNode = true
	case "":
		// The transport or a proxy failed, which says nothing about what the server did.
		f.doubt, f.leaveNode = true, true
		switch code {
		case codes.InvalidArgument, codes.NotFound, codes.PermissionDenied, codes.Unauthenticated,
			codes.FailedPrecondition, codes.OutOfRange, codes.Unimplemented:
		default:
			f.Kind, f.retryable = ErrNotReachable, true
		}
	default:
		f.doubt, f.leaveNode = true, true
		f.retryable = code == codes.Unavailable || code == codes.Aborted
	}
	return f
}

// classify interprets the gRPC error of a request that was sent.
func classify(address string, err error) *failure {
	var (
		reason     string
		retryAfter time.Duration
		violations []Violation
	)
	s := status.Convert(err)
	for _, detail := range s.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			if detail.Domain == "farthing" {
				reason = detail.Reason
			}
		case *errdetails.RetryInfo:
			retryAfter = detail.RetryDelay.AsDuration()
		case *errdetails.BadRequest:
			for _, v := range detail.FieldViolations {
				violations = append(violations, Violation{v.Field, v.Description})
			}
		}
	}
	f := refusal(reason, address+": "+s.Message(), s.Code())
	f.retryAfter, f.Violations = retryAfter, violations
	return f
}

// classifyRefusal interprets a refusal on a stream like the gRPC error that it stands for.
func classifyRefusal(address string, refused *wire.Refusal) *failure {
	f := refusal(refused.Reason, address+": "+refused.Message, codes.Code(refused.Code))
	f.retryAfter = time.Duration(refused.RetryAfterMs) * time.Millisecond
	for _, v := range refused.Violations {
		f.Violations = append(f.Violations, Violation{v.Field, v.Description})
	}
	return f
}

// retrier applies a client's default timeout and ends its calls when it closes.
type retrier struct {
	timeout  time.Duration
	lifetime context.Context
	close    context.CancelFunc
}

func newRetrier(timeout time.Duration) retrier {
	lifetime, cancel := context.WithCancel(context.Background())
	return retrier{cmp.Or(timeout, 10*time.Second), lifetime, cancel}
}

func (r *retrier) withDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, r.timeout)
}

// retry repeats attempt until it succeeds, fails for good or runs out of time.
// It reports whether any failed attempt may have been applied.
func (r *retrier) retry(ctx context.Context, attempt func(context.Context) *failure) (doubt bool, err error) {
	ctx, cancel := r.withDeadline(ctx)
	defer cancel()
	last := Error{Kind: ErrDeadline}
	end := func(contextErr error) (bool, error) {
		err := last
		err.contextErr = contextErr
		return doubt, &err
	}
	for backoff := minBackoff; ctx.Err() == nil; backoff = min(2*backoff, maxBackoff) {
		f := attempt(ctx)
		if f == nil {
			return doubt, nil
		}
		doubt = doubt || f.doubt
		if f.Kind != ErrDeadline || last.Kind == ErrDeadline {
			last = f.Error
		}
		if !f.retryable {
			return end(nil)
		}
		pause := max(backoff/2, f.retryAfter) + rand.N(backoff/2)
		var wake <-chan time.Time
		if deadline, _ := ctx.Deadline(); time.Until(deadline) > pause+minRetryTime {
			wake = time.After(pause)
		}
		select {
		case <-wake:
		case <-ctx.Done():
		case <-r.lifetime.Done():
			return doubt, &closed(doubt).Error
		}
	}
	return end(ctx.Err())
}
