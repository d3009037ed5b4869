"""Payments by name and key at an edge, and their risk scores. See docs/services/edge.md."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import KW_ONLY, asdict, dataclass

from . import _billing_wire as wire
from . import _packed, _wire, errors, ids
from ._edge import _ANSWERS, EdgeCalls, Paid
from ._proto import imports_pb2, transfers_pb2
from ._proto import risk_pb2 as pb
from ._retries import Unknown
from .billing import AccountRef, Money
from .types import Outcome, Transfer

_ADVICE = {number: name.removeprefix("ADVICE_").lower() for name, number in pb.Advice.items() if number}


@dataclass(frozen=True, kw_only=True)
class RiskContext:
    """Where a payment comes from. Each field has at most 256 bytes, and the edge stores only its hash."""

    device_id: str = ""
    network: str = ""
    country: str = ""
    channel: str = ""


@dataclass(frozen=True)
class NamedPayment:
    """A payment between accounts that are given by name or id."""

    debit: AccountRef
    credit: AccountRef
    amount: Money
    _: KW_ONLY
    code: int = 0
    context: RiskContext | None = None


@dataclass(frozen=True)
class Receipt(Paid):
    """The result of a keyed payment. The status ``id_taken`` means that the key was used with other content."""

    transfer_id: int
    replayed: bool


@dataclass(frozen=True)
class Score:
    """The probability of fraud, from 0 to 1, and the advice: ``allow``, ``review`` or ``deny``."""

    probability: float
    advice: str
    reasons: dict[str, int]
    """The features that moved the score most, each with its share from -100 to 100."""
    model: str


@dataclass(frozen=True)
class Assessment:
    """What to do with a payment. It is true if the payment was scored and is allowed."""

    action: str
    """The advice if the edge has ``--risk act``, and ``allow`` with ``--risk watch``."""
    score: Score | None
    error: str
    """Why there is no score."""

    def __bool__(self) -> bool:
        return self.score is not None and self.action == "allow"


@dataclass(frozen=True)
class FraudReport:
    """The reported transfer, which is None if the ledger lacks it or the caller may not report it."""

    transfer_id: int | None
    replayed: bool


class RiskCalls(EdgeCalls):
    async def pay_keyed(
        self,
        key: str,
        payment: NamedPayment,
        *,
        edge: str,
        token: str = "",
        metadata: Mapping[str, str] | None = None,
        deadline_s: float | None = None,
    ) -> Receipt:
        """Pays at most once per key and debit account: at the edge, or in the ledger if the edge refers it there.

        After UnknownOutcome, repeat the call at the same edge. These keys are separate from those of transactions.
        The metadata has the limits of a transaction's, and a repeat must have the same.
        """

        def unknown(cause: str) -> errors.UnknownOutcome:
            return errors.UnknownOutcome([], cause, [key])

        def read(reply: pb.PayReply) -> tuple[pb.PayReply, str, Transfer]:
            return reply, _ANSWERS[reply.decision.answer], _packed.transfer_from(reply.transfer)

        request = pb.PayRequest(key=key, payment=_payment_to(payment), right=bytes.fromhex(token), metadata=metadata)
        until = self._until(deadline_s)
        try:
            (reply, answer, transfer), in_doubt = await self._at_edge(
                edge, "Payments/Pay", request, pb.PayReply, read, until, unknown
            )
        except (errors.NotReachable, errors.Overloaded) as error:
            # Only the edge knows what it decided for an earlier call with this key.
            raise unknown(str(error)) from error
        paid = Paid("refused", answer)
        if answer == "accepted":
            paid = Paid("edge", answer)
        elif reply.booked_at:
            paid = Paid("ledger", "exists")
        elif reply.fall_back:
            try:
                outcome = await self._book(request, transfer, until, unknown)
                paid = await self._by_ledger(transfer, outcome, until)
            except errors.FarthingError as error:
                if isinstance(error, errors.Archived):
                    raise
                # The fallback of an earlier call may have been applied.
                if reply.replayed or isinstance(error, errors.UnknownOutcome):
                    raise unknown(str(error)) from error
                raise
        elif in_doubt and answer == "not_permitted":
            raise unknown("a response was lost, and the retry was not permitted")
        return Receipt(paid.via, paid.status, transfer.id, reply.replayed or bool(reply.booked_at))

    async def _book(self, payment: pb.PayRequest, transfer: Transfer, until: float, unknown: Unknown) -> Outcome:
        """Sends a payment that the edge left to the ledger, with its key and metadata."""
        item = imports_pb2.ImportedTransfer(transfer=_packed.transfer(transfer), metadata=payment.metadata)
        request = imports_pb2.ImportTransfersRequest(transfers=[item], edge_key=payment.key)
        reply, in_doubt = await self._call(
            "Imports/ImportTransfers", request, imports_pb2.ImportTransfersReply, until, unknown
        )
        if len(reply.statuses) != 1:
            raise unknown("the response does not match the request")
        return _wire.outcome_from(transfers_pb2.CreateTransferResult(status=reply.statuses[0]), doubtful=in_doubt)

    async def assess(
        self, payments: Iterable[NamedPayment], *, edge: str, deadline_s: float | None = None
    ) -> list[Assessment]:
        """Scores up to 1,000 payments independently. The edge pays and learns nothing."""
        request = pb.AssessRequest(payments=[_payment_to(payment) for payment in payments])

        def read(reply: pb.AssessReply) -> list[Assessment]:
            return [_assessment(result) for result, _ in zip(reply.assessments, request.payments, strict=True)]

        return (await self._at_edge(edge, "Payments/Assess", request, pb.AssessReply, read, self._until(deadline_s)))[0]

    async def observe(
        self, payments: Iterable[tuple[ids.Id | str, RiskContext | None]], *, edge: str, deadline_s: float | None = None
    ) -> int:
        """Teaches the edge up to 1,000 booked payments, each a transfer id and its context. Returns the count learned.

        Every call counts, so it is never resent. Do not repeat it after UnknownOutcome.
        """
        booked = [
            pb.BookedPayment(transfer_id=wire.reference(id), context=_context_to(context)) for id, context in payments
        ]
        count, _ = await self._at_edge(
            edge,
            "Payments/Observe",
            pb.ObserveRequest(payments=booked),
            pb.ObserveReply,
            lambda reply: int(reply.learned_count),
            self._until(deadline_s),
            lambda cause: errors.UnknownOutcome([], cause),
            repeat=lambda in_doubt: not in_doubt,
        )
        return count

    async def report_fraud(
        self,
        transfer_id: ids.Id | str = "",
        *,
        key: str = "",
        debit: AccountRef = "",
        edge: str,
        deadline_s: float | None = None,
    ) -> FraudReport:
        """Reports a transfer, or a payment of ``pay_keyed`` by its key and debit account. A repeat counts once."""
        request = pb.ReportRequest(
            transfer_id=wire.reference(transfer_id), key=key, debit_account=wire.reference(debit)
        )
        report, _ = await self._at_edge(
            edge,
            "Payments/Report",
            request,
            pb.ReportReply,
            lambda reply: wire.view(FraudReport, reply),
            self._until(deadline_s),
            lambda cause: errors.UnknownOutcome([], cause),
        )
        return report


def _context_to(context: RiskContext | None) -> pb.PaymentContext | None:
    return pb.PaymentContext(**asdict(context)) if context else None


def _payment_to(payment: NamedPayment) -> pb.NamedPayment:
    return pb.NamedPayment(
        debit_account=wire.reference(payment.debit),
        credit_account=wire.reference(payment.credit),
        amount=wire.money_to(payment.amount),
        code=payment.code,
        context=_context_to(payment.context),
    )


def _assessment(result: pb.Assessment) -> Assessment:
    reasons = {reason.feature: reason.percent for reason in result.score.reasons}
    score = wire.view(Score, result.score, advice=_ADVICE.get(result.score.advice, ""), reasons=reasons)
    return Assessment(_ADVICE.get(result.action, ""), score if result.HasField("score") else None, result.error)
