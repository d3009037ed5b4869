/** The requests and remote calls of an edge's Payments and Meter services. */

import { decimal } from "../amounts.js";
import { definite, transactionResult } from "../billing/methods.js";
import { BATCH_MAX } from "../billing/requests.js";
import { paymentView } from "../books/methods.js";
import { counted, listOf, message, present } from "../checks.js";
import { reference, uuid } from "../ids.js";
import { nameOf } from "../ledger/outcomes.js";
import { RECORD_BYTES, unpackTransfer, viewOf } from "../ledger/packed.js";
import type { Step } from "../meter.js";
import type { History } from "../transport/batcher.js";
import { asFailure } from "../transport/failure.js";
import { unary } from "../transport/transport.js";
import { Answer, type Decision } from "../wire/farthing/edge/v1/edge.js";
import { MeterReply, MeterRequest } from "../wire/farthing/edge/v1/meter.js";
import * as wire from "../wire/farthing/edge/v1/risk.js";
import { ImportTransfersReply, ImportTransfersRequest } from "../wire/farthing/v1/imports.js";
import { CreateTransferStatus } from "../wire/farthing/v1/transfers.js";
import type { Assessment } from "./types.js";

const PACKAGE = "farthing.edge.v1";

const context = message(wire.PaymentContext, {});
export const payment = message(wire.NamedPayment, {
  debitAccount: reference,
  creditAccount: reference,
  amount: decimal,
  context,
});
export const payments = listOf(payment, BATCH_MAX);
export const bookedPayments = listOf(message(wire.BookedPayment, { transferId: uuid, context }), BATCH_MAX);
export const fraudReport = message(wire.ReportRequest, { transferId: uuid, debitAccount: reference });

export function knownDecision(decision: Decision | undefined): Decision {
  if (!decision?.answer || !(decision.answer in Answer)) throw new Error(`unknown decision ${decision?.answer}`);
  return decision;
}

function assessment({ score, error, action }: wire.Assessment): Assessment {
  return {
    action: nameOf(wire.Advice, action),
    score: score && { ...score, advice: nameOf(wire.Advice, score.advice) },
    error,
  };
}

function readPayment({ decision, transfer, ...reply }: wire.PayReply) {
  return { ...reply, ...knownDecision(decision), transfer: unpackTransfer(viewOf(counted(transfer, RECORD_BYTES)), 0) };
}

export const pay = {
  ...unary("Payments/Pay", wire.PayRequest, wire.PayReply, readPayment, PACKAGE),
  references: (bytes: Uint8Array) => [wire.PayRequest.decode(bytes).key],
  inFlightMax: 64,
};

/** Sends a payment that the edge left to the ledger, with its key and metadata. */
export const book = {
  ...unary("Imports/ImportTransfers", ImportTransfersRequest, ImportTransfersReply, (reply) => reply),
  read({ statuses }: ImportTransfersReply, _: number, { doubt }: History) {
    const status = nameOf(CreateTransferStatus, present(statuses[0]));
    const ok = status === "created" || status === "exists";
    return { ok, status: ok && doubt ? "created" : status };
  },
  references: (bytes: Uint8Array) => [ImportTransfersRequest.decode(bytes).edgeKey],
  inFlightMax: pay.inFlightMax,
};

/** Its result is `undefined` if the edge leaves the transaction to the ledger. */
export const meter = {
  ...unary("Meter/Transact", MeterRequest, MeterReply, (reply) => reply, PACKAGE),
  read({ result, ticket, payment }: MeterReply, _: number, { doubt }: History): Step | undefined {
    if (!result) return undefined;
    return { result: transactionResult(definite(result, doubt), 0n), ticket, payment: payment && paymentView(payment) };
  },
  references: (bytes: Uint8Array) => [present(MeterRequest.decode(bytes).transaction).key],
  inFlightMax: pay.inFlightMax,
};

export const assess = unary(
  "Payments/Assess",
  wire.AssessRequest,
  wire.AssessReply,
  (reply, count) => counted(reply.assessments, count).map(assessment),
  PACKAGE,
);

const learn = unary(
  "Payments/Observe",
  wire.ObserveRequest,
  wire.ObserveReply,
  (reply) => Number(reply.learnedCount),
  PACKAGE,
);

export const observe: typeof learn = {
  ...learn,
  // A repeat would count again.
  send: (...attempt) =>
    learn.send(...attempt).catch((error) => Promise.reject(asFailure(error).with({ retry: false }))),
  references: (bytes) => wire.ObserveRequest.decode(bytes).payments.map(({ transferId }) => transferId),
};

export const report = {
  ...unary(
    "Payments/Report",
    wire.ReportRequest,
    wire.ReportReply,
    (reply) => (reply.transferId ? reply : undefined),
    PACKAGE,
  ),
  references(bytes: Uint8Array) {
    const { transferId, key } = wire.ReportRequest.decode(bytes);
    return [transferId || key];
  },
};
