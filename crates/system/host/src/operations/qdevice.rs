//! Certificates of a quorum device, made with Corosync's own tools (rule 6.8).

use std::fs;
use std::io;
use std::path::Path;

use crate::program::output;
use crate::wire::CertificateJob;
use crate::{Places, Secret, files};

const CLIENT: &str = "corosync-qdevice-net-certutil";
const SERVER: &str = "corosync-qnetd-certutil";

/// The names under which Corosync looks certificates up.
const AUTHORITY: &str = "QNet CA";
const CLUSTER: &str = "Cluster Cert";

/// Does one step; gives what the next one needs.
pub fn perform(places: &Places, job: CertificateJob) -> io::Result<Secret> {
    let (client, server) = (places.device_certificates(), places.qnetd_certificates());
    let database = client.to_string_lossy();
    match job {
        CertificateJob::ServerAuthority => return authority(&server),
        CertificateJob::ExportAuthority => return authority(&client),
        CertificateJob::Request { authority, cluster } => {
            create(places, &authority)?;
            output(&[CLIENT, "-r", "-n", plain(&cluster)?])?;
            return read(&client.join("qdevice-net-node.crq"));
        }
        CertificateJob::Sign { request, cluster } => {
            with_file(&[SERVER, "-s", "-n", plain(&cluster)?, "-c"], &request)?;
            return read(&server.join(format!("cluster-{cluster}.crt")));
        }
        CertificateJob::ExportIdentity => {
            let folder = tempfile::tempdir_in(places.state())?;
            let file = folder.path().join("identity");
            output(&["pk12util", "-d", &database, "-W", "", "-n", CLUSTER, "-o", &file.to_string_lossy()])?;
            return read(&file);
        }
        CertificateJob::Accept { certificate } => with_file(&[CLIENT, "-M", "-c"], &certificate)?,
        CertificateJob::Import { authority, identity } => {
            create(places, &authority)?;
            with_file(&[CLIENT, "-m", "-c"], &identity)?;
        }
        CertificateJob::ImportAuthority { authority } => replace_database(places, &authority)?,
        CertificateJob::ImportIdentity { identity } => {
            with_file(&[CLIENT, "-m", "-c"], &identity)?;
            if !has_certificate(places) {
                return Err(io::Error::other(
                    "the input is not the cluster's certificate in PKCS #12 format",
                ));
            }
        }
        CertificateJob::Remove => remove(places)?,
    }
    Ok(Secret::default())
}

pub fn has_certificate(places: &Places) -> bool {
    let database = places.device_certificates();
    database.exists() && output(&["certutil", "-L", "-d", &database.to_string_lossy(), "-n", CLUSTER]).is_ok()
}

pub fn remove(places: &Places) -> io::Result<()> {
    let database = places.device_certificates();
    if database.exists() { fs::remove_dir_all(&database).map_err(files::named(&database)) } else { Ok(()) }
}

fn create(places: &Places, authority: &Secret) -> io::Result<()> {
    remove(places)?;
    with_file(&[CLIENT, "-i", "-c"], authority)
}

/// Keeps the old database if the certificate is invalid; Corosync's tool does not report that.
fn replace_database(places: &Places, certificate: &Secret) -> io::Result<()> {
    let trial = tempfile::tempdir()?;
    let folder = trial.path().to_string_lossy();
    output(&["certutil", "-N", "--empty-password", "-d", &folder])?;
    with_file(&["certutil", "-A", "-d", &folder, "-n", AUTHORITY, "-t", ",,", "-i"], certificate)?;
    create(places, certificate)
}

fn authority(database: &Path) -> io::Result<Secret> {
    output(&["certutil", "-L", "-a", "-d", &database.to_string_lossy(), "-n", AUTHORITY]).map(Secret::from)
}

/// The name becomes part of a file name and of a certificate's subject.
fn plain(cluster: &str) -> io::Result<&str> {
    match !cluster.is_empty() && cluster.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)) {
        true => Ok(cluster),
        false => Err(io::Error::other(format!(
            "the cluster name {cluster:?} cannot be used in a certificate: rename the cluster"
        ))),
    }
}

/// Runs a command whose last word is a private file with this content.
fn with_file(words: &[&str], content: &Secret) -> io::Result<()> {
    let file = tempfile::NamedTempFile::new()?;
    fs::write(file.path(), content.bytes())?;
    output(&[words, &[&file.path().to_string_lossy()]].concat()).map(drop)
}

fn read(path: &Path) -> io::Result<Secret> {
    fs::read(path).map(Secret::from).map_err(files::named(path))
}
