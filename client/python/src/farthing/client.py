"""The clients. Each call is implemented once, in a base class of AsyncClient."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable

from . import ids
from ._core import QUEUE_BYTES
from ._identity import Certificates
from ._queries import QueryCalls
from ._waiting import BLOCKING, blocking, entering, iterating
from .books import BookCalls
from .errors import Unsettled
from .lifecycle import LifecycleCalls
from .lookups import LookupCalls
from .metering import MeterCalls
from .risk import RiskCalls
from .streams import StreamCalls
from .wallets import WalletCalls


class AsyncClient(MeterCalls, WalletCalls, StreamCalls, LifecycleCalls, BookCalls, LookupCalls, RiskCalls, QueryCalls):
    """The asyncio form of Client, with the same arguments and methods. A cancelled write may still be applied."""

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class _BlockingCalls(AsyncClient):
    _waiter = BLOCKING


class Client:
    """A connection to a cluster. Share one between threads. Close it, or use it in a ``with``.

    Most applications need four calls:

    - ``open_accounts`` opens named accounts. ``NewAccount("users:42", "USD", overdraft_limit="0")`` is a wallet.
    - ``meter`` bills work whose cost is known only afterwards.
    - ``transact`` books legs under an idempotency key, all or none: ``Leg.transfer``, ``Leg.hold``, ``Leg.settle`` and
      ``Leg.refund``. ``ByKey`` names the hold or the payment by the key that booked it.
    - ``get_wallet`` reads a wallet's cash, credit and limits.

    ``transact`` raises Declined if the ledger declines the transaction, and the key keeps that result. It raises
    Refused if the request is invalid or not permitted, and the key stays unused. After UnknownOutcome, repeat the call.

    Calls take an account's name or id, and a ledger's currency or number. Only the records of plain transfers
    (Account and Transfer) and the ``lookup_`` calls need ids and numbers.

    ``identity`` is a directory from ``farthing cert client``, or Certificates. The files may be renewed at any time,
    for the same principal. Without an identity the client uses plaintext, which only ``--insecure`` nodes accept.
    With ``api_key``, calls have the roles and idempotency keys of that key's client.

    ``deadline_s`` is the default for every call. Reads are linearizable; with ``min_log_index`` they see at
    least that index, on any node, and with ``stale`` whatever a node has applied.

    Concurrent calls share requests. Each kind of call queues up to ``queue_bytes``; further calls wait.

    With ``metering_edge``, a ``host:port``, metered calls go to that edge first. It cannot be used with ``api_key``.

    ``on_unsettled`` receives each Unsettled that ``meter`` cannot raise, usually on another thread. It must not call
    ``flush`` or ``close``. Without it, the error is logged, and the next of those two calls raises it.
    """

    def __init__(
        self,
        endpoints: Iterable[str],
        *,
        identity: str | os.PathLike[str] | Certificates | None = None,
        cluster_id: ids.Id | None = None,
        deadline_s: float = 10.0,
        queue_bytes: int = QUEUE_BYTES,
        api_key: str | None = None,
        metering_edge: str | None = None,
        on_unsettled: Callable[[Unsettled], None] | None = None,
    ) -> None:
        self._calls = _BlockingCalls(
            endpoints,
            identity=identity,
            cluster_id=cluster_id,
            deadline_s=deadline_s,
            queue_bytes=queue_bytes,
            api_key=api_key,
            metering_edge=metering_edge,
            on_unsettled=on_unsettled,
        )

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    close = blocking(AsyncClient.close)
    identify = blocking(AsyncClient.identify)

    create_ledgers = blocking(AsyncClient.create_ledgers)
    create_accounts = blocking(AsyncClient.create_accounts)
    create_transfers = blocking(AsyncClient.create_transfers)
    lookup_ledgers = blocking(AsyncClient.lookup_ledgers)
    lookup_accounts = blocking(AsyncClient.lookup_accounts)
    lookup_transfers = blocking(AsyncClient.lookup_transfers)
    units = blocking(AsyncClient.units)

    balance_at = blocking(AsyncClient.balance_at)
    sum_transfers = blocking(AsyncClient.sum_transfers)

    open_accounts = blocking(AsyncClient.open_accounts)
    update_accounts = blocking(AsyncClient.update_accounts)
    create_transactions = blocking(AsyncClient.create_transactions)
    transact = blocking(AsyncClient.transact)
    get_transactions = blocking(AsyncClient.get_transactions)
    get_accounts = blocking(AsyncClient.get_accounts)
    get_transfers = blocking(AsyncClient.get_transfers)
    get_payment = blocking(AsyncClient.get_payment)

    meter = entering(AsyncClient.meter)
    settle_call = blocking(AsyncClient.settle_call)
    void_call = blocking(AsyncClient.void_call)
    flush = blocking(AsyncClient.flush)

    list_accounts_page = blocking(AsyncClient.list_accounts_page)
    list_accounts = iterating(AsyncClient.list_accounts)
    list_transfers_page = blocking(AsyncClient.list_transfers_page)
    list_transfers = iterating(AsyncClient.list_transfers)
    list_holds = iterating(AsyncClient.list_holds)
    totals = blocking(AsyncClient.totals)
    events = iterating(AsyncClient.events)
    decoded_events = iterating(AsyncClient.decoded_events)

    change_wallets = blocking(AsyncClient.change_wallets)
    change_wallet = blocking(AsyncClient.change_wallet)
    get_wallet = blocking(AsyncClient.get_wallet)
    change_streams = blocking(AsyncClient.change_streams)
    change_stream = blocking(AsyncClient.change_stream)
    get_streams = blocking(AsyncClient.get_streams)
    list_streams = iterating(AsyncClient.list_streams)

    change_account_state = blocking(AsyncClient.change_account_state)
    refund_transaction = blocking(AsyncClient.refund_transaction)
    list_statement_page = blocking(AsyncClient.list_statement_page)
    list_statement = iterating(AsyncClient.list_statement)
    list_payouts = iterating(AsyncClient.list_payouts)

    list_periods = iterating(AsyncClient.list_periods)
    list_liabilities = iterating(AsyncClient.list_liabilities)
    list_usage_page = blocking(AsyncClient.list_usage_page)
    list_usage = iterating(AsyncClient.list_usage)
    list_journal = iterating(AsyncClient.list_journal)
    export_journal = blocking(AsyncClient.export_journal)
    find_transaction = blocking(AsyncClient.find_transaction)
    find_by_key = blocking(AsyncClient.find_by_key)
    list_declines = iterating(AsyncClient.list_declines)
    find_payout = blocking(AsyncClient.find_payout)

    write_records = blocking(AsyncClient.write_records)
    lookup_records = blocking(AsyncClient.lookup_records)
    pay = blocking(AsyncClient.pay)
    pay_keyed = blocking(AsyncClient.pay_keyed)
    assess = blocking(AsyncClient.assess)
    observe = blocking(AsyncClient.observe)
    report_fraud = blocking(AsyncClient.report_fraud)
