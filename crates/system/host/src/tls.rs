//! TLS 1.3 between hosts. A host shows its certificate and that of its authority; who asks first does not know them yet
//! and goes by the authority's fingerprint.

use std::sync::{Arc, Mutex, PoisonError};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, ring, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, ServerConfig,
    SignatureScheme,
};

use crate::identity::{Identity, fingerprint};

#[expect(
    deprecated,
    reason = "it has no post-quantum key exchange; the provider that has it needs a C build of its own"
)]
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

fn chain(identity: &Identity) -> Vec<CertificateDer<'static>> {
    let whole = [&identity.certificate, &identity.trust.authority];
    whole.map(|part| CertificateDer::from(part.bytes().to_vec())).into()
}

fn key(identity: &Identity) -> PrivateKeyDer<'static> {
    PrivatePkcs8KeyDer::from(identity.key.bytes().to_vec()).into()
}

/// For who is asked. A certificate is not demanded, since newcomers have none; a wrong one ends the connection.
pub fn server(identity: &Identity) -> Result<ServerConfig, Error> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from(identity.trust.authority.bytes().to_vec()))?;
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider())
        .allow_unauthenticated()
        .build()
        .map_err(|error| Error::General(error.to_string()))?;
    ServerConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_client_cert_verifier(verifier)
        .with_single_cert(chain(identity), key(identity))
}

/// For who asks; without an identity for a newcomer.
pub fn client(identity: Option<&Identity>, authority: Arc<Authority>) -> Result<ClientConfig, Error> {
    let builder = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(authority);
    match identity {
        Some(identity) => builder.with_client_auth_cert(chain(identity), key(identity)),
        None => Ok(builder.with_no_client_auth()),
    }
}

/// The authority that the asked host must belong to.
#[derive(Debug)]
pub struct Authority {
    expected: Option<String>,
    seen: Mutex<Option<String>>,
    provider: Arc<CryptoProvider>,
}

impl Authority {
    /// With this fingerprint; any at all if there is none, to be looked at afterwards.
    pub fn expecting(fingerprint: Option<String>) -> Arc<Authority> {
        Arc::new(Authority { expected: fingerprint, seen: Mutex::default(), provider: provider() })
    }

    /// The fingerprint of the host that answered.
    pub fn seen(&self) -> Option<String> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl ServerCertVerifier for Authority {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let unknown = || Error::InvalidCertificate(CertificateError::UnknownIssuer);
        let authority = others.last().ok_or_else(unknown)?;
        let found = fingerprint(authority);
        *self.seen.lock().unwrap_or_else(PoisonError::into_inner) = Some(found.clone());
        if self.expected.as_ref().is_some_and(|expected| *expected != found) {
            return Err(unknown());
        }
        let anchor = webpki::anchor_from_trusted_cert(authority).map_err(|_| unknown())?;
        let leaf = webpki::EndEntityCert::try_from(certificate).map_err(|_| unknown())?;
        leaf.verify_for_usage(
            self.provider.signature_verification_algorithms.all,
            &[anchor],
            &[],
            now,
            webpki::KeyUsage::server_auth(),
            None,
            None,
        )
        .map_err(|error| match error {
            webpki::Error::CertExpired { .. } => CertificateError::Expired.into(),
            webpki::Error::CertNotValidYet { .. } => CertificateError::NotValidYet.into(),
            _ => unknown(),
        })?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Err(Error::General("only TLS 1.3 is supported".to_owned()))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
