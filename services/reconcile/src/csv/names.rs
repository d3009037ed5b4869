//! The column names and indicator values that exports commonly use, most preferred first.

use super::TableOptions;

/// Words separated by commas.
#[derive(Clone, Copy, Debug)]
pub(super) struct Words(&'static str);

impl Words {
    pub(super) fn iter(self) -> impl Iterator<Item = &'static str> {
        self.0.split(',').map(str::trim)
    }

    pub(super) fn occur_in(self, text: &str) -> bool {
        let text = text.to_lowercase();
        self.iter().any(|word| text.contains(word))
    }

    pub(super) fn contains(self, text: &str) -> bool {
        self.iter().any(|word| same_word(word, text))
    }
}

pub(super) fn same_word(a: &str, b: &str) -> bool {
    a.chars()
        .flat_map(char::to_lowercase)
        .eq(b.chars().flat_map(char::to_lowercase))
}

pub(super) const REFERENCE: Words = Words(
    "id, transaction id, balance transaction id, reference, reference number, payment reference, transaction reference, \
     bank reference, customer reference, end to end id, ref, invoice number, transaktionscode, referenz, kundenreferenz, \
     kundenreferenz (end-to-end), zahlungsreferenz, référence, numéro de transaction, referencia, referentie",
);
pub(super) const AMOUNT: Words = Words(
    "amount, transaction amount, amount (total), gross, net, net amount, betrag, umsatz, brutto, montant, brut, importe, monto, bruto, \
     importo, lordo, bedrag, transactiebedrag, belopp, beløb, beløp, kwota, částka, valor",
);
pub(super) const DEBIT: Words = Words(
    "debit, debits, debit amount, withdrawal, withdrawals, withdrawal amount, withdrawal amt, paid out, money out, outflow, \
     withdrawal (-), soll, belastung, débit, débito, cargo, debe, addebiti, uscite, debet",
);
pub(super) const CREDIT: Words = Words(
    "credit, credits, credit amount, deposit, deposits, deposit amount, deposit amt, paid in, money in, inflow, \
     deposit (+), haben, gutschrift, crédit, crédito, abono, haber, accrediti, entrate",
);
pub(super) const DIRECTION: Words = Words(
    "direction, side, debit/credit, credit/debit, debit or credit, credit debit indicator, dr/cr, cr/dr, d/c, c/d, \
     soll/haben, s/h, af bij, credit debet, in/out, debit credit indicator, dr/cr indicator, cr/dr indicator, cdt dbt ind, \
     soll/haben-kennzeichen, s/h-kennzeichen, débit/crédit",
);
/// Names that mean the direction in some exports and a category in others.
pub(super) const CATEGORY: Words = Words("indicator, transaction type, type, kind");
pub(super) const CURRENCY: Words = Words(
    "currency, currency code, ccy, währung, waehrung, whg, devise, monnaie, monn, moneda, divisa, munt, muntsoort, valutacode, waluta, měna",
);
pub(super) const TIME: Words = Words(
    "time, booking date, posting date, posted date, post date, completed date, date completed, date, transaction date, \
     trans date, txn date, date time, timestamp, created, created date, created at, buchungstag, buchungsdatum, buchung, \
     datum, date de comptabilisation, date comptable, date opération, date d'opération, fecha, fecha operación, \
     data contabile, data operazione, data, boekdatum, transactiedatum, bokföringsdag, dato, value date, valutadatum, \
     wertstellung, date de valeur, fecha valor",
);
pub(super) const DESCRIPTION: Words = Words(
    "description, transaction description, narrative, narration, details, memo, verwendungszweck, beschreibung, buchungstext, \
     libellé, concepto, descripción, descrizione, omschrijving, mededelingen, text, label, note, payee, merchant name, name",
);
pub(super) const STATUS: Words = Words(
    "balance impact, auswirkung auf guthaben, impact sur le solde, status, transaction status, payment status, \
     buchungsstatus, statut, estado, stato, state",
);
pub(super) const FEE: Words = Words(
    "fee, fees, fee amount, total fees, transaction fee, amount (fee), gebühr, gebühren, entgelt, frais, comisión, tariffa",
);

/// Parts of the names of balance columns.
pub(super) const BALANCE: Words = Words("balance, saldo, solde, kontostand");
/// Parts of column names that suggest a card statement.
pub(super) const CARD: Words = Words("card, merchant, karte, carte, tarjeta");
/// Parts of the categories of rows in which money usually leaves the account.
pub(super) const OUTFLOW: Words =
    Words("refund, chargeback, withdrawal, payout, purchase, fee, lastschrift");

pub(super) const DEBIT_WORDS: Words =
    Words("debit, dbit, dr, d, debet, soll, s, af, out, withdrawal");
pub(super) const CREDIT_WORDS: Words = Words("credit, crdt, cr, c, haben, h, bij, in, deposit");
/// Statuses that only in a statement mean that no money moved. `farthing_table::Status` has the others.
pub(super) const VOID_WORDS: Words = Words("reverted, memo, mémo");
/// Statuses that only in a statement mean that money moved. A refund is a row of its own.
pub(super) const BOOKED_WORDS: Words =
    Words("book, reconciled, available, refunded, partially refunded");
/// Statuses that state the row's effect on the balance, so that no other column can contradict them.
pub(super) const IMPACT_WORDS: Words = Words("debit, credit, débit, crédit, soll, haben");
/// What stands in place of the date of a row that is not booked yet.
pub(super) const UNDATED_WORDS: Words =
    Words("pending, processing, vorgemerkt, offen, en attente, pendiente");
/// Names of the column with the booked balance after each row.
pub(super) const RUNNING_BALANCE: Words = Words(
    "balance, running balance, running bal, account balance, ledger balance, closing balance, balance after transaction, \
     saldo, saldo nach buchung, kontostand, solde, saldo na mutatie, saldo na trn",
);

/// Descriptions of rows that state the balance before the entries.
pub(super) const OPENING_ROWS: Words = Words(
    "opening balance, beginning balance, starting balance, previous balance, balance brought forward, brought forward, \
     balance b/f, anfangssaldo, alter kontostand, beginsaldo, solde initial, saldo inicial, saldo anterior",
);
/// Descriptions of rows that state the balance after the entries.
pub(super) const CLOSING_ROWS: Words = Words(
    "closing balance, ending balance, balance carried forward, carried forward, balance c/f, endsaldo, neuer kontostand, \
     eindsaldo, solde final, saldo final",
);

/// Every name that may mark the header row.
pub(super) fn expected(options: &TableOptions) -> Vec<&str> {
    let mut names: Vec<&str> = Vec::new();
    for usual in [
        REFERENCE,
        AMOUNT,
        DEBIT,
        CREDIT,
        CURRENCY,
        TIME,
        DESCRIPTION,
    ] {
        names.append(&mut usual.iter().collect());
    }
    let given = [
        &options.amount,
        &options.direction,
        &options.currency,
        &options.time,
        &options.description,
    ]
    .into_iter()
    .flatten()
    .chain(options.references.iter().flatten())
    .chain(
        options
            .sides
            .iter()
            .flat_map(|(debit, credit)| [debit, credit]),
    );
    names.extend(given.map(String::as_str));
    names
}
