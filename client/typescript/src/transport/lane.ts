import type * as grpc from "@grpc/grpc-js";
import type { Refusal } from "../wire/farthing/v1/common.js";
import { Failure, fromStatus, lost, refused } from "./failure.js";
import { timeouts } from "./timeouts.js";

/** An open stream keeps the process running, so an idle one is closed. */
const IDLE_MS = 1000;

export interface NumberedReply {
  requestNumber: bigint;
  refusal?: Refusal | undefined;
  historyPosition: string;
}

/** What a lane needs from its connection. */
interface Host<Reply> {
  readonly address: string;
  open(): grpc.ClientDuplexStream<Uint8Array, Reply>;
  onPosition(position: string): void;
  onFinish(): void;
}

/** Numbered requests on one stream, which is opened at first use and again after it ends. Replies come in any order. */
export class Lane<Reply extends NumberedReply> {
  readonly #waiting = new Map<bigint, (reply: Reply | Failure) => void>();
  #stream: grpc.ClientDuplexStream<Uint8Array, Reply> | undefined;
  #idle: NodeJS.Timeout | undefined;
  #requestNumber = 0n;

  constructor(private readonly host: Host<Reply>) {}

  get inFlight(): number {
    return this.#waiting.size;
  }

  /** Makes a single attempt, and rejects with a `Failure`. */
  exchange(encode: (requestNumber: bigint) => Uint8Array): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const { address } = this.host;
      const number = ++this.#requestNumber;
      const request = encode(number);
      this.#stream ??= this.#open();
      const finish = (reply: Reply | Failure) => {
        clearTimeout(timer);
        this.#waiting.delete(number);
        this.#idle?.refresh();
        this.host.onFinish();
        if (reply instanceof Failure) reject(reply);
        else if (reply.refusal) reject(refused({ ...reply.refusal, message: `${address}: ${reply.refusal.message}` }));
        else resolve(reply);
      };
      // This outlasts a short deadline, so that a silent stream is noticed even if every caller gives up early.
      const timer = setTimeout(
        () => finish(lost(`${address}: no response in ${timeouts.attemptMs} ms`)),
        timeouts.attemptMs,
      );
      this.#waiting.set(number, finish);
      this.#stream.write(request);
    });
  }

  /** Ends the stream, and fails the requests in flight. */
  end(failure: Failure): void {
    const stream = this.#stream;
    clearTimeout(this.#idle);
    this.#stream = this.#idle = undefined;
    stream?.cancel();
    for (const finish of this.#waiting.values()) finish(failure);
  }

  #open(): grpc.ClientDuplexStream<Uint8Array, Reply> {
    const { address } = this.host;
    const stream = this.host.open();
    let accepted = false;
    const end = (failure: Failure) => {
      // Once the server reads requests, the stream's status says nothing about any one of them.
      if (this.#stream === stream) this.end(accepted ? lost(failure.message) : failure);
    };
    stream.on("metadata", () => {
      accepted = true;
    });
    stream.on("data", (reply: Reply) => {
      this.host.onPosition(reply.historyPosition);
      this.#waiting.get(reply.requestNumber)?.(reply);
    });
    stream.on("error", (error: grpc.ServiceError) =>
      end(error.metadata ? fromStatus(address, error) : lost(error.message)),
    );
    stream.on("end", () => end(lost(`${address}: the stream ended`)));
    this.#idle = setTimeout(() => this.#waiting.size === 0 && end(lost("the stream was idle")), IDLE_MS);
    return stream;
  }
}
