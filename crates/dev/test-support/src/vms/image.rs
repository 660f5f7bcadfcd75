//! The image that virtual machines boot from: Debian's packages of this machine's release. It is kept between runs.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use crate::guard::Guard;
use crate::program::succeed;
use crate::trees::{CACHE, suite};

const SCRIPT: &str = include_str!("image.sh");

/// The image's folder, made if it is not there.
pub fn folder() -> io::Result<PathBuf> {
    let (suite, edition) = (suite()?, BuildHasherDefault::<DefaultHasher>::default().hash_one(SCRIPT));
    let image = Path::new(CACHE).join(format!("{suite}-vm-{edition:016x}"));
    if image.is_dir() {
        return Ok(image);
    }
    println!("making an image for virtual machines in {}", image.display());
    fs::create_dir_all(CACHE)?;
    let partial = image.with_extension(std::process::id().to_string());
    let _guard = Guard::removing([&partial])?;
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/vms/image.sh");
    succeed(Command::new("bash").arg(script).arg(suite).arg(&partial)).map_err(io::Error::other)?;
    // another run may have been faster
    fs::rename(&partial, &image).or_else(|error| if image.is_dir() { Ok(()) } else { Err(error) })?;
    Ok(image)
}
