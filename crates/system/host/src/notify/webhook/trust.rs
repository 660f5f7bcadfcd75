//! Which certificates of webhooks and proxies are accepted. The rules are curl's, which are wider than those of browsers.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

/// The trust store on Debian, RHEL and SUSE.
const BUNDLES: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"];

/// OpenSSL also finds the files in it that are named by a hash, such as `5ed36f99.0`.
const FOLDER: &str = "/etc/ssl/certs";

/// The encoded object identifier of a common name.
const COMMON_NAME: [u8; 5] = [6, 3, 0x55, 4, 3];

pub(super) type Store = Vec<CertificateDer<'static>>;

pub(super) fn of_host() -> Store {
    read(BUNDLES.iter().map(PathBuf::from).find(|it| it.exists()), Path::new(FOLDER))
}

pub(super) fn read(bundle: Option<PathBuf>, folder: &Path) -> Store {
    let is_hashed = |it: &PathBuf| it.extension().and_then(|it| it.to_str()?.parse::<u8>().ok()).is_some();
    let hashed =
        std::fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path()).filter(is_hashed);
    let files = bundle.into_iter().chain(hashed).filter_map(|it| std::fs::read(it).ok());
    files.flat_map(|it| Vec::from_iter(CertificateDer::pem_slice_iter(&it).flatten())).collect()
}

pub(super) fn config(store: Store) -> Result<ClientConfig, Error> {
    let (provider, mut roots) = (crate::tls::provider(), RootCertStore::empty());
    roots.add_parsable_certificates(store.iter().cloned());
    let verifier = Verifier { store, roots, algorithms: provider.signature_verification_algorithms };
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    Ok(builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier)).with_no_client_auth())
}

/// In words that name no host.
pub(super) fn explained(error: &Error) -> &'static str {
    use CertificateError::*;
    let Error::InvalidCertificate(problem) = error else { return "the TLS handshake has failed" };
    match problem {
        _ if is_untrusted(error) => "its certificate is not from an authority that this host trusts",
        NotValidForName | NotValidForNameContext { .. } => "its certificate is for another name",
        Expired | ExpiredContext { .. } => "its certificate has expired",
        NotValidYet | NotValidYetContext { .. } => "its certificate is not valid yet; check the clocks",
        _ if detail(error) == Some(&webpki::Error::UnsupportedCertVersion) => {
            "its certificate has the old X.509 version 1; issue one with a subjectAltName"
        }
        _ => "its certificate is invalid",
    }
}

fn detail(error: &Error) -> Option<&webpki::Error> {
    let Error::InvalidCertificate(CertificateError::Other(other)) = error else { return None };
    other.0.downcast_ref()
}

/// `openssl req -x509` marks a server's own certificate as that of an authority. webpki checks the dates before either problem.
fn is_untrusted(error: &Error) -> bool {
    *error == CertificateError::UnknownIssuer.into()
        || detail(error) == Some(&webpki::Error::CaUsedAsEndEntity)
}

fn has_common_name(certificate: &CertificateDer<'_>, name: &str) -> bool {
    let Ok(certificate) = webpki::EndEntityCert::try_from(certificate) else { return false };
    let subject = certificate.subject();
    let start = subject.windows(COMMON_NAME.len()).rposition(|it| it == COMMON_NAME);
    let Some([_tag, length, rest @ ..]) = start.map(|it| &subject[it + COMMON_NAME.len()..]) else {
        return false;
    };
    rest.get(..usize::from(*length)).is_some_and(|it| it.eq_ignore_ascii_case(name.as_bytes()))
}

#[derive(Debug)]
struct Verifier {
    store: Store,
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(own)?;
        let is_stored = |it: &CertificateDer<'_>| self.store.iter().any(|stored| **stored == **it);
        match verify_server_cert_signed_by_trust_anchor(
            &parsed,
            &self.roots,
            intermediates,
            now,
            self.algorithms.all,
        ) {
            Err(error) if !(is_untrusted(&error) && is_stored(own)) => return Err(error),
            _ => {}
        }
        match verify_server_name(&parsed, name) {
            // Without alternative names, the common name counts. webpki applies no intermediate's name constraints to it.
            Err(Error::InvalidCertificate(CertificateError::NotValidForNameContext {
                presented, ..
            })) if presented.is_empty()
                && intermediates.iter().all(is_stored)
                && has_common_name(own, &name.to_str()) => {}
            result => result?,
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
