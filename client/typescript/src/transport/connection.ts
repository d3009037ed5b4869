import * as grpc from "@grpc/grpc-js";
import { TransactionsReply, TransactionsRequest } from "../wire/farthing/v1/billing.js";
import { type Section, SubmitReply, SubmitRequest } from "../wire/farthing/v1/packed.js";
import { type Failure, fromStatus, lost } from "./failure.js";
import { Lane, type NumberedReply } from "./lane.js";
import { timeouts } from "./timeouts.js";

const LAST_SEEN = "farthing-last-seen";

export type Headers = Record<string, string>;

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function isAddress(address: string): boolean {
  const port = Number(/^(?:[\w.-]+|\[[\da-f:.]+\]):(\d+)$/i.exec(address)?.[1]);
  return port > 0 && port < 65_536;
}

/** One HTTP/2 connection. Its methods make a single attempt and reject with a `Failure`. */
export class Connection {
  readonly #calls = new Set<grpc.ClientUnaryCall>();
  readonly #submits: Lane<SubmitReply>;
  readonly #transactions: Lane<TransactionsReply>;
  #retired = false;
  #verifying = false;

  constructor(
    readonly address: string,
    private readonly statusPath: string,
    private readonly client: grpc.Client,
    private readonly metadata: grpc.Metadata,
    private readonly onClose: () => void,
  ) {
    this.#submits = this.#lane("/farthing.v1.Packed/SubmitStream", SubmitReply.decode);
    this.#transactions = this.#lane("/farthing.v1.Billing/CreateTransactionsStream", TransactionsReply.decode);
  }

  get isReady(): boolean {
    return !this.#retired && this.client.getChannel().getConnectivityState(false) === grpc.connectivityState.READY;
  }

  status(timeoutMs: number): Promise<Buffer> {
    return this.unary(this.statusPath, new Uint8Array(), timeoutMs);
  }

  /** Retires the connection if it has gone silent. */
  async verify(): Promise<void> {
    if (this.#verifying || this.#retired) return;
    this.#verifying = true;
    await this.status(2 * timeouts.probeMs).catch((failure: Failure) => failure.reason || this.retire());
    this.#verifying = false;
  }

  unary(path: string, request: Uint8Array, timeoutMs: number, headers?: Headers): Promise<Buffer> {
    const metadata = headers ? this.metadata.clone() : this.metadata;
    for (const [name, value] of Object.entries(headers ?? {})) metadata.set(name, value);
    return new Promise((resolve, reject) => {
      const options = { deadline: Date.now() + timeoutMs };
      const call = this.client.makeUnaryRequest(
        path,
        asBuffer,
        asBuffer,
        request,
        metadata,
        options,
        (error, reply) => {
          this.#calls.delete(call);
          this.#closeIfDrained();
          if (error) reject(fromStatus(this.address, error));
          else resolve(reply as Buffer);
        },
      );
      call.on("metadata", (received: grpc.Metadata) => this.#advance(received.get("farthing-history")[0]));
      this.#calls.add(call);
    });
  }

  submit(section: Section, deadlineMs: number): Promise<SubmitReply> {
    return this.#submits.exchange((requestNumber) =>
      SubmitRequest.encode({ requestNumber, sections: [section], deadlineMs }).finish(),
    );
  }

  /** Sends an encoded `CreateTransactionsRequest`. Appending the stream's fields makes it a `TransactionsRequest`. */
  transact(request: Uint8Array, deadlineMs: number, traceparent = ""): Promise<TransactionsReply> {
    return this.#transactions.exchange((requestNumber) => {
      const fields = { transactions: [], includeTransfers: false, callers: [], requestNumber, deadlineMs, traceparent };
      return Buffer.concat([request, TransactionsRequest.encode(fields).finish()]);
    });
  }

  /** Closes the connection once the requests in flight have ended. */
  retire(): void {
    this.#retired = true;
    this.#closeIfDrained();
  }

  close(): void {
    for (const call of this.#calls) call.cancel();
    for (const lane of [this.#submits, this.#transactions]) lane.end(lost("the connection was closed"));
    this.client.close();
    this.onClose();
  }

  /** Keeps the latest history position in the metadata that all of a client's connections send. Later ones sort higher. */
  #advance(position: grpc.MetadataValue | undefined): void {
    if (typeof position === "string" && position > (this.metadata.get(LAST_SEEN)[0] ?? "")) {
      this.metadata.set(LAST_SEEN, position);
    }
  }

  #closeIfDrained(): void {
    if (this.#retired && this.#calls.size + this.#submits.inFlight + this.#transactions.inFlight === 0) this.close();
  }

  #lane<Reply extends NumberedReply>(path: string, decode: (bytes: Uint8Array) => Reply): Lane<Reply> {
    return new Lane({
      address: this.address,
      open: () => this.client.makeBidiStreamRequest(path, asBuffer, decode, this.metadata),
      onPosition: (position) => this.#advance(position),
      onFinish: () => this.#closeIfDrained(),
    });
  }
}
