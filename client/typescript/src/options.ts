import type { FarthingError } from "./errors.js";
import type { Id } from "./ids.js";
import type { UnsettledError } from "./meter.js";

/** The contents of an identity's three files. */
export interface PemIdentity {
  ca: string | Uint8Array;
  certificate: string | Uint8Array;
  key: string | Uint8Array;
}

export interface ClientOptions {
  /** Nodes or load balancers, as `host:port`. A string may list several, separated by commas. */
  endpoints: string | readonly string[];
  /** A directory from `farthing cert client`, read for each new connection. Its principal must not change. */
  identity?: string | undefined;
  /** An identity from memory, in place of `identity`. With neither, the client uses plaintext. */
  pem?: PemIdentity | undefined;
  /** Calls count as those of this key's principal. TLS still needs an identity, and edges accept no keys. */
  apiKey?: string | undefined;
  /** An edge, as `host:port`, that metered calls go to first. It cannot be used with `apiKey`. */
  meteringEdge?: string | undefined;
  /** Refuse any other cluster. The default is the first cluster that responds. */
  clusterId?: Id;
  /** The default deadline of a call: 10,000. */
  deadlineMs?: number;
  /** The total size of unfinished calls, beyond which a call fails with `overloaded`. The default is 64 MiB. */
  queueBytes?: number;
  /** Receives each failed settlement that `meter` cannot throw. By default it is logged, and `flush` throws it. */
  onUnsettled?: ((error: UnsettledError) => unknown) | undefined;
}

export interface CallOptions {
  /** Time for the whole call, including queueing and retries. */
  deadlineMs?: number;
  /** Ends the call with `cancelled`, or with `unknown_outcome` if it is a write that may have been applied. */
  signal?: AbortSignal;
  /** A W3C trace context. A malformed one is dropped. Calls that create or look up by numeric id do not send it. */
  traceparent?: string | undefined;
}

export interface ReadOptions extends CallOptions {
  /** The default is linearizable. `minLogIndex` takes the `logIndex` of a write that the read must see. */
  consistency?: "linearizable" | "stale" | { minLogIndex: bigint };
}

/** The deadline applies to each page. */
export interface PageOptions extends ReadOptions {
  /** At most 1,000. The default is 100. */
  pageSize?: number;
  /** Newest first. Holds and totals have a fixed order. */
  reversed?: boolean;
}

/** The deadline applies to each poll. */
export interface EventOptions extends CallOptions {
  /** Called when the cluster was unavailable for a whole poll. The iterator continues unless this throws. */
  onRetry?: (error: FarthingError) => void;
}
