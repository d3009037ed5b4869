"""A bank that reads pain.001 files and writes camt reports. It keeps its own books and never sees the ledger."""

from datetime import datetime, timezone
from decimal import Decimal
from pathlib import Path
from xml.etree import ElementTree
from xml.sax.saxutils import escape

OUR_IBAN = "NL91ABNA0417164300"  # As in rails.toml.


def text(element: ElementTree.Element, path: str) -> str:
    return element.findtext(".//{*}" + path.replace("/", "/{*}"), "")


def money(amount: Decimal) -> str:
    return f'<Amt Ccy="EUR">{abs(amount):.2f}</Amt><CdtDbtInd>{"DBIT" if amount < 0 else "CRDT"}</CdtDbtInd>'


class Bank:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.day = datetime.now(timezone.utc).date()
        self.balance = Decimal(0)
        self.entries: list[str] = []
        for name in ["inbox", "outbox", "staging", "collected"]:
            (directory / name).mkdir(parents=True)

    def deposit(self, payer: str, amount: Decimal, reference: str) -> None:
        debtor = f"<RltdPties><Dbtr><Pty><Nm>{escape(payer)}</Nm></Pty></Dbtr></RltdPties>"
        self.book(amount, f"{debtor}<RmtInf><Ustrd>{escape(reference)}</Ustrd></RmtInf>")

    def collect(self) -> int:
        """Pays every order in the outbox, even one that it has seen before. Returns the number of files."""
        files = sorted((self.directory / "outbox").iterdir())
        for file in files:
            collected = file.rename(self.directory / f"collected/{len(self.entries)}-{file.name}")
            for order in ElementTree.parse(collected).iterfind(".//{*}CdtTrfTxInf"):
                reference = f"<Refs><EndToEndId>{escape(text(order, 'EndToEndId'))}</EndToEndId></Refs>"
                self.book(-Decimal(text(order, "InstdAmt")), reference)
        return len(files)

    def book(self, amount: Decimal, details: str) -> None:
        self.balance += amount
        name = f"entry-{len(self.entries) + 1:06}"
        self.entries.append(
            f"<Ntry>{money(amount)}<Sts><Cd>BOOK</Cd></Sts><BookgDt><Dt>{self.day}</Dt></BookgDt>"
            f"<AcctSvcrRef>{name}</AcctSvcrRef><NtryDtls><TxDtls>{details}</TxDtls></NtryDtls></Ntry>"
        )
        # An intraday report repeats the day's earlier entries.
        self.report(name, "052", "BkToCstmrAcctRpt", "Rpt", self.entries)

    def send_statement(self) -> None:
        balances = [
            f"<Bal><Tp><CdOrPrtry><Cd>{code}</Cd></CdOrPrtry></Tp>{money(amount)}<Dt><Dt>{self.day}</Dt></Dt></Bal>"
            for code, amount in [("OPBD", Decimal(0)), ("CLBD", self.balance)]
        ]
        self.report("statement", "053", "BkToCstmrStmt", "Stmt", balances + self.entries)

    def report(self, name: str, number: str, root: str, section: str, parts: list[str]) -> None:
        lines = [
            f'<?xml version="1.0"?><Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.{number}.001.08">',
            f"<{root}><GrpHdr><MsgId>{name}</MsgId></GrpHdr><{section}><Id>{name}</Id>",
            f"<Acct><Id><IBAN>{OUR_IBAN}</IBAN></Id></Acct>",
            *parts,
            f"</{section}></{root}></Document>",
        ]
        partial = self.directory / f"inbox/{name}.part"
        partial.write_text("\n".join(lines), encoding="utf-8")
        partial.rename(partial.with_suffix(".xml"))
