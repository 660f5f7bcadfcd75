//! By what browsers recognize a console that answers on the network: a certificate of its own, or the administrator's.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use rcgen::{CertificateParams, DnType, KeyPair};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

/// How long a certificate that we made lives. Browsers ask their users again for each new one.
const LIFETIME: Duration = Duration::from_secs(800 * 24 * 3600);

/// Its age at which the next one is made.
const RENEWAL: Duration = Duration::from_secs(700 * 24 * 3600);

/// A certificate and its key, as PEM files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pair {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

impl Pair {
    /// The console's own, in a directory that is nobody else's.
    pub fn own(directory: &Path) -> Pair {
        Pair { certificate: directory.join("certificate.pem"), key: directory.join("key.pem") }
    }

    /// Makes them if they are not there or end soon. The key is only for who runs this.
    ///
    /// # Errors
    /// The directory cannot be written.
    pub fn make(&self, names: &[String]) -> io::Result<()> {
        let age = std::fs::metadata(&self.certificate).and_then(|about| about.modified());
        let age = age.map(|since| since.elapsed().unwrap_or_default());
        if age.is_ok_and(|age| age < RENEWAL) && self.key.exists() {
            return Ok(());
        }
        let failed = |error: rcgen::Error| io::Error::other(error.to_string());
        let key = KeyPair::generate().map_err(failed)?;
        let mut about = CertificateParams::new(names).map_err(failed)?;
        about.distinguished_name.push(DnType::CommonName, names.first().map_or("systole", String::as_str));
        about.distinguished_name.push(DnType::OrganizationName, "Systole console");
        let now = SystemTime::now();
        about.not_before = (now - Duration::from_secs(24 * 3600)).into();
        about.not_after = (now + LIFETIME).into();
        let certificate = about.self_signed(&key).map_err(failed)?;
        host::replace_file(&self.key, key.serialize_pem().as_bytes(), host::PRIVATE, None)?;
        host::replace_file(&self.certificate, certificate.pem().as_bytes(), 0o644, None)
    }

    fn read(&self) -> Result<CertifiedKey, String> {
        let of = |path: &Path, error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
        let chain = CertificateDer::pem_file_iter(&self.certificate)
            .and_then(Iterator::collect::<Result<Vec<_>, _>>)
            .map_err(|error| of(&self.certificate, &error))?;
        if chain.is_empty() {
            return Err(of(&self.certificate, &"the file contains no certificate"));
        }
        let key = PrivateKeyDer::from_pem_file(&self.key).map_err(|error| of(&self.key, &error))?;
        let pair = CertifiedKey::from_der(chain, key, &host::tls_provider());
        pair.map_err(|error| format!("{} and {}: {error}", self.certificate.display(), self.key.display()))
    }

    /// What a browser shows as the certificate's SHA-256 fingerprint.
    ///
    /// # Errors
    /// There is none yet.
    pub fn fingerprint(&self) -> Result<String, String> {
        let certificate = CertificateDer::from_pem_file(&self.certificate)
            .map_err(|error| format!("{}: {error}", self.certificate.display()))?;
        let digest = ring::digest::digest(&ring::digest::SHA256, &certificate);
        let pairs: Vec<String> = digest.as_ref().iter().map(|byte| format!("{byte:02X}")).collect();
        Ok(pairs.join(":"))
    }

    /// A sentence if the certificate expires within thirty days.
    pub(crate) fn warning(&self) -> Option<String> {
        self.warning_at(commands::clock::now().timestamp())
    }

    fn warning_at(&self, now: i64) -> Option<String> {
        let end = last_day(&CertificateDer::from_pem_file(&self.certificate).ok()?)?;
        let is_near = end <= commands::clock::universal_time(now + 30 * 24 * 3600);
        is_near.then(|| format!("The certificate of this console is valid only until {end}"))
    }

    fn changed(&self) -> Option<[SystemTime; 2]> {
        let time = |path: &Path| std::fs::metadata(path).and_then(|about| about.modified()).ok();
        Some([time(&self.certificate)?, time(&self.key)?])
    }
}

/// `notAfter` of an X.509 certificate as `YYYY-MM-DD`.
fn last_day(certificate: &[u8]) -> Option<String> {
    const SEQUENCE: u8 = 0x30;
    const UTC_TIME: u8 = 0x17;
    let (_, signed) = der_values(der_values(certificate).next()?.1).next()?;
    // after the signature's algorithm and the issuer
    let (_, validity) = der_values(signed).filter(|(tag, _)| *tag == SEQUENCE).nth(2)?;
    let (tag, time) = der_values(validity).nth(1)?;
    let time = format!("{}{}", if tag == UTC_TIME { "20" } else { "" }, std::str::from_utf8(time).ok()?);
    Some(format!("{}-{}-{}", time.get(..4)?, time.get(4..6)?, time.get(6..8)?))
}

