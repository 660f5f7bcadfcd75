//! TLS for service checks. Any certificate is accepted: the connection stays on this host, and no restart would renew one.

use std::io;
use std::sync::Arc;

use change::service_check::Host;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::client::{Failure, rejected, unusable};
use crate::remote::certificates::provider;

pub(super) async fn connect(stream: TcpStream, host: &Host) -> io::Result<TlsStream<TcpStream>> {
    let name = match host {
        Host::Address(address) => ServerName::from(*address),
        name => ServerName::try_from(name.to_string()).map_err(io::Error::other)?,
    };
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    let builder = builder.map_err(io::Error::other)?.dangerous();
    let config = builder.with_custom_certificate_verifier(Arc::new(AnyCertificate)).with_no_client_auth();
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}

/// A server with which no parameters can be agreed is not broken, and a restart would not help.
pub(super) fn failure(error: io::Error) -> Failure {
    use rustls::AlertDescription::{HandshakeFailure, InsufficientSecurity, ProtocolVersion};
    match error.get_ref().and_then(|it| it.downcast_ref()) {
        Some(
            Error::PeerIncompatible(_)
            | Error::AlertReceived(HandshakeFailure | InsufficientSecurity | ProtocolVersion),
        ) => unusable(
            "the server accepts none of the check's TLS settings (TLS 1.2 or 1.3; AES-GCM or ChaCha20; X25519, P-256 or P-384; \
             no client certificate): allow them, or use a script that calls curl",
        ),
        _ => rejected(format!("TLS: {error}")),
    }
}

#[derive(Debug)]
struct AnyCertificate;

type Signature = Result<HandshakeSignatureValid, Error>;

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Signature {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Signature {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        // no signature is verified, so the library need not know the algorithm
        let more = vec![SignatureScheme::ECDSA_NISTP521_SHA512, SignatureScheme::ED448];
        [provider().signature_verification_algorithms.supported_schemes(), more].concat()
    }
}
