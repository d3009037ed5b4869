package farthing

import (
	"errors"
	"fmt"
)

// Every error of this package, except [AlreadyMeteredError] and [UnsettledError], matches exactly one of these with [errors.Is].
// If a context ended the call, the error also matches the context's error, so test for ErrUnknownOutcome first.
var (
	// ErrUnknownOutcome means that a write may have been applied. Resend it unchanged, with the
	// same ids or keys, unless Error.Reason is ORIGINAL_ARCHIVED: a retry gets that again.
	ErrUnknownOutcome error = errorKind("outcome unknown; resend with the same ids or keys")
	// ErrArchived means that an earlier request applied this key or id, and its result is archived. Treat it as done:
	// do not retry, and never send it under a new key or id. The other transfers of a plain batch were processed.
	ErrArchived error = errorKind("already applied and archived")
	// ErrDeclined means that the ledger declined an item. Error.Reason is its status.
	// A transaction's key keeps this result, and a repeat returns it.
	ErrDeclined error = errorKind("declined")
	// ErrInvalid means that the call was refused, because its input is malformed, too large, or names a missing
	// or closed account. It did not use its key.
	ErrInvalid error = errorKind("invalid request")
	// ErrIdentity means that a certificate or its key is missing or unusable.
	ErrIdentity error = errorKind("unusable identity")
	// ErrClusterMismatch means that the endpoints belong to another cluster.
	ErrClusterMismatch error = errorKind("wrong cluster")
	// ErrNotReachable means that no node or leader was available until the deadline.
	ErrNotReachable error = errorKind("not reachable")
	// ErrOverloaded means that the client's queue is full, or the server's was until the deadline.
	ErrOverloaded error = errorKind("overloaded")
	// ErrDeadline means that the call timed out or was cancelled, with no more specific cause.
	ErrDeadline error = errorKind("timed out or cancelled")
	// ErrRefused means that the server refused the call for Error.Reason, such as PERMISSION_DENIED. It did not use its key.
	// With KEY_EXPIRED, an earlier call may have applied the dated key: check the archive before you use a new one.
	ErrRefused error = errorKind("refused")
	// ErrClosed means that the client was closed.
	ErrClosed error = errorKind("closed")
)

// ErrKeyConflict is the [ErrDeclined] of an idempotency key that was used with other content.
// That first use may have paid, so look it up instead of retrying with a new key.
var ErrKeyConflict = errors.New("the key was used with other content, which may have been applied; look up its first result")

const (
	keyConflict            = "key_conflict"
	reasonArchived         = "ARCHIVED"
	reasonOriginalArchived = "ORIGINAL_ARCHIVED"
	reasonKeyExpired       = "KEY_EXPIRED"
)

func isArchiveReason(reason string) bool {
	return reason == reasonArchived || reason == reasonOriginalArchived || reason == reasonKeyExpired
}

// errorKind is text, so that JSON shows the kind of an [Error].
type errorKind string

func (k errorKind) Error() string { return string(k) }

// Error has the details of a failure. Get it with [errors.As].
type Error struct {
	Kind       error  // One of the Err variables, but never ErrKeyConflict.
	Reason     string // A stable code such as PERMISSION_DENIED or exceeds_credits; may be empty.
	Cause      string // With ErrDeclined: as in [Result].
	Message    string
	Violations []Violation
	References []string // With ErrUnknownOutcome or ErrArchived: the ids, keys or names of the call's items.

	contextErr error
}

// Violation describes an invalid field of a request.
type Violation struct{ Field, Description string }

func (e *Error) Error() string {
	text := "farthing: " + e.Kind.Error()
	if isArchiveReason(e.Reason) {
		// The kind would advise a retry.
		text = "farthing"
	}
	for _, part := range []string{e.Reason, e.Message} {
		if part != "" {
			text += ": " + part
		}
	}
	return text
}

// Is reports whether target is the error's kind, or [ErrKeyConflict] for such a decline.
func (e *Error) Is(target error) bool {
	return target == e.Kind || target == ErrKeyConflict && e.Kind == ErrDeclined && e.Reason == keyConflict
}

// Unwrap returns the context's error if that ended the call.
func (e *Error) Unwrap() error { return e.contextErr }

func declined(status string) *Error {
	err := &Error{Kind: ErrDeclined, Reason: status}
	if status == keyConflict {
		err.Message = ErrKeyConflict.Error()
	}
	return err
}

func invalid(format string, values ...any) error {
	return &Error{Kind: ErrInvalid, Message: fmt.Sprintf(format, values...)}
}

// inDoubt is the error of a failed write, which may have been applied if there is doubt.
func inDoubt(err error, doubt bool, references ...string) error {
	if doubt {
		return unknownOutcome(err, references)
	}
	return err
}

// unknownOutcome does not wrap its cause, whose kind would claim that nothing was applied.
func unknownOutcome(cause error, references []string) error {
	unknown := Error{Message: cause.Error()}
	if details, ok := errors.AsType[*Error](cause); ok {
		unknown = *details
	}
	unknown.Kind, unknown.References = ErrUnknownOutcome, references
	if unknown.Reason == reasonArchived {
		unknown.Kind = ErrArchived
	}
	return &unknown
}
