package farthing

import (
	"regexp"
	"testing"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/grpc/codes"
)

func TestADatedKeyHasItsSecond(t *testing.T) {
	for ms, digits := range map[int64]string{0: "0000000000", 1_799_233_933_999: "1799233933", 1000<<32 - 1: "4294967295"} {
		key, err := DatedKeyAt("order-7", time.UnixMilli(ms))
		is(t, err, nil)
		equal(t, key, "dated~"+digits+"~order-7")
	}
	for _, bad := range []time.Time{{}, time.UnixMilli(-1), time.Unix(1<<32, 0)} {
		_, err := DatedKeyAt("order-7", bad)
		is(t, err, ErrInvalid)
	}
	key := DatedKey()
	equal(t, key != DatedKey() && regexp.MustCompile(`^dated~[1-4]\d{9}~.{36}$`).MatchString(key), true)
}

func TestAnExpiredKeyIsRefusedEvenAfterAnUnknownOutcome(t *testing.T) {
	s, c := start(t, Options{})
	wait := meter(t.Context(), t, c, testMeter, nil)
	s.next(streamMethod).reply <- &wire.Refusal{Reason: "OUTCOME_UNKNOWN", Code: int32(codes.Unavailable)}
	expired := &wire.TransactionResult{Status: "refused", Refusal: &wire.Refusal{Reason: reasonKeyExpired}}
	s.next(streamMethod).reply <- &wire.TransactionsReply{Results: []*wire.TransactionResult{expired}}
	is(t, wait(), ErrRefused)
}
