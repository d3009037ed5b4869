//! Has no code; see its manifest.
