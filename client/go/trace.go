package farthing

import (
	"context"
	"regexp"
	"strings"

	"google.golang.org/grpc/metadata"
)

var traceParentPattern = regexp.MustCompile(`^00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$`)

type traceKey struct{}

// traceParent is a valid header, or empty.
type traceParent string

// WithTraceParent returns a context whose calls carry a W3C traceparent header of version 00.
// A malformed header is dropped. Calls that share a request appear in the trace of one of them,
// preferably a sampled one.
func WithTraceParent(ctx context.Context, header string) context.Context {
	if !traceParentPattern.MatchString(header) || strings.Trim(header[3:35], "0") == "" || strings.Trim(header[36:52], "0") == "" {
		header = ""
	}
	return traceParent(header).attach(ctx)
}

func traceOf(ctx context.Context) traceParent {
	trace, _ := ctx.Value(traceKey{}).(traceParent)
	return trace
}

func (t traceParent) attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, traceKey{}, t)
}

// merge chooses the trace of a request that two calls share.
func (t traceParent) merge(other traceParent) traceParent {
	if t == "" || other != "" && strings.IndexByte("13579bdf", other[len(other)-1]) >= 0 {
		return other
	}
	return t
}

// outgoing sets a request's metadata. It replaces the caller's, which is meant for other services.
func outgoing(ctx context.Context, pairs ...string) context.Context {
	if trace := traceOf(ctx); trace != "" {
		pairs = append(pairs, "traceparent", string(trace))
	}
	return metadata.NewOutgoingContext(ctx, metadata.Pairs(pairs...))
}
