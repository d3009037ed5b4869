// Command driver runs the protocol of client/conformance/protocol.md on the SDK's public API.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"
	"time"

	farthing "farthing.internal/farthing.git/client/go"
)

type object = map[string]any

var errorKinds = map[error]string{
	farthing.ErrUnknownOutcome:  "unknown_outcome",
	farthing.ErrArchived:        "archived",
	farthing.ErrDeclined:        "declined",
	farthing.ErrInvalid:         "invalid",
	farthing.ErrIdentity:        "identity",
	farthing.ErrClusterMismatch: "cluster_mismatch",
	farthing.ErrNotReachable:    "not_reachable",
	farthing.ErrOverloaded:      "overloaded",
	farthing.ErrDeadline:        "deadline",
	farthing.ErrRefused:         "refused",
	farthing.ErrClosed:          "closed",
}

type driver struct {
	client *farthing.Client

	mu       sync.Mutex
	edges    map[[2]string]*farthing.Edge
	payments map[farthing.ID]*farthing.Payment
	handled  []object
}

func main() {
	d := driver{handled: []object{}}
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var line json.RawMessage
		if err := input.Decode(&line); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if err := output.Encode(d.prepare(line)()); err != nil {
			log.Fatal(err)
		}
	}
}

// prepare parses a request, and returns the function that runs it.
func (d *driver) prepare(line json.RawMessage) func() object {
	r := request{line: line}
	err := json.Unmarshal(line, &r)
	return func() object {
		if err != nil {
			return object{"error": "invalid", "message": err.Error()}
		}
		ctx, cancel := r.context()
		defer cancel()
		value, err := d.run(ctx, &r)
		if err != nil {
			return failure(err)
		}
		return object{"ok": value}
	}
}

func failure(err error) object {
	if e, ok := errors.AsType[*farthing.UnsettledError](err); ok {
		return object{
			"error": "unsettled", "message": err.Error(), "cause": failure(e.Cause),
			"key": e.Key, "cost": e.Cost, "shares": each(e.Shares, share), "quantities": e.Quantities,
		}
	}
	if e, ok := errors.AsType[*farthing.AlreadyMeteredError](err); ok {
		payment, _ := paymentView(e.Payment, nil)
		return object{"error": "already_metered", "message": err.Error(), "payment": payment}
	}
	if details, ok := errors.AsType[*farthing.Error](err); ok {
		return object{
			"error": errorKinds[details.Kind], "reason": details.Reason, "cause": details.Cause, "message": err.Error(),
			"key_conflict": errors.Is(err, farthing.ErrKeyConflict),
		}
	}
	return object{"error": "driver", "message": err.Error()}
}

func (r *request) context() (context.Context, context.CancelFunc) {
	ctx := context.Background()
	if r.TraceParent != "" {
		ctx = farthing.WithTraceParent(ctx, r.TraceParent)
	}
	if r.DeadlineMillis == nil {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, time.Duration(*r.DeadlineMillis)*time.Millisecond)
}

func (d *driver) concurrent(lines []json.RawMessage) []object {
	responses := make([]object, len(lines))
	var group sync.WaitGroup
	for i, call := range each(lines, d.prepare) {
		group.Go(func() { responses[i] = call() })
	}
	group.Wait()
	return responses
}
