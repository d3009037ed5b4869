package farthing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	costSuffix, voidSuffix = ":cost", ":void"
	maxCallKeyBytes        = 255 - len(costSuffix)
	defaultHoldSeconds     = 600
	maxShares              = 16
	maxQuantities          = 8
	maxBackground          = 1024
)

var quantityName = regexp.MustCompile(`^[A-Za-z0-9_]{1,32}$`)

// Meter describes a call for [Client.Meter].
type Meter struct {
	Key            string // Of 1 to 250 bytes. It must not end in ":cost" or ":void", which the settlement and the void append.
	Debit, Credit  string // Names or ids.
	Estimate       Decimal
	TimeoutSeconds uint32 // Of the hold; the default is 600. A later settlement still bills.
	Shares         []Share
	Spenders       []string
	Description    string
	Metadata       map[string]string
	// Background returns as soon as the work ends, unless 1,024 calls are being settled already.
	// A failed settlement goes to Options.OnUnsettled.
	Background bool
}

// Settlement is the cost of a metered call.
type Settlement struct {
	Key        string // The call's, without a suffix.
	Cost       Decimal
	Shares     []Share
	Quantities map[string]uint64
	UsedAt     time.Time // As in [Transaction].
}

// AlreadyMeteredError means that another attempt has used the call's key, so the work did not run.
type AlreadyMeteredError struct {
	Key     string
	Payment *PaymentView // What became of that attempt. Nil if the caller cannot see it, or the lookup failed.
	Lookup  error        // Why the lookup failed, if it did.
}

func (e *AlreadyMeteredError) Error() string {
	return fmt.Sprintf("farthing: call %q is already metered", e.Key)
}

// UnsettledError means that a call's cost may not have been billed. Pass its Settlement to [Client.SettleCall].
// It does not wrap its cause, so that it is never mistaken for a declined hold.
type UnsettledError struct {
	Settlement
	Cause error
}

func (e *UnsettledError) Error() string {
	return fmt.Sprintf("farthing: call %q is unsettled (cost %s, shares %v, quantities %v): %v", e.Key, e.Cost, e.Shares, e.Quantities, e.Cause)
}

// Call records the cost of the work of [Client.Meter]. It is safe for concurrent use.
type Call struct {
	mu         sync.Mutex
	settlement Settlement
	ended      bool
}

// Charge records the total cost and quantities so far, and sends nothing. The last valid call counts.
func (call *Call) Charge(cost Decimal, quantities map[string]uint64) error {
	if !cost.IsSet() || cost.Cmp(Decimal{}) < 0 {
		return invalid("the cost must be set and not negative")
	}
	if err := checkLimit("quantities", len(quantities), maxQuantities); err != nil {
		return err
	}
	for name, count := range quantities {
		if !quantityName.MatchString(name) || count >= 1<<53 {
			return invalid("quantity %.64q needs a name of 1 to 32 ASCII letters, digits and underscores, and a value below 2^53", name)
		}
	}
	call.mu.Lock()
	defer call.mu.Unlock()
	if call.ended {
		return invalid("call %q has ended; charge before its work returns", call.settlement.Key)
	}
	call.settlement.Cost, call.settlement.Quantities = cost, maps.Clone(quantities)
	return nil
}

func (call *Call) end() Settlement {
	call.mu.Lock()
	defer call.mu.Unlock()
	call.ended = true
	return call.settlement
}

// Meter holds an estimate, runs work, and settles the cost that work passed to [Call.Charge].
// It returns the settlement's result, which is empty with Background.
//
// The work runs only if this attempt placed the hold. Otherwise the error is that of the hold,
// such as [ErrDeclined], or an [*AlreadyMeteredError].
//
// A recorded cost is settled even if work fails, panics or is cancelled. Without one, the hold is then voided.
// Work that succeeds without a cost is an [ErrInvalid], and leaves the hold open.
// The settlement and the void ignore the end of ctx, and take up to Options.Timeout.
//
// A failed settlement is an [*UnsettledError]. If work failed too, Meter returns the error of work,
// and the other goes to Options.OnUnsettled.
func (c *Client) Meter(ctx context.Context, m Meter, work func(*Call) error) (result TransactionResult, err error) {
	route, err := c.holdEstimate(ctx, m)
	if err != nil {
		return result, err
	}
	call := &Call{settlement: Settlement{Key: m.Key, Shares: slices.Clone(m.Shares)}}
	returned := false
	defer func() {
		settlement := call.end()
		if returned && err == nil && !settlement.Cost.IsSet() {
			if err = ctx.Err(); err == nil {
				err = invalid("the work of call %q recorded no cost, so its hold stays open; charge 0 for a free call", m.Key)
				return
			}
		}
		ctx := context.WithoutCancel(ctx)
		if m.Background && c.background.start(func() { c.finish(ctx, route, settlement) }) {
			return
		}
		if returned && err == nil {
			result, err = c.settleCall(ctx, route, settlement)
		} else {
			result = c.finish(ctx, route, settlement)
		}
	}()
	err = work(call)
	returned = true
	return result, err
}

