/** A scripted node on loopback, for responses that a real cluster cannot produce on demand. */

import type { TestContext } from "node:test";
import { promisify } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { Client, type ClientOptions, formatId, parseId } from "../src/index.js";
import { recordIds } from "../src/ledger/methods.js";
import { asBuffer } from "../src/transport/connection.js";
import { timeouts } from "../src/transport/timeouts.js";
import type { Codec } from "../src/transport/transport.js";
import { Role, StatusReply } from "../src/wire/farthing/v1/admin.js";
import { TransactionsReply, TransactionsRequest } from "../src/wire/farthing/v1/billing.js";
import { type DeepPartial, SubmitReply, SubmitRequest } from "../src/wire/farthing/v1/packed.js";
import { ErrorInfo, Status } from "../src/wire/status.js";

export const API_KEY = `fk_${"1".repeat(16)}_${"2".repeat(64)}`;
export const PATIENCE_MS = 120_000;
timeouts.attemptMs = timeouts.probeMs = timeouts.lookupMs = PATIENCE_MS;

type Row = { status?: number; comparison?: number; ageMs?: number };
/** Results, the reason of a refusal, a status that ends the stream, or no response. */
type Reply = Row[] | string | Error | undefined;
type TransactionStream = grpc.ServerDuplexStream<TransactionsRequest, DeepPartial<TransactionsReply>>;

export function statusError(reason: string): Error {
  const value = ErrorInfo.encode({ reason, domain: "farthing" }).finish();
  const details = [{ typeUrl: "type.googleapis.com/google.rpc.ErrorInfo", value }];
  const metadata = new grpc.Metadata();
  metadata.set("grpc-status-details-bin", asBuffer(Status.encode({ details }).finish()));
  return Object.assign(new Error(reason), { code: grpc.status.UNAVAILABLE, metadata });
}

function packRow({ status = 0, comparison = 0, ageMs = 0 }: Row): Buffer {
  const bytes = Buffer.alloc(16);
  bytes.writeBigUInt64LE(100n);
  bytes.writeUInt32LE(status, 8);
  bytes.writeUInt32LE(ageMs * 256 + comparison, 12);
  return bytes;
}

export async function start(
  t: TestContext,
  script: (ids: bigint[], attempt: number) => Reply = (ids) => ids.map(() => ({})),
  options: Partial<ClientOptions> = {},
) {
  const server = new grpc.Server();
  const submitted: bigint[][] = [];
  /** The metadata of each unary call and stream of transactions. */
  const headers: Record<string, unknown>[] = [];

  /** Responds to a unary method with each reply in turn, repeating the last. Returns the requests. */
  function serve<T>(
    name: string,
    type: Codec<T> & { create(base: DeepPartial<T>): T },
    ...replies: NoInfer<DeepPartial<T> | Error>[]
  ): Buffer[] {
    const requests: Buffer[] = [];
    const handle: grpc.handleUnaryCall<Buffer, Uint8Array> = ({ request, metadata }, respond) => {
      headers.push(metadata.getMap());
      const reply = replies[Math.min(requests.push(request), replies.length) - 1];
      if (reply instanceof Error) respond(reply);
      else respond(null, type.encode(type.create(reply as DeepPartial<T>)).finish());
    };
    server.register(`/farthing.${name}`, handle, asBuffer, asBuffer, "unary");
    return requests;
  }

  /** Passes each stream of transactions to `handle`, which must accept or refuse it. */
  function serveStream(handle: (stream: TransactionStream) => void): void {
    const encode = (reply: DeepPartial<TransactionsReply>) =>
      asBuffer(TransactionsReply.encode(TransactionsReply.create(reply)).finish());
    const open = (stream: TransactionStream) => {
      headers.push(stream.metadata.getMap());
      handle(stream);
    };
    server.register("/farthing.v1.Billing/CreateTransactionsStream", open, encode, TransactionsRequest.decode, "bidi");
  }

  /** Responds to transactions with each reply in turn, repeating the last. An error ends the stream. Returns the requests. */
  function serveTransactions(...replies: (DeepPartial<TransactionsReply> | Error)[]): TransactionsRequest[] {
    const requests: TransactionsRequest[] = [];
    serveStream((stream) => {
      stream.sendMetadata(new grpc.Metadata());
      stream.on("data", (request: TransactionsRequest) => {
        const reply = replies[Math.min(requests.push(request), replies.length) - 1];
        if (reply instanceof Error) stream.emit("error", reply);
        else stream.write({ ...reply, requestNumber: request.requestNumber });
      });
    });
    return requests;
  }

  const submit: grpc.handleBidiStreamingCall<Buffer, Uint8Array> = (stream) => {
    stream.sendMetadata(new grpc.Metadata());
    stream.on("data", (bytes: Buffer) => {
      const { requestNumber, sections } = SubmitRequest.decode(bytes);
      const ids = sections.flatMap(({ items }) => recordIds(items).map(parseId));
      const reply = script(ids, submitted.push(ids));
      if (reply instanceof Error) stream.emit("error", reply);
      else if (reply) {
        const body =
          typeof reply === "string" ? { refusal: { reason: reply } } : { results: [Buffer.concat(reply.map(packRow))] };
        stream.write(SubmitReply.encode(SubmitReply.create({ requestNumber, ...body })).finish());
      }
    });
  };
  server.register("/farthing.v1.Packed/SubmitStream", submit, asBuffer, asBuffer, "bidi");
  serve("v1.Admin/Status", StatusReply, { clusterId: formatId(1n), role: Role.LEADER, leaderId: 1n });
  const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", grpc.ServerCredentials.createInsecure());
  const address = `127.0.0.1:${port}`;
  const client = new Client({ endpoints: address, deadlineMs: PATIENCE_MS, ...options });
  t.after(() => {
    client.close();
    server.forceShutdown();
  });
  const stop = () => server.forceShutdown();
  return { client, address, submitted, headers, serve, serveStream, serveTransactions, stop };
}
