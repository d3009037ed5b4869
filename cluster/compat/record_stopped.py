"""Records a three-node cluster that a bug of release 452279d2 has stopped. Argument: that release's binaries."""

import contextlib
import struct
import sys
import tarfile
import tempfile
from pathlib import Path

import grpc
from binaries import RECORDED_AT, RELEASES, Binaries, environment_at, wait_until

ARCHIVE = RELEASES / "452279d2/stopped.tar.xz"
HOST = "127.45.67.75"
SETTINGS = {
    "FARTHING_LOOPBACK": HOST,
    "FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608",
    "FARTHING_NODE_DISK_BALLAST_BYTES": "0",
}
CASH, PAYER, TRANSIT = 1, 2, 3
PAYOUT = 16
LINKED, PENDING, VOID = 1, 2, 8
TRANSFERS, RECORDS = 2, 4
CREDIT = f"transfer create --debit {CASH} --credit {PAYER} --ledger 978 --code 1"
FATAL = f"{CREDIT} --id 20 --amount 0.01"


def debit(transfer_id: int, payee: int, cents: int, flags: int, hold: int = 0) -> bytes:
    ids = b"".join(value.to_bytes(16, "little") for value in (transfer_id, PAYER, payee, cents, hold, PAYOUT))
    return ids + struct.pack("<QIIIHHQ", 0, 0, 0, 978, 1, flags, 0)


def field(number: int, value: bytes) -> bytes:
    """A length-delimited protobuf field of less than 16 KiB."""
    return bytes([number << 3 | 2, len(value) & 0x7F | 0x80, len(value) >> 7]) + value


def payout_step(operation_id: int, transfers: list[bytes]) -> None:
    """Submits one chain of the payout's record and these transfers."""
    record = operation_id.to_bytes(16, "little") + struct.pack("<QIHHII", 2**64 - 1, 0x1000_0000, LINKED, 16, 2, 0)
    record += PAYOUT.to_bytes(16, "big") + b"{}"
    request = b"".join(
        field(2, bytes([0x08, kind, 0x10, len(items)]) + field(3, b"".join(items)))
        for kind, items in [(RECORDS, [record]), (TRANSFERS, transfers)]
    )
    with grpc.insecure_channel(f"{HOST}:4001", options=[("grpc.enable_http_proxy", 0)]) as channel:
        call: grpc.UnaryUnaryMultiCallable[bytes, bytes] = channel.unary_unary("/farthing.v1.Packed/Submit")
        call(request, timeout=30)


def stop(release: Binaries) -> None:
    release.run("cluster up --insecure --port 4001")
    release.run("ledger create 978 --currency EUR --scale 2")
    create = "account create --ledger 978 --id"
    release.run(f"{create} {CASH} --code 1")
    release.run(f"{create} {PAYER} --code 1 --debits-must-not-exceed-credits")
    release.run(f"{create} {TRANSIT} --code 60001")
    release.run(f"{CREDIT} --id 10 --amount 1.00")
    payout_step(1, [debit(11, TRANSIT, 100, PENDING)])
    void = debit(12, TRANSIT, 100, VOID | LINKED, hold=11)
    payout_step(2, [void, debit(13, CASH, 5, LINKED), debit(14, TRANSIT, 100, PENDING)])
    with contextlib.suppress(RuntimeError):
        release.run(FATAL)
    logs = list(release.directory.glob("cluster/node-*/node.log"))
    wait_until("the stop", lambda: sum("breaks an invariant" in log.read_text() for log in logs) >= 2)


def main(binaries: Path) -> None:
    with tempfile.TemporaryDirectory() as name:
        release = Binaries(binaries, Path(name), "--dir cluster", environment_at(RECORDED_AT) | SETTINGS)
        try:
            stop(release)
        finally:
            release.run("cluster down")
        with tarfile.open(ARCHIVE, "w:xz") as archive:
            archive.add(name, ".", filter=lambda file: None if file.name.endswith((".pid", "/pool", "/LOG")) else file)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
