import assert from "node:assert/strict";
import { test } from "node:test";
import { transactions } from "../src/billing/requests.js";
import type { TransactionInput } from "../src/index.js";
import { changes } from "../src/wallets/methods.js";
import { ListStatementRequest, StatementPage } from "../src/wire/farthing/v1/lifecycle.js";
import { start } from "./node.js";

function schedule(fields: object) {
  const [change] = changes([{ limit: { amount: "1", ...fields } }], "changes");
  return [change?.limit?.anchor, change?.limit?.utcOffsetMinutes];
}

test("a zoned anchor keeps its nanoseconds, and supplies an offset other than zero", () => {
  assert.deepEqual(schedule({ zonedAnchor: "2026-03-01T00:00:00.00000001+09:00" }), [1772290800000000010n, 540]);
  assert.deepEqual(schedule({ zonedAnchor: "2026-02-28T11:30:00-03:30" }), [1772290800000000000n, -210]);
  assert.deepEqual(schedule({ zonedAnchor: "2026-02-28T15:00:00Z" }), [1772290800000000000n, undefined]);
  assert.deepEqual(schedule({ zonedAnchor: undefined, anchor: 7n }), [7n, undefined]);
});

test("an ambiguous or impossible anchor is refused", () => {
  const refused = { kind: "invalid", message: /zonedAnchor/ };
  for (const zonedAnchor of [
    "",
    "2026-03-01T00:00:00",
    "2026-02-30T00:00:00Z",
    "2026-13-01T00:00:00Z",
    "2026-03-01T00:00:00+09:60",
    "1970-01-01T09:00:00+09:00",
    "2600-01-01T00:00:00Z",
    new Date(),
  ]) {
    assert.throws(() => schedule({ zonedAnchor }), refused);
  }
  assert.throws(() => schedule({ zonedAnchor: "2026-03-01T00:00:00Z", anchor: 7n }), refused);
});

test("an original's index is never truncated", () => {
  for (const originalIndex of [-1, 0.5, 2 ** 32]) {
    const transaction: TransactionInput = { key: "k", legs: [{ kind: "void", originalKey: "hold", originalIndex }] };
    assert.throws(() => transactions([transaction], "transactions"), { message: /originalIndex must be an integer/ });
  }
});

test("a statement can include reservations", async (t) => {
  const { client, serve } = await start(t);
  const requests = serve("v1.Lifecycle/ListStatement", StatementPage, {});
  await client.listStatement({ account: "a", includeReservations: true }).page();
  assert.deepEqual(
    requests.map((bytes) => ListStatementRequest.decode(bytes).includeReservations),
    [true],
  );
});

test("a limit without an amount is kept only with a counter or thresholds", () => {
  const sent = (limit: object) => changes([{ limit }], "changes")[0]?.limit;
  assert.equal(sent({ spent: "0" })?.spent, "0");
  assert.deepEqual(sent({ thresholds: [] })?.thresholds, { percents: [] });
  for (const limit of [{ spent: undefined }, { amount: "unlimited", spent: "0" }]) {
    assert.throws(() => sent(limit), { kind: "invalid" });
  }
});

test("a time of use never becomes zero, which means now", () => {
  const sent = (usedAt: unknown) => transactions([{ key: "k", legs: [], usedAt }], "transactions")[0]?.usedAt;
  assert.equal(sent(new Date(5)), 5_000_000n);
  for (const usedAt of [new Date(0), new Date(Number.NaN), 5]) assert.throws(() => sent(usedAt), { kind: "invalid" });
});
