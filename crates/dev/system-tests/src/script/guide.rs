//! Scripts take their commands from the guides in `docs/guides`.
//!
//! In a guide, the comment `<!-- step: install -->` names the fenced block on the next line. In a script,
//! `node1,node2$ {{postgresql install}}` runs that block of `postgresql.md`, and `{{postgresql install node1=node2}}` replaces a
//! text in it first. The line `include FILE` inserts a file from the script's folder, and takes replacements too.
//!
//! Other pages are named relative to that folder, as in `{{../getting-started add}}`. To compare a block of output with the
//! program, give it to the shell function `is_sample`.

use std::path::Path;
use std::{fs, io};

/// Reads a script, with everything that it refers to.
pub fn load(script: &Path) -> io::Result<String> {
    expand(&read(script)?, script, &test_support::workspace_root().join("docs/guides"))
}

fn expand(text: &str, script: &Path, guides: &Path) -> io::Result<String> {
    let mut expanded = String::new();
    for line in text.lines() {
        let step = line.split_once("{{").and_then(|(before, rest)| Some((before, rest.split_once("}}")?)));
        if let ["include", file, replacements @ ..] = &words(line)[..] {
            expanded +=
                &expand(&replace(&read(&script.with_file_name(file))?, replacements)?, script, guides)?;
        } else if let Some((before, (step, after))) = step
            && let [guide, name, replacements @ ..] = &words(step)[..]
        {
            let page = read(&guides.join(format!("{guide}.md")))?;
            let block = block(&page, name)
                .ok_or_else(|| io::Error::other(format!("{guide}.md has no step {name}")))?;
            // a script continues a command after one space
            expanded += &format!("{before}{}{after}\n", replace(block, replacements)?.replace('\n', "\n "));
        } else {
            expanded += &format!("{line}\n");
        }
    }
    Ok(expanded)
}

fn words(text: &str) -> Vec<&str> {
    text.split(' ').collect()
}

fn read(path: &Path) -> io::Result<String> {
    fs::read_to_string(path).map_err(|error| io::Error::other(format!("{}: {error}", path.display())))
}

fn block<'p>(page: &'p str, name: &str) -> Option<&'p str> {
    let (_, rest) = page.split_once(&format!("<!-- step: {name} -->\n```"))?;
    Some(rest.split_once('\n')?.1.split_once("\n```")?.0)
}

fn replace(text: &str, replacements: &[&str]) -> io::Result<String> {
    replacements.iter().try_fold(text.to_owned(), |text, pair| match pair.split_once('=') {
        Some((old, new)) if text.contains(old) => Ok(text.replace(old, new)),
        _ => Err(io::Error::other(format!("{pair} replaces nothing in:\n{text}"))),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_and_files_are_inserted() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("g.md"), "<!-- step: s -->\n```sh\ncat <<E\none\nE\n```\n").unwrap();
        fs::write(folder.path().join("part"), "HOST$ {{g s one=two}}\n").unwrap();
        let expand = |text| expand(text, &folder.path().join("script"), folder.path());
        assert_eq!(expand("include part HOST=node1\n> two").unwrap(), "node1$ cat <<E\n two\n E\n> two\n");
        assert!(expand("{{g other}}").is_err() && expand("{{g s three=four}}").is_err());
    }
}
