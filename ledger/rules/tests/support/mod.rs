//! What the tests share: applying an entry to a view that knows only what was announced.

pub(crate) use farthing_models::commands::step;
