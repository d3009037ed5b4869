//! The command line `farthing`; everything is in the library.

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    farthing_support::private::restrict_new_files();
    farthing_cluster::cli::main_with_version(farthing_version::version!())
}
