//! What a failed handshake means to the one who calls.

use rustls::{AlertDescription, CertificateError, Error};

/// What went wrong, and what to do about it.
pub(crate) fn explain(error: &std::io::Error) -> Option<String> {
    let inner = error.get_ref()?.downcast_ref::<Error>()?;
    Some(match inner {
        Error::AlertReceived(alert) => {
            format!("the node refuses the certificate: {}", alerted(*alert))
        }
        Error::InvalidCertificate(why) => {
            format!("the node's certificate is not accepted: {}", shown(why))
        }
        Error::InvalidMessage(_) => {
            "the server does not use TLS: it is not a node, or was started with --insecure"
                .to_owned()
        }
        _ => return None,
    })
}

fn alerted(alert: AlertDescription) -> String {
    match alert {
        AlertDescription::CertificateExpired => {
            "it has expired or is not valid yet; renew it, or check the clocks".to_owned()
        }
        AlertDescription::CertificateRevoked => "it was revoked".to_owned(),
        AlertDescription::UnknownCA => {
            "this listener does not trust its CA; clients and nodes have different CAs".to_owned()
        }
        AlertDescription::UnsupportedCertificate => "it was not issued for this use".to_owned(),
        AlertDescription::CertificateUnknown => {
            "its identity is not allowed on this cluster's listener".to_owned()
        }
        AlertDescription::DecryptError => "its key or signature is too weak or invalid".to_owned(),
        AlertDescription::CertificateRequired => "none was presented".to_owned(),
        other => format!("{other:?}"),
    }
}

fn shown(why: &CertificateError) -> String {
    match why {
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
            "it has expired".to_owned()
        }
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            "it is not valid yet; check the clocks".to_owned()
        }
        CertificateError::Revoked => "it was revoked".to_owned(),
        CertificateError::UnknownIssuer => "its CA is not in ca.pem".to_owned(),
        other => other.to_string(),
    }
}