// holdEstimate returns the route for the settlement or void.
func (c *Client) holdEstimate(ctx context.Context, m Meter) (meterRoute, error) {
	if err := cmp.Or(checkCallKey(m.Key), checkLimit("shares", len(m.Shares), maxShares)); err != nil {
		return meterRoute{}, err
	}
	for _, share := range m.Shares {
		if share.Account == "" || share.Percent.IsSet() == share.Amount.IsSet() {
			return meterRoute{}, invalid("a share needs Account, and either Percent or Amount")
		}
	}
	hold := Leg{Kind: LegHold, Debit: m.Debit, Credit: m.Credit, Amount: m.Estimate, TimeoutSeconds: cmp.Or(m.TimeoutSeconds, defaultHoldSeconds)}
	step, err := c.transactMetered(ctx, c.metering, Transaction{
		Key: m.Key, Legs: []Leg{hold}, Description: m.Description, Metadata: m.Metadata, Spenders: m.Spenders,
		// Only this attempt's retries replay the hold, so a repeated request gets no free work.
		nonce: 1 + rand.Uint64N(math.MaxUint64),
	})
	if errors.Is(err, ErrKeyConflict) {
		repeat := &AlreadyMeteredError{Key: m.Key, Payment: step.payment}
		if step.route.edge == nil {
			// A stale read could miss the other attempt.
			repeat.Payment, repeat.Lookup = c.withConsistency(nil).GetPaymentByKey(ctx, KeyQuery{Key: m.Key})
		}
		return meterRoute{}, repeat
	}
	return step.route, err
}

// finish settles or voids a call whose caller cannot receive the error.
func (c *Client) finish(ctx context.Context, route meterRoute, settlement Settlement) (result TransactionResult) {
	if !settlement.Cost.IsSet() {
		if err := c.voidCall(ctx, route, settlement.Key); err != nil {
			slog.WarnContext(ctx, "farthing: a hold was not voided, and stays until it expires", "key", settlement.Key, "error", err)
		}
		return result
	}
	result, err := c.settleCall(ctx, route, settlement)
	if unsettled, ok := errors.AsType[*UnsettledError](err); ok {
		c.background.report(ctx, unsettled)
	}
	return result
}

// SettleCall bills a metered call, for example after a crash. It is safe to repeat with the same settlement.
// Every error is an [*UnsettledError].
func (c *Client) SettleCall(ctx context.Context, s Settlement) (TransactionResult, error) {
	return c.settleCall(ctx, c.metering, s)
}

func (c *Client) settleCall(ctx context.Context, route meterRoute, s Settlement) (TransactionResult, error) {
	var step meterStep
	err := checkCallKey(s.Key)
	if err == nil {
		leg := Leg{Kind: LegCapture, Settle: true, OriginalKey: s.Key, Amount: s.Cost, Shares: &s.Shares}
		step, err = c.transactMetered(ctx, route, Transaction{Key: s.Key + costSuffix, Legs: []Leg{leg}, Quantities: s.Quantities, UsedAt: s.UsedAt})
	}
	if err != nil {
		return step.result, &UnsettledError{s, err}
	}
	return step.result, nil
}

// VoidCall releases the hold of a metered call, unless it has expired already. It is safe to repeat.
func (c *Client) VoidCall(ctx context.Context, key string) error {
	return c.voidCall(ctx, c.metering, key)
}

func (c *Client) voidCall(ctx context.Context, route meterRoute, key string) error {
	if err := checkCallKey(key); err != nil {
		return err
	}
	step, err := c.transactMetered(ctx, route, Transaction{Key: key + voidSuffix, Legs: []Leg{{Kind: LegVoid, OriginalKey: key}}})
	if step.result.Status == "pending_transfer_expired" {
		return nil
	}
	return err
}

func checkCallKey(key string) error {
	if key == "" || len(key) > maxCallKeyBytes {
		return invalid("the key of a metered call has %d bytes; it needs 1 to %d", len(key), maxCallKeyBytes)
	}
	// Its hold would use up the key of another call's settlement or void.
	if strings.HasSuffix(key, costSuffix) || strings.HasSuffix(key, voidSuffix) {
		return invalid("the key of a metered call must not end in %q or %q", costSuffix, voidSuffix)
	}
	return nil
}

// Flush waits for the background settlements that have started. Without Options.OnUnsettled, it returns
// the first 1,024 [*UnsettledError] values since the last flush, joined. All of them are logged.
func (c *Client) Flush(ctx context.Context) error {
	b := c.background
	b.mu.Lock()
	pending := slices.Collect(maps.Keys(b.pending))
	b.mu.Unlock()
	for _, done := range pending {
		select {
		case <-done:
		case <-ctx.Done():
			return &Error{Kind: ErrDeadline, Message: "settlements are still in flight", contextErr: ctx.Err()}
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	err := errors.Join(b.failures...)
	b.failures = nil
	return err
}

// backgroundCalls tracks the settlements and voids that outlive [Client.Meter].
type backgroundCalls struct {
	onUnsettled func(*UnsettledError)

	mu       sync.Mutex
	pending  map[chan struct{}]bool
	failures []error
	stopped  bool
}

// start runs finish in the background, and waits for it if the queue is full. After stop, it returns false instead.
func (b *backgroundCalls) start(finish func()) bool {
	b.mu.Lock()
	if b.stopped {
		b.mu.Unlock()
		return false
	}
	done, full := make(chan struct{}), len(b.pending) >= maxBackground
	b.pending[done] = true
	b.mu.Unlock()
	go func() {
		defer close(done)
		finish()
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.pending, done)
	}()
	if full {
		<-done
	}
	return true
}

func (b *backgroundCalls) stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stopped = true
}

func (b *backgroundCalls) report(ctx context.Context, err *UnsettledError) {
	if b.onUnsettled != nil {
		b.onUnsettled(err)
		return
	}
	slog.ErrorContext(ctx, err.Error())
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.failures) < maxBackground {
		b.failures = append(b.failures, err)
	}
}
