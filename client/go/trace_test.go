package farthing

import (
	"strings"
	"testing"
)

const sampledTrace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

func TestASharedRequestPrefersASampledTrace(t *testing.T) {
	s, c := start(t, Options{})
	release := occupy(t, s, c)
	unsampled := strings.TrimSuffix(sampledTrace, "1") + "0"
	for _, header := range []string{unsampled, sampledTrace, unsampled, ""} {
		queue(WithTraceParent(t.Context(), header), t, c, 1)
	}
	release()
	e := s.next("Submit")
	equal(t, e.headers.Get("traceparent"), []string{sampledTrace})
	e.reply <- submitReply(make([]packedResult, 4)...)
	transfer(t.Context(), t, c, Transfer{})
	equal(t, s.next("Submit").headers.Get("traceparent"), nil)
}

func TestMalformedTracesAreDropped(t *testing.T) {
	noSpan := strings.Replace(sampledTrace, "00f067aa0ba902b7", "0000000000000000", 1)
	for _, header := range []string{"00", sampledTrace + "\n", strings.ToUpper(sampledTrace), noSpan} {
		equal(t, traceOf(WithTraceParent(t.Context(), header)), "")
	}
}
