/** Accounts and transfers as the 128-byte records of docs/internals/disk.md. */

import { bigInteger, choice, integer, knownFields, list, U64_MAX, U128_MAX } from "../checks.js";
import { invalid, messageOf } from "../errors.js";
import { toId } from "../ids.js";
import { serialisable } from "../json.js";
import { ITEMS_MAX, type Part } from "../transport/batcher.js";
import type { Account, AccountInput, Transfer, TransferInput } from "./types.js";

export const RECORD_BYTES = 128;
export const FLAGS_AT = 118;
export const TIMESTAMP_AT = 120;
export const LINKED = 1;

// A flag's index is its bit, and one less than its protobuf number.
export const ACCOUNT_FLAGS = [
  "linked",
  "debits_must_not_exceed_credits",
  "credits_must_not_exceed_debits",
  "history",
  "imported",
  "closed",
] as const;
export const TRANSFER_FLAGS = [
  "linked",
  "pending",
  "post_pending_transfer",
  "void_pending_transfer",
  "balancing_debit",
  "balancing_credit",
  "closing_debit",
  "closing_credit",
  "imported",
] as const;

const COMMON_FIELDS = ["id", "userData128", "userData64", "userData32", "ledger", "code", "flags", "timestamp"];

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The destination must be zeroed. */
export function setU128(view: DataView, at: number, value: bigint): void {
  view.setBigUint64(at, value, true);
  if (value > U64_MAX) view.setBigUint64(at + 8, value >> 64n, true);
}

export function getU128(view: DataView, at: number): bigint {
  return view.getBigUint64(at, true) | (view.getBigUint64(at + 8, true) << 64n);
}

function packer<T extends AccountInput | TransferInput>(
  name: string,
  flagNames: readonly string[],
  ownFields: string[],
  writeOwn?: (view: DataView, at: number, item: T) => void,
): (items: readonly T[]) => Part {
  const fields = new Set([...COMMON_FIELDS, ...ownFields]);
  const bit = choice(flagNames);
  const imported = 1 << flagNames.indexOf("imported");
  return (items) => {
    const count = list(items, name, ITEMS_MAX).length;
    // Unlike Buffer.alloc, this takes small buffers from a pool.
    const bytes = Buffer.allocUnsafe(count * RECORD_BYTES).fill(0);
    const view = viewOf(bytes);
    let at = 0;
    let flags = 0;
    let anyFlags = 0;
    try {
      for (const item of items) {
        knownFields(item, "the item", fields);
        flags = 0;
        if (item.flags !== undefined)
          for (const flag of list<string>(item.flags, "flags", 16)) flags |= 1 << bit(flag, "a flag");
        anyFlags |= flags;
        setU128(view, at, toId(item.id, "id"));
        if (item.userData128 !== undefined) setU128(view, at + 80, toId(item.userData128, "userData128"));
        if (item.userData64 !== undefined) view.setBigUint64(at + 96, bigInteger(item.userData64, "userData64"), true);
        view.setUint32(at + 104, integer(item.userData32 ?? 0, "userData32"), true);
        view.setUint32(at + 112, integer(item.ledger ?? 0, "ledger"), true);
        view.setUint16(at + 116, integer(item.code ?? 0, "code", 0xffff), true);
        view.setUint16(at + FLAGS_AT, flags, true);
        if (item.timestamp !== undefined)
          view.setBigUint64(at + TIMESTAMP_AT, bigInteger(item.timestamp, "timestamp"), true);
        writeOwn?.(view, at, item);
        at += RECORD_BYTES;
      }
    } catch (error) {
      throw invalid(`${name}[${at / RECORD_BYTES}]: ${messageOf(error)}`);
    }
    // An open chain would take in the next caller's items, and the imported mode applies to a whole request.
    return { bytes, count, weight: count, alone: Boolean(flags & LINKED || anyFlags & imported) };
  };
}

export const packAccounts = packer<AccountInput>("accounts", ACCOUNT_FLAGS, []);

export const packTransfers = packer<TransferInput>(
  "transfers",
  TRANSFER_FLAGS,
  ["debitAccountId", "creditAccountId", "units", "pendingId", "timeoutS"],
  (view, at, item) => {
    setU128(view, at + 16, toId(item.debitAccountId ?? 0n, "debitAccountId"));
    setU128(view, at + 32, toId(item.creditAccountId ?? 0n, "creditAccountId"));
    if (item.units !== undefined || !item.flags?.includes("void_pending_transfer")) {
      setU128(view, at + 48, bigInteger(item.units, "units", U128_MAX));
    }
    if (item.pendingId !== undefined) setU128(view, at + 64, toId(item.pendingId, "pendingId"));
    view.setUint32(at + 108, integer(item.timeoutS ?? 0, "timeoutS"), true);
  },
);

function unpackFlags<Flag>(view: DataView, at: number, names: readonly Flag[]): Flag[] {
  const flags = view.getUint16(at + FLAGS_AT, true);
  return flags ? names.filter((_, bit) => flags & (1 << bit)) : [];
}

export function unpackAccount(view: DataView, at: number): Account {
  return serialisable({
    id: getU128(view, at),
    userData128: getU128(view, at + 80),
    userData64: view.getBigUint64(at + 96, true),
    userData32: view.getUint32(at + 104, true),
    ledger: view.getUint32(at + 112, true),
    code: view.getUint16(at + 116, true),
    flags: unpackFlags(view, at, ACCOUNT_FLAGS),
    timestamp: view.getBigUint64(at + TIMESTAMP_AT, true),
    debitsPending: getU128(view, at + 16),
    debitsPosted: getU128(view, at + 32),
    creditsPending: getU128(view, at + 48),
    creditsPosted: getU128(view, at + 64),
  });
}

export function unpackTransfer(view: DataView, at: number): Transfer {
  return serialisable({
    id: getU128(view, at),
    userData128: getU128(view, at + 80),
    userData64: view.getBigUint64(at + 96, true),
    userData32: view.getUint32(at + 104, true),
    ledger: view.getUint32(at + 112, true),
    code: view.getUint16(at + 116, true),
    flags: unpackFlags(view, at, TRANSFER_FLAGS),
    timestamp: view.getBigUint64(at + TIMESTAMP_AT, true),
    debitAccountId: getU128(view, at + 16),
    creditAccountId: getU128(view, at + 32),
    units: getU128(view, at + 48),
    pendingId: getU128(view, at + 64),
    timeoutS: view.getUint32(at + 108, true),
  });
}
