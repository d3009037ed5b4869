"""What the metering helper does in Python only. The conformance suite has the rest."""

import asyncio
import pickle
import subprocess
import sys
import threading
from decimal import Decimal

import farthing as f
import pytest
from farthing import metering


@pytest.fixture
def connection(dev):
    options = {"endpoints": dev["endpoints"], "identity": dev["identity"], "deadline_s": 60}
    with f.Client(**options) as client:
        assert all(client.create_ledgers([f.Ledger(840, "USD", scale=9)]))
        assert all(client.open_accounts([f.NewAccount("wallet", "USD"), f.NewAccount("revenue", "USD")]))
    return options


def meter(client, key, **options):
    return client.meter(key, "wallet", "revenue", estimate="1", **options)


def revenue(connection):
    with f.Client(**connection) as client:
        return client.get_accounts(["revenue"])[0].balance


def test_a_settlement_outlives_repeated_cancellation_and_its_loop(connection):
    client = f.AsyncClient(**connection)

    async def serve(charged):
        async with meter(client, "call") as call:
            call.charge("0.5")
            charged.set()
            await asyncio.Event().wait()

    async def main():
        task = asyncio.create_task(serve(charged := asyncio.Event()))
        await charged.wait()
        # As anyio does, cancel every wait of the task.
        while task.cancel():
            await asyncio.sleep(0)
        assert task.cancelled()

    asyncio.run(main())
    asyncio.run(client.close())
    assert revenue(connection) == Decimal("0.5")


def test_a_process_that_exits_without_closing_settles_first(connection):
    program = f"""
import farthing
client = farthing.Client(**{connection!r})
with client.meter("call", "wallet", "revenue", estimate="1", background=True) as call:
    call.charge("0.5")
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=120)
    assert revenue(connection) == Decimal("0.5")


def test_a_full_queue_makes_callers_wait_and_survives_their_cancellation(connection, monkeypatch):
    monkeypatch.setattr(metering, "_QUEUE_MAX", 1)
    resume, charged = threading.Event(), []

    async def main():
        async with f.AsyncClient(**connection, on_unsettled=lambda _: resume.wait(120)) as client:

            async def serve(key, **options):
                async with meter(client, key, background=True, **options) as call:
                    call.charge("0.5")
                    charged.append(key)

            await serve("stuck", shares=[f.Share.percent("nobody", 1)])
            task = asyncio.create_task(serve("waiting"))
            while "waiting" not in charged:
                await asyncio.sleep(0.01)
            was_waiting = task.cancel()
            resume.set()
            assert was_waiting

    asyncio.run(main())
    assert revenue(connection) == Decimal("0.5")


def test_the_works_error_does_not_hide_a_failed_settlement(connection, caplog):
    def broken_handler(error):
        raise OSError

    client = f.Client(**connection, on_unsettled=broken_handler)
    with pytest.raises(ZeroDivisionError), meter(client, "call", shares=[f.Share.percent("nobody", 1)]) as call:
        call.charge("0.5", {"tokens": 3})
        raise ZeroDivisionError
    assert "'call' was not settled at 0.5" in caplog.text
    with pytest.raises(f.Unsettled) as raised:
        client.close()
    error = pickle.loads(pickle.dumps(raised.value))
    assert (error.key, error.quantities, type(error.cause)) == ("call", {"tokens": 3}, f.Refused)
    client.close()


def test_input_that_would_lose_a_settlement_is_refused_at_once(connection):
    with f.Client(**connection) as client:
        for share in (f.Share.percent("revenue", "100.1"), f.Share.percent("revenue", 0.7), f.Share.amount("", "1")):
            with pytest.raises((ValueError, TypeError)):
                meter(client, "call", shares=[share])
        with meter(client, "call") as call:
            call.charge(Decimal("1.5E-7"))
            for cost in (0.5, 1, None, "-1", "1e-3", "0.0000000001", Decimal("NaN")):
                with pytest.raises((ValueError, TypeError)):
                    call.charge(cost)
            for count in (1.0, True, None, -1, 2**53):
                with pytest.raises((ValueError, TypeError)):
                    call.charge("1", {"tokens": count})
        with pytest.raises(ValueError, match="has ended"):
            call.charge("1")
    assert revenue(connection) == Decimal("0.00000015")
    with pytest.raises(TypeError, match="plain function"):
        f.AsyncClient(**connection, on_unsettled=asyncio.sleep)
