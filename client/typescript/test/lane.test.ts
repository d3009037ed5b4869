/** Transactions on their stream. */

import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import { Metadata } from "@grpc/grpc-js";
import type { TransactionsRequest } from "../src/wire/farthing/v1/billing.js";
import { API_KEY, start, statusError } from "./node.js";

const transaction = (key: string) => ({ key, legs: [{ debitAccount: "a", creditAccount: "b", amount: "1" }] });
const OK = { results: [{ status: "ok" }] };
const DENIED = { refusal: { reason: "PERMISSION_DENIED" } };

test("replies out of order reach their own callers", async (t) => {
  const { client, serveStream } = await start(t);
  const node = new EventEmitter();
  serveStream((stream) => {
    const requests: TransactionsRequest[] = [];
    stream.on("data", (request: TransactionsRequest) => {
      node.emit("request");
      if (requests.unshift(request) < 2) return;
      for (const { requestNumber, transactions } of requests) {
        stream.write({ requestNumber, results: transactions.map(({ key }) => ({ status: "ok", transferIds: [key] })) });
      }
    });
  });
  const first = client.transact(transaction("first"));
  await once(node, "request");
  const results = await Promise.all([first, client.transact(transaction("second"))]);
  assert.deepEqual(
    results.map(({ transferIds }) => transferIds),
    [["first"], ["second"]],
  );
});

test("a refusal leaves the stream open, and splits a shared request", async (t) => {
  const { client, serveTransactions, headers } = await start(t, undefined, { apiKey: API_KEY });
  const requests = serveTransactions(DENIED, OK, DENIED);
  await Promise.all([
    client.transact(transaction("a")),
    assert.rejects(client.transact(transaction("b")), { kind: "refused", reason: "PERMISSION_DENIED" }),
  ]);
  assert.deepEqual(
    requests.map(({ transactions }) => transactions.length),
    [2, 1, 1],
  );
  assert.ok(requests.every(({ deadlineMs }) => deadlineMs > 0));
  // One probe and one stream.
  assert.deepEqual(
    headers.map((sent) => sent["farthing-api-key"]),
    [API_KEY, API_KEY],
  );
});

test("a stream that ends leaves its request in doubt, whatever its status", async (t) => {
  const { client, serveTransactions, headers } = await start(t);
  const requests = serveTransactions({ ...OK, historyPosition: "7" }, statusError("SHUTTING_DOWN"), DENIED);
  await client.transact(transaction("a"));
  await assert.rejects(client.transact(transaction("b")), { kind: "unknown_outcome", references: ["b"] });
  assert.deepEqual(requests[2]?.transactions, requests[1]?.transactions);
  assert.equal(headers.at(-1)?.["farthing-last-seen"], "7");
});

test("a stream that ends while idle leaves no doubt", async (t) => {
  const { client, serveStream } = await start(t);
  const replies = [OK, DENIED];
  serveStream((stream) => {
    stream.sendMetadata(new Metadata());
    stream.once("data", ({ requestNumber }: TransactionsRequest) => {
      stream.write({ requestNumber, ...replies.shift() });
      stream.end();
    });
  });
  await client.transact(transaction("a"));
  // A round trip lets the end of the stream arrive.
  await assert.rejects(client.identify());
  await assert.rejects(client.transact(transaction("b")), { kind: "refused" });
});

test("a node without the stream refuses it, and leaves no doubt", async (t) => {
  const { client, serveStream } = await start(t);
  serveStream((stream) => stream.emit("error", statusError("UNSUPPORTED")));
  await assert.rejects(client.transact(transaction("a")), { kind: "refused", reason: "UNSUPPORTED" });
});

test("closing leaves a transaction in flight unknown", async (t) => {
  const { client, serveStream } = await start(t);
  serveStream((stream) => stream.on("data", () => client.close()));
  await assert.rejects(client.transact(transaction("a")), { kind: "unknown_outcome" });
});
