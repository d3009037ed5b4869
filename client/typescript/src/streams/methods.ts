/** The requests and remote calls of payment streams. */

import { decimal } from "../amounts.js";
import { write } from "../billing/methods.js";
import { BATCH_MAX } from "../billing/requests.js";
import { choice, counted, ledger, listOf, message } from "../checks.js";
import { reference, uuid } from "../ids.js";
import { serialisable } from "../json.js";
import { sendUnary, unary } from "../transport/transport.js";
import { GetRequest } from "../wire/farthing/v1/billing.js";
import { ListStreamsRequest } from "../wire/farthing/v1/lifecycle.js";
import * as wire from "../wire/farthing/v1/streams.js";
import type { StreamResult, StreamView } from "./types.js";

export const changes = listOf(
  message(wire.StreamChange, {
    action: choice(["open", "top_up", "set_rate", "pause", "resume", "settle", "close"], 1),
    streamId: uuid,
    payer: reference,
    payee: reference,
    amount: decimal,
    rate: decimal,
  }),
  BATCH_MAX,
);

export const query = message(ListStreamsRequest, { account: reference, ledger });

function view(stream: wire.StreamView): StreamView {
  return serialisable({ ...stream, state: stream.state as StreamView["state"] });
}

function streamResult({ exceededLimit, ...result }: wire.StreamResult, logIndex: bigint): StreamResult {
  const status = result.status as StreamResult["status"];
  const stream = result.stream?.id ? view(result.stream) : undefined;
  const limit = exceededLimit && { exceededLimit: serialisable(exceededLimit) };
  return serialisable({ ...result, ...limit, ok: status === "ok", status, stream, failedLeg: undefined, logIndex });
}

export const change = write(
  wire.ChangeStreamsRequest,
  sendUnary("Streams/ChangeStreams", wire.StreamResults),
  streamResult,
  (request) => request.changes.map(({ key }) => key),
);

export const get = unary("Streams/GetStreams", GetRequest, wire.StreamPage, (page, count) =>
  counted(page.streams, count).map((stream) => (stream.id ? view(stream) : undefined)),
);

export const list = unary("Lifecycle/ListStreams", ListStreamsRequest, wire.StreamPage, (page) => ({
  items: page.streams.map(view),
  nextToken: page.nextPageToken,
}));
