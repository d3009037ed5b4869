import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { add } from "../src/amounts.js";
import * as requests from "../src/billing/requests.js";
import { secondId } from "../src/edge/pay.js";
import { ALL, Client, datedKey, formatId, formatUnits, newId, parseId, parseUnits } from "../src/index.js";
import { ACCOUNT_FLAGS, packTransfers, TRANSFER_FLAGS, unpackTransfer, viewOf } from "../src/ledger/packed.js";
import { AccountFlag } from "../src/wire/farthing/v1/accounts.js";
import { TransferFlag } from "../src/wire/farthing/v1/transfers.js";

const INVALID = { kind: "invalid" };
const vectors = JSON.parse(readFileSync("../vectors.json", "utf8"));

test("a dated key has its second", () => {
  assert.equal(datedKey("order-7", new Date(0)), "dated~0000000000~order-7");
  assert.equal(datedKey("order-7", new Date(1_799_233_933_999)), "dated~1799233933~order-7");
  for (const bad of [undefined, new Date(-1), new Date(2 ** 32 * 1000), new Date(Number.NaN)]) {
    assert.throws(() => datedKey("order-7", bad), INVALID);
  }
  assert.match(datedKey(), /^dated~[1-4]\d{9}~.{36}$/);
  assert.notEqual(datedKey(), datedKey());
});

test("ids and amounts follow the shared vectors", () => {
  for (const { text, value } of vectors.ids) {
    if (value === null) assert.throws(() => parseId(text), INVALID);
    else assert.equal(parseId(formatId(text)).toString(16), value);
  }
  for (const { text, scale, units, shortest = text } of vectors.amounts) {
    if (units === null) assert.throws(() => parseUnits(text, scale), INVALID);
    else assert.deepEqual([parseUnits(text, scale), formatUnits(BigInt(units), scale)], [BigInt(units), shortest]);
  }
  assert.equal(secondId(1n), 0x71b157e14f87bdf00e45975872c0fc48n);
});

test("totals add exactly", () => {
  assert.equal(add("-0.3", "0.1"), "-0.2");
  assert.equal(add(`${ALL}`, "1"), `${ALL + 1n}`);
});

test("new ids increase when the clock goes back", (t) => {
  const before = newId();
  t.mock.method(Date, "now", () => 1);
  assert.ok(newId() > before);
  assert.match(formatId(newId()), /^.{14}7.{4}[89ab]/);
});

test("flags have their protobuf numbers", () => {
  for (const [index, name] of ACCOUNT_FLAGS.entries()) assert.equal(AccountFlag[index + 1], name.toUpperCase());
  for (const [index, name] of TRANSFER_FLAGS.entries()) assert.equal(TransferFlag[index + 1], name.toUpperCase());
});

test("every field of a transfer survives packing", () => {
  const transfer = {
    id: ALL - 1n,
    debitAccountId: 1n << 64n,
    creditAccountId: 3n,
    units: ALL,
    pendingId: 5n,
    userData128: 6n << 100n,
    userData64: 1n << 63n,
    userData32: 2 ** 32 - 1,
    timeoutS: 9,
    ledger: 10,
    code: 65_535,
    flags: ["pending", "imported"],
    timestamp: 12n,
  } as const;
  assert.deepEqual(unpackTransfer(viewOf(packTransfers([transfer]).bytes), 0), transfer);
});

test("a transfer is refused instead of being truncated or defaulted", () => {
  const units = [1, 0.1, "1", -1n, ALL + 1n, null, undefined].map((units) => ({ units }));
  for (const change of [
    ...units,
    { code: 65_536 },
    { ledger: 1.5 },
    { userData64: 1n << 64n },
    { timeout: 5 },
    { flags: 2 },
    { flags: ["pendng"] },
  ]) {
    assert.throws(
      () => packTransfers([{ id: 1n, units: 1n, flags: ["post_pending_transfer"], ...change } as never]),
      INVALID,
    );
  }
});

test("billing refuses numbers, minor units, missing amounts and misspelt fields", () => {
  const refund = (amount: unknown, key = "k") =>
    requests
      .transactions([{ key, legs: [{ kind: "refund", originalId: 1n, amount }] }], "items")[0]
      ?.legs.map((leg) => leg.amount);
  assert.deepEqual([refund("1.50"), refund("all")], [["1.50"], [undefined]]);
  for (const amount of [1.5, 150n, "", "1e3", null, undefined]) assert.throws(() => refund(amount), INVALID);
  assert.throws(() => refund("1", "\ud800"), INVALID);
  for (const account of [{ overdraft_limit: "0" }, { metadata: { order: 1 } }, { metadata: new Map() }]) {
    assert.throws(() => requests.accounts([account], "items"), INVALID);
  }
});

test("endpoints are checked before connecting", () => {
  for (const endpoints of ["", [], "localhost", "localhost:65536"])
    assert.throws(() => new Client({ endpoints }), INVALID);
});

test("a risk decline replaces the amount, and a controlling payee the credit account", () => {
  const hold = { kind: "hold", creditAccount: "b", amount: "1", payeeControls: true, riskDecline: "risk_denied" };
  const leg = requests.transactions([{ legs: [hold] }], "items")[0]?.legs[0];
  assert.deepEqual(
    [leg?.amount, leg?.riskDecline, leg?.creditAccount, leg?.controllingPayee],
    [undefined, { status: "risk_denied", amount: "1" }, "", "b"],
  );
});
