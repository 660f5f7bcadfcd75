//! Manual pages, generated from the declarations of the commands.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use clap::{Command, CommandFactory};
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

/// Writes `NAME.8` for each name, and `NAME-COMMAND.8` for the commands of `systole` and `pcs`.
pub fn write(directory: &Path, names: &[String]) -> io::Result<()> {
    std::fs::create_dir_all(directory)?;
    names.iter().try_for_each(|name| match name.as_str() {
        "pcs" => pcs_pages(directory),
        "systole" => clap_pages(directory, crate::Arguments::command()),
        "pacemakerd" => clap_pages(directory, crate::daemons::describe_pacemakerd()),
        _ => {
            let unknown = || io::Error::other(format!("there is no manual page for {name}"));
            clap_pages(directory, tools::describe(name).ok_or_else(unknown)?)
        }
    })
}

/// Creates a page with its title and name.
fn create(directory: &Path, name: &str, about: &str) -> io::Result<File> {
    let mut page = File::create(directory.join(format!("{name}.8")))?;
    Roff::new()
        .control("TH", [&name.to_uppercase(), "8", "\"\"", concat!("Systole ", env!("CARGO_PKG_VERSION"))])
        // a hyphenated option could not be copied
        .control("nh", [])
        .control("ad", ["l"])
        .control("SH", ["NAME"])
        .text([roman(format!("{name} - {about}"))])
        .to_writer(&mut page)?;
    Ok(page)
}

fn clap_pages(directory: &Path, program: Command) -> io::Result<()> {
    let mut program = program.disable_help_subcommand(true);
    program.build();
    let mut page = create(directory, program.get_name(), &about(&program))?;
    sections(&program, &mut page)?;
    if program.has_subcommands() {
        Man::new(program.clone()).section("8").render_subcommands_section(&mut page)?;
    }
    for command in subcommands(&program) {
        let name = format!("{}-{}", program.get_name(), command.get_name());
        let mut page = create(directory, &name, &about(command))?;
        sections(command, &mut page)?;
        nested(command, &mut page)?;
    }
    Ok(())
}

fn about(command: &Command) -> String {
    command.get_about().unwrap_or_default().to_string()
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|it| !it.is_hide_set())
}

fn sections(command: &Command, page: &mut dyn Write) -> io::Result<()> {
    let man = Man::new(command.clone());
    man.render_synopsis_section(page)?;
    if command.get_long_about().is_some() {
        man.render_description_section(page)?;
    }
    man.render_options_section(page)?;
    // clap_mangen would join the examples into one paragraph
    let notes = command.get_after_long_help().or(command.get_after_help()).unwrap_or_default().to_string();
    match notes.strip_prefix("Examples:\n") {
        Some(examples) => verbatim("EXAMPLES", examples, page),
        None => verbatim("NOTES", &notes, page),
    }
}

/// Subcommands are sections of their parent's page.
fn nested(parent: &Command, page: &mut File) -> io::Result<()> {
    for command in subcommands(parent) {
        let title = command.get_bin_name().unwrap_or_default().to_uppercase();
        Roff::new().control("SH", [title.as_str()]).text([roman(about(command))]).to_writer(page)?;
        let mut text = Vec::new();
        sections(command, &mut text)?;
        page.write_all(String::from_utf8_lossy(&text).replace("\n.SH ", "\n.SS ").as_bytes())?;
        nested(command, page)?;
    }
    Ok(())
}

fn verbatim(heading: &str, text: &str, page: &mut dyn Write) -> io::Result<()> {
    if text.trim().is_empty() {
        return Ok(());
    }
    Roff::new()
        .control("SH", [heading])
        .control("nf", [])
        .text([roman(text)])
        .control("fi", [])
        .to_writer(page)
}

fn pcs_pages(directory: &Path) -> io::Result<()> {
    let mut page = create(directory, "pcs", pcs::usage::ABOUT)?;
    let mut roff = Roff::new();
    roff.control("SH", ["SYNOPSIS"]).text([bold("pcs "), roman(pcs::usage::SYNTAX)]);
    roff.control("SH", ["OPTIONS"]);
    for (option, about) in pcs::usage::OPTIONS {
        item(&mut roff, option, about);
    }
    roff.control("SH", ["COMMANDS"]);
    for group in pcs::GROUPS {
        item(&mut roff, &format!("pcs-{}(8)", group.name), group.summary);
        pcs_group_page(directory, group)?;
    }
    roff.to_writer(&mut page)?;
    verbatim("EXAMPLES", &pcs::usage::EXAMPLES.join("\n"), &mut page)
}

fn pcs_group_page(directory: &Path, group: &pcs::Group) -> io::Result<()> {
    let mut page = create(directory, &format!("pcs-{}", group.name), group.summary)?;
    let mut roff = Roff::new();
    roff.control("SH", ["SYNOPSIS"]).text([bold(format!("pcs {} ", group.name)), roman(group.syntax)]);
    roff.control("SH", ["DESCRIPTION"]).text([roman(group.about)]);
    roff.control("SH", ["COMMANDS"]);
    for entry in group.entries() {
        item(&mut roff, entry.syntax, entry.about);
        roff.control("br", []).text([roman("Example: "), roman(entry.example)]);
    }
    roff.to_writer(&mut page)?;
    verbatim("EXAMPLES", &group.examples.join("\n"), &mut page)
}

fn item(roff: &mut Roff, term: &str, description: &str) {
    let term = term.split_whitespace().collect::<Vec<_>>().join(" ");
    roff.control("TP", []).text([bold(term)]).text([roman(description)]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_for_users_has_a_page() {
        let directory = tempfile::tempdir().unwrap();
        let mut names: Vec<_> =
            crate::linked_names().into_iter().chain(["systole"]).map(str::to_owned).collect();
        names.retain(|name| !name.starts_with("pacemaker-") && name != "dlm_stonith");
        write(directory.path(), &names).unwrap();
        for (name, text) in [
            ("systole", "systole-status(8)"),
            ("systole-cluster", "SYSTOLE CLUSTER JOIN"),
            ("crm_resource", "--dry-run"),
            ("crm_mon.cgi", "--group-by-node"),
            ("crm_simulate", "--in-place"),
            ("pcs", "pcs-resource(8)"),
            ("pcs-resource", "Example: pcs resource create"),
        ] {
            let page = std::fs::read_to_string(directory.path().join(format!("{name}.8"))).unwrap();
            assert!(page.replace("\\-", "-").contains(text), "{page}");
        }
        assert!(!directory.path().join("systole-internal.8").exists());
    }
}
