//! TLS 1.3 with certificates on both sides (rule 4.72.3). As in Pacemaker, the chain is checked and the host name is not
//! (rule 4.91.5).

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, ServerConfig,
    SignatureScheme,
};

/// The contents of the files that the host's settings name.
pub(super) struct Certificates {
    authorities: Arc<RootCertStore>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
    revoked: Vec<CertificateRevocationListDer<'static>>,
}

impl Certificates {
    /// None unless all three files are named: the host then uses the shared key.
    pub(super) fn of_host() -> Result<Option<Certificates>, String> {
        if !["ca_file", "cert_file", "key_file"].into_iter().all(|name| super::setting(name).is_some()) {
            return Ok(None);
        }
        let mut authorities = RootCertStore::empty();
        for authority in read("ca_file")? {
            authorities.add(authority).map_err(|error| format!("PCMK_ca_file: {error}"))?;
        }
        let (chain, revoked, authorities) = (read("cert_file")?, read("crl_file")?, Arc::new(authorities));
        Ok(read("key_file")?.pop().map(|key| Certificates { authorities, chain, key, revoked }))
    }

    pub(super) fn client(self) -> Result<ClientConfig, String> {
        let verifier = WebPkiServerVerifier::builder_with_provider(self.authorities, provider())
            .with_crls(self.revoked)
            .allow_unknown_revocation_status()
            .build()
            .map_err(unusable)?;
        ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .map_err(unusable)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(AnyName(verifier)))
            .with_client_auth_cert(self.chain, self.key)
            .map_err(unusable)
    }

    pub(super) fn server(self) -> Result<ServerConfig, String> {
        let verifier = WebPkiClientVerifier::builder_with_provider(self.authorities, provider())
            .with_crls(self.revoked)
            .allow_unknown_revocation_status()
            .build()
            .map_err(unusable)?;
        let mut config = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .map_err(unusable)?
            .with_client_cert_verifier(verifier)
            .with_single_cert(self.chain, self.key)
            .map_err(unusable)?;
        config.send_tls13_tickets = 0;
        Ok(config)
    }
}

fn unusable(error: impl std::fmt::Display) -> String {
    format!(
        "the certificates cannot be used ({error}): PCMK_cert_file must be X.509 version 3 and match PCMK_key_file, and \
         PCMK_crl_file must be a version 2 list"
    )
}

/// The PEM objects in the file that a setting names: at least one, or none if it is not set.
fn read<T: PemObject>(setting: &str) -> Result<Vec<T>, String> {
    let Some(path) = super::setting(setting) else { return Ok(Vec::new()) };
    match T::pem_file_iter(&path).and_then(Iterator::collect::<Result<Vec<T>, _>>) {
        Ok(all) if all.is_empty() => {
            Err(format!("PCMK_{setting}: {path} contains nothing of that kind in PEM format"))
        }
        Ok(all) => Ok(all),
        Err(error) => Err(format!("PCMK_{setting}: cannot read {path}: {error}")),
    }
}

#[expect(deprecated, reason = "the provider with post-quantum key exchange needs a C build of its own")]
pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// The standard verifier without its last step, the comparison of the host name.
#[derive(Debug)]
struct AnyName(Arc<WebPkiServerVerifier>);

impl ServerCertVerifier for AnyName {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.0.verify_server_cert(certificate, intermediates, name, ocsp, now) {
            Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) => Ok(ServerCertVerified::assertion()),
            other => other,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
