const TRACEPARENT = /^00-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}$/;

/** Chooses the trace of a shared request, preferring a sampled one. A caller's bad header must not fail a payment. */
export function traceOf(calls: readonly { traceparent: string | undefined }[]): string | undefined {
  let unsampled: string | undefined;
  for (const { traceparent } of calls) {
    if (typeof traceparent !== "string" || !TRACEPARENT.test(traceparent)) continue;
    if (Number.parseInt(traceparent.slice(-2), 16) & 1) return traceparent;
    unsampled ??= traceparent;
  }
  return unsampled;
}
