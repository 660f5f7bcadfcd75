//! Keys and certificates. Who somebody is, is told by the key: names in certificates are for people.

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose,
};
use rustls::pki_types::CertificateDer;

use crate::Secret;

/// How long a host's certificate lives, and how long before its end it is renewed.
pub const LIFETIME_DAYS: i64 = 90;
pub const RENEWAL_DAYS: i64 = 30;

const DAY: i64 = 24 * 60 * 60 * 1000;

pub type Result<T> = std::result::Result<T, rcgen::Error>;

pub fn new_key() -> Result<Secret> {
    Ok(KeyPair::generate()?.serialize_der().into())
}

/// The certificate of a new authority.
pub fn authority(key: &Secret) -> Result<Secret> {
    let certificate = authority_parameters().self_signed(&pair(key)?)?;
    Ok(certificate.der().as_ref().into())
}

/// A host's certificate, valid from a day before `now` (milliseconds), as clocks differ.
pub fn certificate(name: &str, key: &Secret, authority_key: &Secret, now: i64) -> Result<Secret> {
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = called(name);
    parameters.not_before = date(now - DAY);
    parameters.not_after = date(now + LIFETIME_DAYS * DAY);
    parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    parameters.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    let issuer = Issuer::new(authority_parameters(), pair(authority_key)?);
    Ok(parameters.signed_by(&pair(key)?, &issuer)?.der().as_ref().into())
}

/// By what a host is recognized: the digest of its public key. `None` if this is no certificate.
pub fn pin(certificate: &[u8]) -> Option<String> {
    let certificate = CertificateDer::from(certificate);
    let parsed = webpki::EndEntityCert::try_from(&certificate).ok()?;
    Some(crate::secret::digest(&parsed.subject_public_key_info()))
}

fn authority_parameters() -> CertificateParams {
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = called("Systole hosts");
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    parameters
}

fn pair(key: &Secret) -> Result<KeyPair> {
    KeyPair::try_from(key.bytes())
}

fn called(name: &str) -> DistinguishedName {
    let mut distinguished = DistinguishedName::new();
    distinguished.push(DnType::CommonName, name);
    distinguished
}

fn date(time: i64) -> time::OffsetDateTime {
    time::OffsetDateTime::from_unix_timestamp(time / 1000).unwrap_or(time::OffsetDateTime::UNIX_EPOCH)
}
