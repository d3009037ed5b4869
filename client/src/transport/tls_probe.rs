//! Recognises a TLS server, which a plaintext gRPC client sees only as a broken connection.

use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const TIMEOUT: Duration = Duration::from_secs(2);
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// The first two bytes of a TLS alert record: content type and major version.
const TLS_ALERT: u16 = 0x1503;

/// Whether the endpoint responds to plaintext with a TLS alert.
pub(super) async fn uses_tls(address: &str) -> bool {
    let response = tokio::time::timeout(TIMEOUT, first_bytes(address)).await;
    matches!(response, Ok(Ok(TLS_ALERT)))
}

async fn first_bytes(address: &str) -> std::io::Result<u16> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(HTTP2_PREFACE).await?;
    stream.read_u16().await
}
