import { Metadata } from "@grpc/grpc-js";
import { counted } from "../checks.js";
import { recordIds } from "../ledger/methods.js";
import type { CallOptions } from "../options.js";
import type { Method } from "../transport/batcher.js";
import type { Connection } from "../transport/connection.js";
import { asFailure, Failure } from "../transport/failure.js";
import type { Route } from "../transport/router.js";
import { timeouts } from "../transport/timeouts.js";
import type { Transport } from "../transport/transport.js";
import { type Answer, AuthoriseReply, AuthoriseRequest } from "../wire/farthing/edge/v1/edge.js";
import { knownDecision } from "./methods.js";

const AUTHORISE = "/farthing.edge.v1.Edge/Authorise";
/** Makes the edge repeat a refusal if an earlier request arrives late. */
const IN_DOUBT = { "farthing-in-doubt": "1" };

export interface Decision {
  answer: Answer;
  sequence: bigint;
  verdict: Uint8Array;
  /** The response to an earlier attempt was lost. */
  doubt: boolean;
}

/** The connection to one edge, shared by all tokens. */
export class EdgeRoute implements Route {
  readonly endpoints: [string];
  #connection: Connection | undefined;
  #connecting: Promise<void> | undefined;
  readonly #method: Method<AuthoriseReply, Decision> = {
    send: async (connection, bytes, _, timeoutMs, headers, doubt) =>
      AuthoriseReply.decode(
        await connection.unary(AUTHORISE, bytes, timeoutMs, doubt ? { ...headers, ...IN_DOUBT } : headers),
      ),
    read: ({ decisions }, _, { doubt }) => ({ ...knownDecision(counted(decisions, 1)[0]), doubt }),
    references: (bytes) => recordIds(AuthoriseRequest.decode(bytes).transfers),
    failFast: true,
    inFlightMax: 64,
  };

  constructor(
    address: string,
    private readonly transport: Transport,
  ) {
    this.endpoints = [address];
  }

  authorise(request: AuthoriseRequest, doubt: boolean, options: CallOptions): Promise<Decision> {
    const part = { bytes: AuthoriseRequest.encode(request).finish(), count: 1, weight: 1, alone: true, doubt };
    return this.transport.call(this.#method, part, options, this);
  }

  current(): Connection | undefined {
    return this.#connection?.isReady ? this.#connection : undefined;
  }

  connect(): Promise<void> {
    this.#connecting ??= this.#open().finally(() => {
      this.#connecting = undefined;
    });
    return this.#connecting;
  }

  async #open(): Promise<void> {
    this.#connection?.retire();
    try {
      this.#connection = await this.transport.dialer.open(this.endpoints[0], "edge", new Metadata(), probe);
    } catch (error) {
      const { doubt, message } = asFailure(error);
      throw doubt ? new Failure("not_reachable", message).with({ retry: true }) : error;
    }
  }
}

async function probe(connection: Connection): Promise<Connection> {
  await connection.status(2 * timeouts.probeMs).catch((error) => {
    // Even a refusal shows that the edge is reachable.
    if (!asFailure(error).reason) throw error;
  });
  return connection;
}
