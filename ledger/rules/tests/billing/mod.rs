//! Billing commands: against the naive model, damaged, cut short, and byte for byte.

mod audit;
mod formats;
mod generator;
mod import;
mod model;
mod properties;
mod streams;
mod wallets;

use farthing_ledger::RequestBuilder;
use farthing_ledger::billing::Command;

fn request(commands: &[Command<'_>]) -> Vec<u8> {
    let mut items = Vec::new();
    commands.iter().for_each(|it| it.write_to(&mut items));
    let count = commands.iter().map(Command::item_count).sum();
    RequestBuilder::new(b"client/shop")
        .billing(count, &items)
        .finish()
        .unwrap()
}
