//! The operations of the API. Handler names are public: they are the OpenAPI operation ids.

mod accounts;
mod bank_accounts;
mod books;
mod bulk;
mod events;
mod ledgers;
mod legs;
mod lifecycle;
mod lookups;
mod payees;
mod payments;
mod payout_schedules;
mod payouts;
mod range;
mod reports;
mod risk;
mod streams;
mod transactions;
mod transfers;
mod wallets;

use crate::api::Api;
use crate::api::Method::{Get, Patch, Post};

#[rustfmt::skip]
pub(crate) fn api() -> Api {
    let mut api = Api::new();
    api.add(Post, "/v1/ledgers", ledgers::create_ledger, "Register a ledger; idempotent by number");
    api.add(Get, "/v1/ledgers", ledgers::list_ledgers, "List ledgers");
    api.add(Get, "/v1/ledgers/{number}", ledgers::get_ledger, "Get a ledger");

    api.add(Post, "/v1/accounts", accounts::create_account, "Open an account; idempotent by name");
    api.add(Get, "/v1/accounts", accounts::list_accounts, "Search accounts");
    api.add(Get, "/v1/accounts/{account}", accounts::get_account, "Get an account and its balance");
    api.add(Patch, "/v1/accounts/{account}", accounts::update_account, "Change details or the overdraft limit");
    api.add(Post, "/v1/accounts/{account}/freeze", lifecycle::freeze_account, "Stop money from leaving, and pause streams and unsent payouts");
    api.add(Post, "/v1/accounts/{account}/unfreeze", lifecycle::unfreeze_account, "Lift a freeze");
    api.add(Post, "/v1/accounts/{account}/close", lifecycle::close_account, "Close an account, and optionally sweep its balance");
    api.add(Post, "/v1/accounts/{account}/reopen", lifecycle::reopen_account, "Open a closed account again");
    api.add(Get, "/v1/accounts/{account}/holds", transfers::list_holds, "List open holds, newest first");
    api.add(Get, "/v1/accounts/{account}/statement", transfers::get_statement, "List changes with running balances");

    api.add(Get, "/v1/accounts/{account}/wallet", wallets::get_wallet, "Get cash, credit grants, spending limits and the alert");
    api.add(Post, "/v1/accounts/{account}/grants", wallets::grant_credit, "Grant credit, which is spent before cash");
    api.add(Post, "/v1/grants/{id}/revoke", wallets::revoke_credit, "Return what is left of a grant");
    api.add(Post, "/v1/accounts/{account}/limits", wallets::set_limit, "Set a spending limit, its thresholds or its counter");
    api.add(Post, "/v1/accounts/{account}/limits/remove", wallets::remove_limit, "Remove a spending limit");
    api.add(Post, "/v1/accounts/{account}/alert", wallets::set_alert, "Set or remove the low-balance alert");
    api.add(Post, "/v1/transactions", transactions::create_transaction, "Apply several legs atomically");
    api.add(Get, "/v1/transactions/{key}", transactions::get_transaction, "Get the result of a key; 409 if it was declined");
    api.add(Post, "/v1/transactions/{id}/refund", lifecycle::refund_transaction, "Refund what remains of every leg, by the id of any leg or by key");
    api.add(Post, "/v1/bulk/transactions", bulk::create_transactions, "Apply up to 1,000 independent transactions");
    api.add(Post, "/v1/transfers", transactions::create_transfer, "Charge or top up: a transaction with one leg");
    api.add(Get, "/v1/transfers", transfers::list_transfers, "Search transfers of all kinds");
    api.add(Get, "/v1/transfers/{id}", transfers::get_transfer, "Get a transfer of any kind");
    api.add(Post, "/v1/transfers/{id}/refund", transactions::refund_transfer, "Refund a transfer, a capture or a captured hold");
    api.add(Post, "/v1/holds", transactions::create_hold, "Reserve money");
    api.add(Get, "/v1/holds/{id}", transfers::get_hold, "Get a hold and its state");
    api.add(Post, "/v1/holds/{id}/capture", transactions::capture_hold, "Capture a hold and release the rest");
    api.add(Post, "/v1/holds/{id}/settle", transactions::settle_hold, "End a hold at its actual cost, also above it or after its expiry");
    api.add(Post, "/v1/holds/{id}/void", transactions::void_hold, "Release a hold");

    api.add(Get, "/v1/payments/{id}", payments::get_payment, "Get a payment's status, amounts and timeline, by any of its ids or keys");
    api.add(Post, "/v1/payments/{id}/refund", payments::refund_payment, "Refund a payment, by any of its ids or keys");

    api.add(Post, "/v1/risk/scores", risk::score_payment, "Score a payment for fraud without booking it");
    api.add(Get, "/v1/risk/advice/{id}", risk::get_advice, "Get the recorded advice for a transfer or hold");
    api.add(Post, "/v1/risk/reports", risk::report_fraud, "Report a payment as fraud; it counts once");

    api.add(Post, "/v1/streams", streams::open_stream, "Fund a stream that pays at a rate per second");
    api.add(Get, "/v1/streams", streams::list_streams, "List streams, oldest first");
    api.add(Get, "/v1/streams/{id}", streams::get_stream, "Get what has accrued and when it runs dry");
    api.add(Post, "/v1/streams/{id}/top-up", streams::top_up_stream, "Add funding");
    api.add(Post, "/v1/streams/{id}/set-rate", streams::set_stream_rate, "Change the rate from now on");
    api.add(Post, "/v1/streams/{id}/pause", streams::pause_stream, "Stop accrual");
    api.add(Post, "/v1/streams/{id}/resume", streams::resume_stream, "Restart accrual");
    api.add(Post, "/v1/streams/{id}/settle", streams::settle_stream, "Pay what is due");
    api.add(Post, "/v1/streams/{id}/close", streams::close_stream, "Pay what is due and refund the rest");

    api.add(Get, "/v1/reports/totals", reports::get_totals, "Total balances by ledger, code or name");
    api.add(Get, "/v1/reports/trial-balance", reports::get_trial_balance, "List balances; all pages show the same point in time");
    api.add(Get, "/v1/reports/periods", books::get_periods, "Opening balance, debits, credits and closing balance by period");
    api.add(Get, "/v1/reports/liabilities", books::get_liabilities, "Cash, credit and debt of wallets, now or at a past time");
    api.add(Get, "/v1/reports/usage", books::get_usage, "Sum transfers by period, transaction, spender or metadata, net of refunds");
    api.add(Get, "/v1/reports/journal", books::get_journal, "Balanced summary entries for a general ledger");
    api.add(Get, "/v1/reports/journal.csv", books::get_journal_csv, "The whole journal as CSV");
    api.add(Get, "/v1/reports/journal.hledger", books::get_journal_hledger, "The whole journal in hledger's format");

    api.add(Get, "/v1/lookup/transactions/{id}", lookups::find_transaction, "Get any client's transaction, by its id or that of a leg");
    api.add(Get, "/v1/lookup/keys/{key}", lookups::find_by_key, "Find a key; other clients' keys need `support`");
    api.add(Get, "/v1/lookup/payouts", lookups::find_payouts, "List the payouts of any client");
    api.add(Get, "/v1/lookup/payouts/{id}", lookups::find_payout, "Get any client's payout");
    api.add(Get, "/v1/accounts/{account}/declines", lookups::list_declines, "List declined transactions, newest first; needs `support`");

    api.add(Post, "/v1/payouts", payouts::create_payout, "Reserve funds and start a payout");
    api.add(Get, "/v1/payouts", payouts::list_payouts, "List the payouts of the caller's key space");
    api.add(Get, "/v1/payouts/{id}", payouts::get_payout, "Get a payout of the caller's key space or of a schedule");
    api.add(Post, "/v1/payouts/{id}/cancel", payouts::cancel_payout, "Cancel a payout that has not been sent");

    api.add(Post, "/v1/accounts/{account}/payee", payees::set_payee, "Store the bank account that schedules pay; needs `manage_payees`");
    api.add(Get, "/v1/accounts/{account}/payee", payees::get_payee, "Get a wallet's payee");
    api.add(Post, "/v1/accounts/{account}/payee/erase", payees::erase_payee, "Remove a wallet's payee");
    api.add(Post, "/v1/accounts/{account}/payee/resume", payees::resume_payee, "Pay a suspended bank account again");
    api.add(Get, "/v1/payees", payees::list_payees, "List stored payees");
    api.add(Get, "/v1/payees/suspended", payees::list_suspended_payees, "List suspended bank accounts, oldest first");

    api.add(Get, "/v1/payout-schedules", payout_schedules::list_payout_schedules, "List payout schedules");
    api.add(Post, "/v1/payout-schedules/{name}", payout_schedules::set_payout_schedule, "Create a schedule, or replace all its terms; needs `settle`");
    api.add(Get, "/v1/payout-schedules/{name}", payout_schedules::get_payout_schedule, "Get a payout schedule");
    api.add(Post, "/v1/payout-schedules/{name}/delete", payout_schedules::delete_payout_schedule, "Delete a schedule; its runs stay");
    api.add(Get, "/v1/payout-schedules/{name}/preview", payout_schedules::preview_payout_schedule, "Show what a run would pay and cost now");
    api.add(Post, "/v1/payout-schedules/{name}/trigger", payout_schedules::trigger_payout_schedule, "Run the period that ended last, or retry that run's failed payouts");
    api.add(Get, "/v1/payout-runs", payout_schedules::list_payout_runs, "List runs, newest first");
    api.add(Get, "/v1/payout-runs/{run}", payout_schedules::get_payout_run, "Get a run with its totals; a schedule's name gives its newest run");
    api.add(Get, "/v1/payout-runs/{run}/wallets", payout_schedules::list_payout_run_wallets, "List who a run paid, skipped or got back, and why");

    api.add(Get, "/v1/suspense", bank_accounts::list_suspense, "List bank credits that reached no wallet, oldest first");
    api.add(Get, "/v1/bank-accounts", bank_accounts::list_bank_accounts, "List bank accounts and their cash");
    api.add(Get, "/v1/bank-accounts/{name}/proof", bank_accounts::get_proof_of_cash, "Explain a bank account's closing balance");
    api.add(Get, "/v1/events", events::list_events, "List events, or follow them with Accept: text/event-stream");
    api.add(Get, "/v1/events/decoded", events::decoded::list_decoded_events, "List or follow decoded events: one per transaction");
    api
}
