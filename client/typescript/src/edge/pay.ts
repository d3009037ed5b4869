/** Pays at an edge, or at the ledger when the edge cannot. See docs/services/edge.md. */

import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import * as requests from "../billing/requests.js";
import { object, present, text, U128_MAX } from "../checks.js";
import { hasKind, invalid, messageOf, UnknownOutcomeError } from "../errors.js";
import { formatId, newId } from "../ids.js";
import { serialisable } from "../json.js";
import { createTransfers, lookupTransfers } from "../ledger/methods.js";
import { nameOf } from "../ledger/outcomes.js";
import { getU128, packTransfers, setU128, viewOf } from "../ledger/packed.js";
import type { Transfer, TransferStatus, Unknown } from "../ledger/types.js";
import type { CallOptions } from "../options.js";
import { timeouts } from "../transport/timeouts.js";
import { type Transport, unary } from "../transport/transport.js";
import { Answer } from "../wire/farthing/edge/v1/edge.js";
import type { PayRequest } from "../wire/farthing/edge/v1/risk.js";
import { LookupRecordsReply, LookupRecordsRequest } from "../wire/farthing/v1/records.js";
import * as methods from "./methods.js";
import { Attempts, Payment } from "./payment.js";
import type { Decision, EdgeRoute } from "./route.js";
import type * as types from "./types.js";

const FALLS_BACK = [
  Answer.NO_ALLOWANCE,
  Answer.EXHAUSTED,
  Answer.LAPSED,
  Answer.PAYMENT_TOO_LARGE,
  Answer.CODE_NOT_ALLOWED,
  Answer.OVERLOADED,
];
const ALLOWANCE_NAMESPACE = 7;
const LEDGER = "the ledger";

const isRecordEmpty = unary(
  "Records/LookupRecords",
  LookupRecordsRequest,
  LookupRecordsReply,
  ({ records }) => !present(records[0]).record?.value.length,
);

/**
 * `ok` means that the payment is made. `via: "refused"` means that the edge did not accept it, and `status` says why.
 * `verdict` is the edge's packed risk verdict, if it scored the payment.
 */
export type Paid = Readonly<
  | { ok: true; via: "edge"; status: "accepted"; sequence: bigint }
  | { ok: boolean; via: "ledger"; status: TransferStatus }
  | { ok: false; via: "refused"; status: Lowercase<keyof typeof Answer> | Unknown }
> & { readonly verdict?: Uint8Array };

export type Receipt = Paid &
  Readonly<{
    transferId: string;
    /** An earlier request used the key. */
    replayed: boolean;
    /** The key was used with other content, which may have been paid. Do not retry under a new key. */
    keyConflict: boolean;
  }>;

const SETTLED: Paid = Object.freeze({ ok: true, via: "ledger", status: "exists" });

export class Edge {
  readonly #token: Uint8Array;

  constructor(
    private readonly transport: Transport,
    private readonly route: EdgeRoute,
    token: string | Uint8Array,
  ) {
    if (typeof token === "string" && !/^([\da-f]{2})*$/i.test(token)) throw invalid("the token must be hexadecimal");
    this.#token = typeof token === "string" ? Buffer.from(token, "hex") : Buffer.from(token);
  }

  /**
   * Pays a plain transfer by id. {@link payKeyed} takes account names and a key.
   *
   * It pays at most once. If the edge lacks funds or is unreachable, the ledger gets the payment under the same id.
   * An account with spending caps does not fall back while the edge is unreachable.
   */
  async pay(payment: Payment, options: CallOptions = {}): Promise<Paid> {
    if (!(payment instanceof Payment)) throw invalid("pay takes a Payment: use new Payment(transfer)");
    const remaining = this.transport.countdown(options);
    const wasInDoubt = payment.inDoubt;
    const attempts = Attempts.of(payment);
    const number = ++attempts.started;
    const joined = attempts.running++ > 0;
    const overlaps = () => joined || attempts.started !== number;
    const inDoubt = () => wasInDoubt || overlaps();
    payment.inDoubt = true;
    try {
      const paid = await this.#pay(payment.transfer, attempts, inDoubt, remaining);
      attempts.paid ||= paid.ok;
      if (!paid.ok && (attempts.paid || overlaps() || attempts.unresolved.size > 0)) {
        const [other = "another call"] = attempts.unresolved;
        throw unknown(payment.transfer, `this call got ${paid.status}, but ${other} may have made the payment`);
      }
      // Until the edge settles an accepted payment, the ledger could still decline a repeat of it.
      payment.inDoubt = paid.ok || inDoubt();
      return paid;
    } catch (error) {
      if (hasKind(error, "unknown_outcome", "archived")) throw error;
      if (inDoubt()) throw unknown(payment.transfer, error);
      payment.inDoubt = false;
      throw error;
    } finally {
      attempts.running--;
    }
  }

