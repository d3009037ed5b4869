//! The command line `farthing`; its commands are in `farthing-commands`.

#[cfg(feature = "connectors")]
mod connectors;

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    farthing_support::private::restrict_new_files();
    #[cfg(feature = "connectors")]
    connectors::ALL.install();
    farthing_commands::cli::main_with_version(farthing_version::version!())
}
