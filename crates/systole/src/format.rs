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
