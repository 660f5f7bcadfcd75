//! The values that `cibsecret` keeps out of the CIB (rule 4.12.1). Another thread reads them, because their disk may hang.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

use md5::{Digest, Md5};
use tokio::sync::Semaphore;

/// Threads that may be waiting for the disk.
static READERS: Semaphore = Semaphore::const_new(4);

/// Masking reads all files. One that hangs must not use up the threads of the agents.
static LISTER: Semaphore = Semaphore::const_new(1);

/// The stashed ones of these parameters, each with its value if that can be read. `None` if the disk does not respond in time.
pub(crate) async fn read(
    directory: &Path,
    resource: &str,
    parameters: &BTreeMap<String, String>,
    timeout: Duration,
) -> Option<BTreeMap<String, Option<String>>> {
    let stashed = parameters.iter().filter(|(_, value)| *value == api::STASHED);
    let names = Vec::from_iter(stashed.map(|(name, _)| name.clone()));
    if names.is_empty() {
        return Some(BTreeMap::new());
    }
    let (directory, resource) = (directory.to_owned(), resource.to_owned());
    let work =
        move || names.iter().map(|name| (name.clone(), read_one(&directory, &resource, name))).collect();
    on_disk(&READERS, timeout, work).await
}

async fn on_disk<T: Send + 'static>(
    threads: &'static Semaphore,
    timeout: Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let values = async {
        let turn = threads.acquire().await;
        let work = move || {
            let _turn = turn;
            work()
        };
        tokio::task::spawn_blocking(work).await.ok()
    };
    tokio::time::timeout(timeout, values).await.ok()?
}

/// [`stashed_values`], or `None` if the disk does not respond in time.
pub async fn stashed_values_within(directory: &Path, timeout: Duration) -> Option<Vec<(String, String)>> {
    let directory = directory.to_owned();
    on_disk(&LISTER, timeout, move || stashed_values(&directory)).await
}

/// The names and values of all stashed parameters below `directory`, so that texts can be masked. It blocks on the disk.
pub fn stashed_values(directory: &Path) -> Vec<(String, String)> {
    let folders = fs::read_dir(directory).into_iter().flatten().flatten();
    let files = folders.flat_map(|folder| fs::read_dir(folder.path()).into_iter().flatten().flatten());
    files
        .map(|file| file.path())
        .filter(|path| path.extension().is_none_or(|it| it != "sign"))
        .filter_map(|path| Some((path.file_name()?.to_str()?.to_owned(), fs::read_to_string(&path).ok()?)))
        .map(|(name, text)| (name, text.trim_end().to_owned()))
        .collect()
}

fn read_one(directory: &Path, resource: &str, parameter: &str) -> Option<String> {
    if [resource, parameter].iter().any(|part| part.contains('/') || part.starts_with('.')) {
        return None;
    }
    let file = directory.join(resource).join(parameter);
    let value = fs::read_to_string(&file).ok()?;
    let signature = fs::read_to_string(format!("{}.sign", file.display())).ok()?;
    let value = value.trim_end();
    let digest: String = Md5::digest(value).iter().map(|byte| format!("{byte:02x}")).collect();
    (digest == signature.trim()).then(|| value.to_owned())
}