  /**
   * Pays at most once per key and debit account: check `ok`. After an unknown outcome or a crash, repeat the call at the
   * same edge. Only the edge knows what it decided, so there is no fallback while it is unreachable.
   */
  async payKeyed(payment: types.KeyedPayment, options: CallOptions = {}): Promise<Receipt> {
    const { key, metadata = {}, ...named } = object(payment, "the payment");
    const request = {
      key: text(key, "key"),
      payment: methods.payment(named, "the payment"),
      right: this.#token,
      metadata: requests.metadata(metadata, "metadata"),
    };
    const remaining = this.transport.countdown(options);
    const unknownKey = (cause: unknown) => new UnknownOutcomeError([request.key], messageOf(cause));
    const reply = await this.transport.request(methods.pay, request, options, 1, this.route).catch((error) => {
      throw hasKind(error, "not_reachable", "overloaded", "deadline") ? unknownKey(error) : error;
    });
    const { answer, sequence, verdict, transfer } = reply;
    let paid: Paid = { ok: false, via: "refused", status: nameOf(Answer, answer) };
    if (answer === Answer.ACCEPTED) paid = { ok: true, via: "edge", status: "accepted", sequence };
    else if (reply.bookedAt) paid = SETTLED;
    else if (reply.fallBack) {
      paid = await this.#book(request, transfer, remaining).catch((error) => {
        if (hasKind(error, "archived")) throw error;
        // The fallback of an earlier call may have been applied.
        throw reply.replayed || hasKind(error, "unknown_outcome") ? unknownKey(error) : error;
      });
    }
    return serialisable({
      ...paid,
      ...(verdict.length > 0 && { verdict }),
      transferId: formatId(transfer.id),
      replayed: reply.replayed || reply.bookedAt > 0n,
      keyConflict: paid.status === "id_taken" || paid.status.startsWith("exists_with_different"),
    });
  }

  /** Scores up to 1,000 payments. It pays and learns nothing. */
  async assess(items: readonly types.NamedPayment[], options: CallOptions = {}): Promise<types.Assessment[]> {
    const payments = methods.payments(items, "payments");
    return this.transport.request(methods.assess, { payments, kinds: [] }, options, payments.length, this.route);
  }

  /** Teaches the edge up to 1,000 payments booked without it, and returns how many it learned. Never resend this call. */
  async observe(items: readonly types.BookedPayment[], options: CallOptions = {}): Promise<number> {
    const payments = methods.bookedPayments(items, "payments");
    return this.transport
      .request(methods.observe, { payments, details: [] }, options, payments.length, this.route)
      .catch((error) => {
        if (hasKind(error, "unknown_outcome", "archived"))
          error.message = error.message.replace(/resend [^:]*/, "a resend could count twice");
        throw error;
      });
  }

  /** Reports a payment as fraud, once. Returns nothing if the ledger lacks it, or the caller may not report it. */
  async report(report: types.FraudReport, options: CallOptions = {}): Promise<types.Reported | undefined> {
    return this.transport.request(methods.report, methods.fraudReport(report, "the report"), options, 1, this.route);
  }

  async #book({ key, metadata }: PayRequest, transfer: Transfer, remaining: () => CallOptions): Promise<Paid> {
    const transfers = [{ transfer: packTransfers([transfer]).bytes, description: "", metadata }];
    const { ok, status } = await this.transport.request(methods.book, { transfers, edgeKey: key }, remaining());
    return this.#unlessSettled({ ok, via: "ledger", status }, transfer, remaining);
  }

  async #fallBack(transfer: Transfer, remaining: () => CallOptions, attempts: Attempts): Promise<Paid> {
    const request = this.transport.call(createTransfers, packTransfers([transfer]), remaining());
    const { ok, status } = present((await attempts.track(LEDGER, request))[0]);
    attempts.unresolved.delete(LEDGER);
    return this.#unlessSettled({ ok, via: "ledger", status }, transfer, remaining);
  }

  async #unlessSettled(paid: Paid, transfer: Transfer, remaining: () => CallOptions): Promise<Paid> {
    if (paid.status === "exists_with_different_flags" || paid.status === "id_already_failed") {
      try {
        if (await this.#isSettled(transfer, remaining())) return SETTLED;
      } catch (error) {
        throw unknown(transfer, error);
      }
    }
    return paid;
  }

  async #pay(
    transfer: Transfer,
    attempts: Attempts,
    inDoubt: () => boolean,
    remaining: (maxMs?: number) => CallOptions,
  ): Promise<Paid> {
    const part = packTransfers([transfer]);
    const edge = `the edge at ${this.route.endpoints[0]}`;
    // Only a payment resumed after a crash is in doubt on its first call.
    if (attempts.started === 1 && inDoubt()) {
      attempts.resumed = true;
      attempts.unresolved.add(edge);
    }
    let decision: Decision | undefined;
    try {
      const request = { transfers: part.bytes, right: this.#token };
      const askedBefore = inDoubt() || attempts.unresolved.has(edge);
      decision = await attempts.track(edge, this.route.authorise(request, askedBefore, remaining()));
    } catch (error) {
      if (!hasKind(error, "not_reachable", "overloaded")) throw error;
      if (!(await this.#isUncapped(transfer.debitAccountId, remaining()).catch(() => false))) {
        if (await this.#isSettled(transfer, remaining()).catch(() => false)) return SETTLED;
        throw error;
      }
    }
    const { answer, sequence = 0n, verdict, doubt } = decision ?? {};
    const scored = verdict?.length ? { verdict } : {};
    if (answer === Answer.ACCEPTED)
      return serialisable({ ok: true, via: "edge", status: "accepted", sequence, ...scored });
    // The edge checks the token before the id, so it may have accepted an attempt made before the token expired.
    if (answer && answer !== Answer.NOT_PERMITTED) attempts.unresolved.delete(edge);
    else if (doubt) attempts.unresolved.add(edge);
    // A lost fallback can still apply whatever the edge says now, and only resending it gives a final result.
    if (answer && !FALLS_BACK.includes(answer) && !attempts.unresolved.has(LEDGER)) {
      const isFinal = answer !== Answer.NOT_PERMITTED && attempts.unresolved.size === 0;
      if (attempts.resumed && isFinal) await this.#claim(transfer, remaining());
      try {
        // An earlier fallback may have made this payment, and even used up the cap.
        const mayBePaid = inDoubt() || answer === Answer.OVER_CAP;
        // Only this lookup can end doubt, so it must have time for a slow link.
        const lookupMs = inDoubt() ? timeouts.attemptMs : timeouts.lookupMs;
        if (mayBePaid && (await this.#isSettled(transfer, remaining(lookupMs)))) return SETTLED;
      } catch (error) {
        if (inDoubt()) throw error;
      }
      if (answer === Answer.NOT_PERMITTED && inDoubt()) throw unknown(transfer, "the edge did not permit the retry");
      return { ok: false, via: "refused", status: nameOf(Answer, answer), ...scored };
    }

    const paid = await this.#fallBack(transfer, remaining, attempts);
    if (paid === SETTLED) return paid;
    const { ok, status } = paid;
    // An edge settles what it accepted whatever the ledger says now, and makes the ids of netted payments fail.
    const edgeDecided = answer && answer !== Answer.NOT_PERMITTED;
    if (!edgeDecided && !ok && (inDoubt() || status === "id_already_failed")) {
      if (status === "id_already_failed" && attempts.unresolved.size === 0) attempts.unresolved.add(edge);
      throw unknown(transfer, `the ledger returned ${status}, but the edge may have accepted the payment`);
    }
    return { ...paid, ...scored };
  }

  /** Uses up the id with a transfer that fails, so that a crashed process's delayed write cannot pay later. */
  async #claim(transfer: Transfer, options: CallOptions): Promise<void> {
    const claim = packTransfers([{ ...transfer, creditAccountId: newId(), units: 0n }]);
    await this.transport.call(createTransfers, claim, options);
  }

  #isUncapped(account: bigint, options: CallOptions): Promise<boolean> {
    const key = Buffer.concat([Buffer.from("caps/"), littleEndian(account).reverse()]);
    return this.transport.request(
      isRecordEmpty,
      { keys: [{ namespace: ALLOWANCE_NAMESPACE, key }], consistency: undefined },
      options,
    );
  }

  /** An edge settles a payment as part of a chain, under its own id or its second id. */
  async #isSettled(transfer: Transfer, options: CallOptions): Promise<boolean> {
    const found = await lookupTransfers(this.transport, [transfer.id, secondId(transfer.id)], options);
    return found.some((stored) => {
      const flags = stored?.flags.filter((flag) => flag !== "linked");
      return isDeepStrictEqual({ ...stored, id: transfer.id, flags, timestamp: 0n }, transfer);
    });
  }
}

/** The id under which an edge settles a payment whose own id has failed at the ledger. */
export function secondId(id: bigint): bigint {
  const hash = getU128(
    viewOf(createHash("sha256").update("farthing second id 1\0").update(littleEndian(id)).digest()),
    0,
  );
  return hash === U128_MAX ? hash - 1n : hash || 1n;
}

function littleEndian(id: bigint): Uint8Array {
  const bytes = new Uint8Array(16);
  setU128(viewOf(bytes), 0, id);
  return bytes;
}

function unknown(transfer: Transfer, cause: unknown): UnknownOutcomeError {
  return new UnknownOutcomeError([formatId(transfer.id)], messageOf(cause));
}
