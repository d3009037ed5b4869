package farthing

import (
	"math"
	"time"
)

// fitsTimestamp reports whether [timestampOf] keeps t. The epoch itself would read as "not set".
func fitsTimestamp(t time.Time) bool {
	return t.IsZero() || t.After(time.Unix(0, 0)) && !t.After(time.Unix(0, math.MaxInt64))
}

// timestampOf returns 0 for the zero time.
func timestampOf(t time.Time) uint64 {
	if t.IsZero() {
		return 0
	}
	return uint64(t.UnixNano())
}

// timeOf returns the zero time for 0.
func timeOf(timestamp uint64) time.Time {
	if timestamp == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(timestamp)).UTC()
}
