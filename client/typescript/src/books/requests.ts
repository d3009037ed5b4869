/** Checks the arguments of reports and lookups, and converts them to protobuf messages. */

import { BATCH_MAX, grouping } from "../billing/requests.js";
import { bigInteger, integer, ledger, listOf, message, text } from "../checks.js";
import { invalid } from "../errors.js";
import { reference } from "../ids.js";
import * as wire from "../wire/farthing/v1/books.js";

function time(value: unknown, field: string): string {
  if (typeof value === "string") return text(value, field);
  if (typeof value === "bigint") return `${bigInteger(value, field)}`;
  if (value instanceof Date && !Number.isNaN(value.getTime())) return value.toISOString();
  throw invalid(`${field} must be a string such as "2026-12", a valid Date or a bigint of nanoseconds`);
}

/** For a field of the message that another argument or call sets. */
function unknownField(_value: unknown, field: string): never {
  throw invalid(`unknown field ${JSON.stringify(field)} in the query`);
}

const accounts = message(wire.ReportAccounts, { account: reference, ledger, groupBy: grouping });
const range = message(wire.ReportRange, { since: time, until: time });

export const periodQuery = message(wire.ListPeriodsRequest, { accounts, range });
export const liabilityQuery = message(wire.ListLiabilitiesRequest, { accounts, asOf: time });
export const usageQuery = message(wire.ListUsageRequest, { accounts, range, metadataKeys: listOf(text, BATCH_MAX) });
export const journalQuery = message(wire.ListJournalRequest, {
  accounts,
  range,
  decimals: integer,
  format: unknownField,
});
export const keyQuery = message(wire.FindTransactionsRequest, { id: unknownField });
export const declineQuery = message(wire.ListDeclinesRequest, { account: reference, range });
