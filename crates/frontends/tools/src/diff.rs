//! `crm_diff`: the difference of two configurations as a patch set, and its application (rules 5a.14.1, 5c.7).

use std::process::ExitCode;

use cib::patchset::{Options, Patchset};
use cib::refusal::RefusalCode;
use commands::options::{Given, Table, flag, old_flag, value};
use commands::output::Output;
use commands::{Problem, exit, tool, usage};
use xml::Document;

pub const TABLE: Table = Table {
    tool: "crm_diff",
    effect: commands::Effect::Reads,
    about: "compare two configurations, or apply a patch set",
    options: &[
        value('o', "original", "FILE", "The first configuration; '-' is standard input"),
        value('O', "original-string", "XML", "The first configuration as text"),
        value('n', "new", "FILE", "Compare with this configuration; '-' is standard input"),
        value('N', "new-string", "XML", "Compare with this configuration as text"),
        value('p', "patch", "FILE", "Apply this patch set to the first configuration"),
        flag('c', "cib", "Include versions and a digest of the result"),
        flag('u', "no-version", "Ignore and omit versions"),
        old_flag('s', "stdin", "stdin"),
    ],
    examples: &[
        "crm_diff --original old.xml --new new.xml > change.xml     (exit code 1: they differ)",
        "crm_diff --original old.xml --patch change.xml > patched.xml",
        "cibadmin -Q | crm_diff --no-version -o old.xml -n -",
    ],
};

/// The inputs differ.
const DIFFERENT: u8 = 1;

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, carry_out)
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    commands::hint::ignored(&given.words);
    if given.has("cib") && given.has("no-version") {
        return Err(usage("-u/--no-version incompatible with -c/--cib"));
    }
    let is_patch = given.has("patch");
    let original = source(given, "original-string", &["original"])
        .ok_or_else(|| usage("Either --original or --original-string must be specified"))?;
    let other = source(given, "new-string", &["new", "patch"])
        .ok_or_else(|| usage("Either --new, --new-string, or --patch must be specified"))?;
    let original = input(original, "original")?;
    let other = input(other, if is_patch { "patch" } else { "new" })?;
    if is_patch {
        return apply(&original, &other, given.has("cib"), out);
    }
    compare(&original, &other, given, out)
}

/// Where an input is: in a text, or in the last file that is named.
enum Source<'g> {
    Text(&'g str),
    File(&'g str),
}

fn source<'g>(given: &'g Given, string: &str, files: &[&'static str]) -> Option<Source<'g>> {
    if let Some(text) = given.value(string) {
        return Some(Source::Text(text));
    }
    if given.has("stdin") {
        return Some(Source::File("-"));
    }
    given.value(given.last_of(files)?).map(Source::File)
}

fn input(source: Source<'_>, what: &str) -> Result<Document, Problem> {
    let failed = || Problem::new(exit::DATA, format!("Failed to parse {what} XML"));
    let text = match source {
        Source::Text(text) => text.to_owned(),
        Source::File(path) => commands::text_file::read(path.as_ref())
            .inspect_err(|error| commands::hint::unreadable(path, error))
            .map_err(|_| failed())?,
    };
    Document::parse(&text).inspect_err(commands::hint::unparsable).map_err(|_| failed())
}

fn compare(original: &Document, new: &Document, given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let (old_root, new_root) = (original.name(original.root()), new.name(new.root()));
    if old_root != new_root {
        let message = format!(
            "a '{old_root}' and a '{new_root}' cannot be compared: the outermost elements must have the same name"
        );
        return Err(Problem::new(exit::DATA, message));
    }
    let options = Options { versions: !given.has("no-version"), digest: given.has("cib") };
    let Some(patch) = Patchset::classic(original, new, options) else { return Ok(0) };
    let text = patch.to_document().to_pretty();
    out.block(&text);
    out.xml.literal("patchset", &[], &text);
    Ok(DIFFERENT)
}

/// Versions must fit only where whole CIBs are meant.
fn apply(original: &Document, patch: &Document, versions: bool, out: &mut Output) -> Result<u8, Problem> {
    let refused = |mut refusal: cib::refusal::Refusal| {
        // whatever is wrong with the result, the patch does not fit
        if refusal.code == RefusalCode::DigestMismatch {
            refusal.code = RefusalCode::PatchFailed;
        }
        Problem::refused(refusal.code, refusal.to_string()).context("Could not apply patch")
    };
    let mut patch = Patchset::parse(patch).map_err(refused)?;
    if !versions {
        patch.source = None;
    }
    let text = patch.apply(original).map_err(refused)?.to_pretty();
    out.block(&text);
    out.xml.literal("updated", &[], &text);
    Ok(0)
}
