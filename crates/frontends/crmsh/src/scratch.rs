//! A CIB in a temporary file, for a tool that reads one.

use xml::Document;

pub struct Scratch(tempfile::TempPath);

impl Scratch {
    pub fn of(cib: &Document) -> std::io::Result<Scratch> {
        let path = tempfile::Builder::new().suffix(".xml").tempfile()?.into_temp_path();
        std::fs::write(&path, cib.to_string())?;
        Ok(Scratch(path))
    }

    pub fn path(&self) -> &str {
        self.0.to_str().unwrap_or_default()
    }
}
