//! How a command answers: text for people, or JSON for programs.

#[derive(Debug, clap::Args)]
pub struct Format {
    /// The answer as JSON
    #[arg(long)]
    json: bool,
    /// Format of the answer: text or json
    #[arg(long, value_name = "FORMAT", value_parser = ["text", "json"])]
    output_as: Option<String>,
}

impl Format {
    pub fn is_json(&self) -> bool {
        self.json || self.output_as.as_deref() == Some("json")
    }
}
