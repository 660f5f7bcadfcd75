//! How a command answers: text for people, or JSON for programs.

#[derive(Debug, clap::Args)]
pub struct Format {
    /// Print the output as JSON
    #[arg(long)]
    json: bool,
    /// Output format: text or json
    #[arg(long, value_name = "FORMAT", value_parser = ["text", "json"])]
    output_as: Option<String>,
}

impl Format {
    pub fn is_json(&self) -> bool {
        self.json || self.output_as.as_deref() == Some("json")
    }
}

// what a read-only command looks at
#[derive(Debug, clap::Args)]
pub struct Saved {
    /// A saved CIB, a folder of scheduler inputs, or an archive of crm_report, crm report or sos report
    #[arg(short = 'x', long, value_name = "FILE")]
    pub xml_file: Option<std::path::PathBuf>,
}

impl Saved {
    pub fn open(&self) -> Result<commands::source::Source, commands::Problem> {
        commands::source::Source::open(self.xml_file.as_deref())
    }
}
