//! The configuration and key of a booth instance, as hosts hand them to each other. Only files directly in `/etc/booth`
//! are read or written.

use std::io;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{Places, Secret, files};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Booth {
    name: String,
    pub configuration: String,
    /// The content of its `authfile`, if that is in `/etc/booth`.
    pub key: Option<Secret>,
}

impl Booth {
    pub fn read(places: &Places, name: &str) -> io::Result<Booth> {
        let path = file(places, &format!("{name}.conf"))?;
        let configuration = std::fs::read_to_string(&path).map_err(files::named(&path))?;
        let key =
            key_file(places, &configuration).map(|path| std::fs::read(&path).map_err(files::named(&path)));
        Ok(Booth { name: name.to_owned(), configuration, key: key.transpose()?.map(Secret::from) })
    }

    pub fn write(&self, places: &Places) -> io::Result<()> {
        let path = file(places, &format!("{}.conf", self.name))?;
        if let Some((path, key)) = key_file(places, &self.configuration).zip(self.key.as_ref()) {
            files::replace(&path, key.bytes(), files::PRIVATE, None)
                .and_then(|()| platform::users::give_to_cluster_user(&path))
                .map_err(files::named(&path))?;
        }
        files::replace(&path, self.configuration.as_bytes(), 0o644, None).map_err(files::named(&path))
    }
}

fn file(places: &Places, name: &str) -> io::Result<PathBuf> {
    match name.is_empty() || name.contains('/') || name.starts_with('.') {
        true => Err(io::Error::other(format!("{name:?} cannot be the name of a file in /etc/booth"))),
        false => Ok(places.booth().join(name)),
    }
}

fn key_file(places: &Places, configuration: &str) -> Option<PathBuf> {
    let mut settings = configuration.lines().filter_map(|line| line.split_once('='));
    let (_, value) = settings.rfind(|(name, _)| name.trim() == "authfile")?;
    file(places, value.trim().trim_matches('"').strip_prefix("/etc/booth/")?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_of_booths_folder_are_handed_on() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let booth = |name: &str, key: &str| Booth {
            name: name.to_owned(),
            configuration: format!("authfile = {key}\n"),
            key: Some(vec![7].into()),
        };
        booth("a", "/etc/booth/k").write(&places).unwrap();
        assert_eq!(Booth::read(&places, "a").unwrap(), booth("a", "/etc/booth/k"));
        booth("b", "/etc/booth/../k").write(&places).unwrap();
        assert!(Booth::read(&places, "b").unwrap().key.is_none() && !root.path().join("etc/k").exists());
        assert!(booth("../c", "").write(&places).is_err());
    }
}
