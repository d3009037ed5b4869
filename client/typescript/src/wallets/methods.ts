/** The requests and remote calls of the Wallets service. */

import { decimal } from "../amounts.js";
import { transactionResult, write } from "../billing/methods.js";
import { BATCH_MAX, metadata } from "../billing/requests.js";
import { bigInteger, instant, integer, listOf, message, object } from "../checks.js";
import { invalid } from "../errors.js";
import { reference, uuid } from "../ids.js";
import { serialisable } from "../json.js";
import { sendUnary, unary } from "../transport/transport.js";
import { TransactionResults } from "../wire/farthing/v1/billing.js";
import * as wire from "../wire/farthing/v1/wallets.js";
import { zonedTime } from "./anchor.js";
import type { Grant } from "./types.js";

const limitFields = message(wire.SpendingLimitChange, {
  amount: (value, field) => (value === "unlimited" ? value : decimal(value, field)),
  spent: decimal,
  thresholds: (value, field) => ({ percents: listOf(integer, BATCH_MAX)(value, field) }),
  utcOffsetMinutes(value, field) {
    if (typeof value === "number" && value === (value | 0)) return value;
    throw invalid(`${field} must be a 32-bit integer`);
  },
});

function zonedLimit(value: unknown, field: string): wire.SpendingLimitChange {
  const { zonedAnchor, ...fields } = object(value, field);
  const built = limitFields(fields, field);
  if (zonedAnchor === undefined) return built;
  if (fields.anchor !== undefined) throw invalid("a limit takes anchor or zonedAnchor, not both");
  const { timestamp, offsetMinutes } = zonedTime(zonedAnchor, "zonedAnchor");
  built.anchor = timestamp;
  if (offsetMinutes !== 0) built.utcOffsetMinutes ??= offsetMinutes;
  return built;
}

function limit(value: unknown, field: string): wire.SpendingLimitChange {
  const built = "zonedAnchor" in object(value, field) ? zonedLimit(value, field) : limitFields(value, field);
  // The server removes a limit that has no amount, which an undefined variable must not trigger.
  const keepsLimit = built.spent !== undefined || built.thresholds !== undefined;
  if (built.amount === undefined && !keepsLimit)
    throw invalid('a limit needs an amount, "unlimited", spent or thresholds');
  if (built.amount === "unlimited") {
    if (keepsLimit) throw invalid('"unlimited" removes a limit, so it takes neither spent nor thresholds');
    built.amount = undefined;
  }
  return built;
}

const changeFields = message(wire.WalletChange, {
  account: reference,
  grant: message(wire.NewCreditGrant, {
    fromAccount: reference,
    amount: decimal,
    expiresAt: bigInteger,
    expiresInS: integer,
    startsAt: instant,
    priority: integer,
    payee: reference,
    payees: listOf(reference, BATCH_MAX),
    remainderTo: reference,
    suspenseAccount: reference,
  }),
  revoke: uuid,
  limit,
  alert: message(wire.LowBalanceAlert, { below: decimal, rearmAt: decimal }),
  metadata,
});

export const changes = listOf((value, field) => {
  const change = changeFields(value, field);
  // Of several actions, protobuf would silently keep the last.
  if ([change.grant, change.revoke, change.limit, change.alert].filter(Boolean).length !== 1) {
    throw invalid("a wallet change needs exactly one of grant, revoke, limit and alert");
  }
  return change;
}, BATCH_MAX);

export const change = write(
  wire.ChangeWalletsRequest,
  sendUnary("Wallets/ChangeWallets", TransactionResults),
  transactionResult,
  (request) => request.changes.map(({ key }) => key),
);

function grantView({ remainderToId, payees, startsAt, ...grant }: wire.CreditGrant): Grant {
  return serialisable({
    ...grant,
    ...(startsAt > 0n && { startsAt }),
    ...(remainderToId && { remainderToId }),
    ...(payees.length > 0 && { payees }),
  });
}

export const get = unary(
  "Wallets/GetWallet",
  wire.GetWalletRequest,
  wire.GetWalletReply,
  ({ wallet }) =>
    wallet && {
      ...wallet,
      grants: wallet.grants.map(grantView),
      limits: wallet.limits.map(serialisable),
    },
);
