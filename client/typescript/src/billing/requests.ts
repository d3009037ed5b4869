/** Checks billing arguments and converts them to protobuf messages. */

import { decimal } from "../amounts.js";
import { bigInteger, choice, flag, instant, integer, ledger, listOf, message, object, text } from "../checks.js";
import { invalid } from "../errors.js";
import { reference, uuid } from "../ids.js";
import { ACCOUNT_FLAGS } from "../ledger/packed.js";
import { ITEMS_MAX } from "../transport/batcher.js";
import * as wire from "../wire/farthing/v1/billing.js";
import { PollDecodedEventsRequest } from "../wire/farthing/v1/decoded.js";

export const BATCH_MAX = 1000;
const QUANTITIES_MAX = 8;

export function metadata(value: unknown, field: string): Map<string, string> {
  const pairs = Object.entries(object(value, field));
  return new Map(pairs.map(([key, item]) => [text(key, "a metadata key"), text(item, "a metadata value")]));
}

/** These limits are the node's too, but a metered call must find a mistake while its work can still react. */
function quantities(value: unknown, field: string): Map<string, bigint> {
  const pairs = Object.entries(object(value, field));
  if (pairs.length > QUANTITIES_MAX)
    throw invalid(`${field} has ${pairs.length} names; the limit is ${QUANTITIES_MAX}`);
  return new Map(
    pairs.map(([name, count]) => {
      if (/^\w{1,32}$/.test(name)) return [name, BigInt(integer(count, `${field}.${name}`, Number.MAX_SAFE_INTEGER))];
      throw invalid(
        `the quantity name ${JSON.stringify(name)} must have 1 to 32 ASCII letters, digits and underscores`,
      );
    }),
  );
}

function percent(value: unknown, field: string): string {
  if (typeof value === "string" && /^\d{1,3}(\.\d{1,100})?$/.test(value)) return value;
  throw invalid(`${field} must be a decimal string from 0 to 100, such as "70"`);
}

const shareFields = message(wire.Share, { account: reference, percent, amount: decimal });

function share(value: unknown, field: string): wire.Share {
  const built = shareFields(value, field);
  // Of both, protobuf would silently keep the last.
  if ((built.percent === undefined) === (built.amount === undefined)) {
    throw invalid("a share needs exactly one of percent and amount");
  }
  return built;
}

const legKind = choice(["transfer", "hold", "capture", "void", "refund", "settle"]);

const legFields = message(wire.Leg, {
  // On the wire, a settlement is a capture with a flag.
  kind: (value, field) => (value === "settle" ? wire.LegKind.CAPTURE : legKind(value, field)),
  debitAccount: reference,
  creditAccount: reference,
  amount: (value, field) => (value === "all" ? value : decimal(value, field)),
  originalId: uuid,
  originalIndex: integer,
  ledger,
  suspenseAccount: reference,
  fallbackAccounts: listOf(reference, ITEMS_MAX),
  shares: listOf(share, ITEMS_MAX),
  riskDecline: (status, field) => ({ status: text(status, field), amount: "" }),
  onShortfall: choice(["decline", "collect", "debt"]),
  userData128: uuid,
});

function leg(value: unknown, field: string): wire.Leg {
  if (typeof value === "object" && value !== null && "payeeControls" in value) {
    const { payeeControls = false, ...rest } = value;
    const hold = leg(rest, field);
    return flag(payeeControls, "payeeControls")
      ? { ...hold, creditAccount: "", controllingPayee: hold.creditAccount }
      : hold;
  }
  const built = legFields(value, field);
  if (object(value, field).kind === "settle") {
    built.settle = true;
    built.amount = decimal(built.amount, "a settlement's amount");
  }
  if (built.kind === wire.LegKind.CAPTURE || built.kind === wire.LegKind.REFUND) {
    // The server takes a missing amount for everything, which an undefined variable must not trigger.
    if (built.amount === undefined) throw invalid('a capture or refund needs an amount, or "all"');
    if (built.amount === "all") built.amount = undefined;
  }
  if (built.riskDecline) {
    built.riskDecline.amount = decimal(built.amount, "amount");
    built.amount = undefined;
  }
  return built;
}

export const transaction = message(wire.Transaction, {
  legs: listOf(leg, ITEMS_MAX),
  metadata,
  quantities,
  usedAt: instant,
  spenders: listOf(text, BATCH_MAX),
  nonce() {
    throw invalid('unknown field "nonce" in a transaction');
  },
});

export const transactions = listOf(transaction, ITEMS_MAX);

export const accounts = listOf(
  message(wire.NewAccount, {
    id: uuid,
    ledger,
    flags: listOf(choice(ACCOUNT_FLAGS, 1), 16),
    metadata,
    overdraftLimit: decimal,
    userData128: uuid,
  }),
  BATCH_MAX,
);

export const updates = listOf(
  message(wire.AccountUpdate, {
    account: reference,
    name: text,
    description: text,
    metadata,
    removeMetadata: listOf(text, BATCH_MAX),
    overdraftLimit: decimal,
    expectedVersion: bigInteger,
  }),
  BATCH_MAX,
);

export const references = listOf(reference, BATCH_MAX);
export const accountQuery = message(wire.ListAccountsRequest, { metadata });
export const transferQuery = message(wire.ListTransfersRequest, { metadata, refundOf: uuid });
export const grouping = choice(["ledger", "code", "name", "account"]);
export const totalsQuery = message(wire.ListTotalsRequest, { ledger, groupBy: grouping });
export const eventQuery = message(wire.PollEventsRequest, { account: reference, ledger });
export const decodedEventQuery = message(PollDecodedEventsRequest, {
  account: reference,
  ledger,
  kinds: listOf(text, 64),
  namePrefixes: listOf(text, 64),
});