/// Tags and contents of consecutive DER values, as far as they are well-formed.
fn der_values(mut rest: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let (tag, length, after) = match rest {
            [tag, length @ ..=0x7f, after @ ..] | [tag, 0x81, length, after @ ..] => {
                (tag, u16::from(*length), after)
            }
            [tag, 0x82, high, low, after @ ..] => (tag, u16::from_be_bytes([*high, *low]), after),
            _ => return None,
        };
        let content;
        (content, rest) = after.split_at_checked(length.into())?;
        Some((*tag, content))
    })
}

/// How connections are secured. The files are read again when they have changed.
///
/// # Errors
/// They cannot be read, or do not belong together; the text says which.
pub fn security(pair: Pair) -> Result<ServerConfig, String> {
    let first = (pair.changed(), Arc::new(pair.read()?));
    let current = Current { pair, newest: Mutex::new(first) };
    let mut config = ServerConfig::builder_with_provider(host::tls_provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(current));
    // with HTTP/1.1 a browser has six connections, and the seventh page that follows the cluster would hang
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(config)
}

#[derive(Debug)]
struct Current {
    pair: Pair,
    newest: Mutex<(Option<[SystemTime; 2]>, Arc<CertifiedKey>)>,
}

impl ResolvesServerCert for Current {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
        let changed = self.pair.changed();
        if changed.is_some() && newest.0 != changed {
            newest.0 = changed;
            match self.pair.read() {
                Ok(key) => newest.1 = Arc::new(key),
                // one of the two may be written a moment later
                Err(error) => {
                    tracing::warn!(error, "cannot reload the certificate; keeping the previous one")
                }
            }
        }
        Some(newest.1.clone())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_new_console_makes_a_pair_that_fits_and_keeps_it() {
        let folder = tempfile::tempdir().unwrap();
        let pair = Pair::own(folder.path());
        assert!(pair.fingerprint().is_err());
        pair.make(&["node1".to_owned(), "192.0.2.1".to_owned()]).unwrap();
        let fingerprint = pair.fingerprint().unwrap();
        assert_eq!(fingerprint.len(), 95);
        assert_eq!(std::fs::metadata(&pair.key).unwrap().permissions().mode() & 0o777, 0o600);
        security(pair.clone()).unwrap();
        pair.make(&["node1".to_owned()]).unwrap();
        assert_eq!(pair.fingerprint().unwrap(), fingerprint);
    }

    #[test]
    fn the_end_is_announced_thirty_days_before_and_damage_does_no_harm() {
        let folder = tempfile::tempdir().unwrap();
        let pair = Pair::own(folder.path());
        pair.make(&["node1".to_owned()]).unwrap();
        let after =
            |days: i64| pair.warning_at(commands::clock::now().timestamp() + days * 24 * 3600).is_some();
        assert_eq!([0, 768, 771, 900].map(after), [false, false, true, true]);
        let whole = CertificateDer::from_pem_file(&pair.certificate).unwrap().to_vec();
        for at in 0..whole.len() {
            assert_eq!(last_day(&whole[..at]), None);
            for byte in [0, 0x7f, 0x81, 0x82, 0xff] {
                let damaged = [&whole[..at], &[byte], &whole[at + 1..]].concat();
                assert!(last_day(&damaged).is_none_or(|day| day.len() == 10));
            }
        }
    }

    #[test]
    fn files_that_do_not_belong_together_are_refused_by_name() {
        let folder = tempfile::tempdir().unwrap();
        let (one, other) = (Pair::own(folder.path()), Pair::own(&folder.path().join("other")));
        std::fs::create_dir(folder.path().join("other")).unwrap();
        one.make(&["a".to_owned()]).unwrap();
        other.make(&["b".to_owned()]).unwrap();
        let mixed = Pair { certificate: one.certificate, key: other.key };
        let refusal = security(mixed.clone()).unwrap_err();
        assert!(refusal.contains("certificate.pem") && refusal.contains("other/key.pem"), "{refusal}");
        std::fs::write(&mixed.certificate, "nothing").unwrap();
        assert!(security(mixed).unwrap_err().contains("no certificate"));
    }
}
