//! The files: one a parameter with its value, and one beside it with the value's digest. Only root reads them.

use std::fs;
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use commands::Problem;

/// The directory of the secrets of one node.
pub struct Store {
    pub directory: PathBuf,
}

impl Store {
    /// Where the daemon that this command talks to looks for them.
    pub fn of_this_host() -> Store {
        Store { directory: commands::place::node_paths().secrets }
    }

    fn file(&self, resource: &str, parameter: &str) -> PathBuf {
        self.directory.join(resource).join(parameter)
    }

    fn digest_file(&self, resource: &str, parameter: &str) -> PathBuf {
        self.directory.join(resource).join(format!("{parameter}.sign"))
    }

    pub fn value(&self, resource: &str, parameter: &str) -> Result<String, Problem> {
        read(&self.file(resource, parameter))
    }

    pub fn digest(&self, resource: &str, parameter: &str) -> Result<String, Problem> {
        read(&self.digest_file(resource, parameter))
    }

    /// Writes value and digest. The digest comes last: a value without the right one is not used.
    pub fn set(&self, resource: &str, parameter: &str, value: &str) -> Result<(), Problem> {
        let folder = self.directory.join(resource);
        commands::copies::refuse_to_write(&folder)?;
        let mut builder = fs::DirBuilder::new();
        let made = builder.recursive(true).mode(0o700).create(&folder);
        made.map_err(|error| failed("create", &folder, &error))?;
        write(&self.file(resource, parameter), value)?;
        write(&self.digest_file(resource, parameter), &digest_of(value))
    }

    pub fn remove(&self, resource: &str, parameter: &str) -> Result<(), Problem> {
        for path in [self.digest_file(resource, parameter), self.file(resource, parameter)] {
            commands::copies::refuse_to_write(&path)?;
            match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(failed("remove", &path, &error));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

pub fn digest_of(value: &str) -> String {
    cib::digest::md5(value)
}

fn read(path: &Path) -> Result<String, Problem> {
    let text = fs::read_to_string(path).map_err(|error| failed("read", path, &error))?;
    Ok(text.trim_end().to_owned())
}

fn write(path: &Path, text: &str) -> Result<(), Problem> {
    platform::atomic_file::replace(path, format!("{text}\n").as_bytes(), 0o600, |file| {
        file.set_permissions(fs::Permissions::from_mode(0o600))?;
        file.sync_all()
    })
    .map_err(|error| failed("write", path, &error))
}

fn failed(what: &str, path: &Path, error: &io::Error) -> Problem {
    let code = if error.kind() == io::ErrorKind::PermissionDenied { 4 } else { super::code::OS_FILE };
    let hint = match error.kind() {
        io::ErrorKind::PermissionDenied => " (run this as root)",
        io::ErrorKind::NotFound => " (is the secret on another node only? 'cibsecret sync' there copies it)",
        _ => "",
    };
    Problem::new(code, format!("cannot {what} {}: {error}{hint}", path.display()))
}
