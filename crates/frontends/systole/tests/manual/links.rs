//! Relative links lead to existing files and headings, and the pages that the sources name exist.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::markdown::{pages, prose, root};

/// The relative targets of a page's links, images and link definitions.
fn targets(page: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for paragraph in prose(&fs::read_to_string(page).unwrap()).split(|line| line.is_empty()) {
        let text: String = paragraph.join("\n").split('`').step_by(2).collect();
        let inline = text.split("](").skip(1).filter_map(|rest| rest.split([')', ' ']).next());
        let defined =
            text.lines().map_while(|line| line.strip_prefix('[')?.split_once("]: ")?.1.split(' ').next());
        found.extend(inline.chain(defined).filter(|target| !target.contains(':')).map(str::to_owned));
    }
    found
}

/// The anchors of a page's headings, as GitHub generates them.
fn anchors(page: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for line in prose(page).into_iter().filter(|line| line.starts_with('#')) {
        let mut name = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        name.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
        let mut candidates = [name.clone()].into_iter().chain((1..).map(|number| format!("{name}-{number}")));
        found.insert(candidates.find(|anchor| !found.contains(anchor)).unwrap());
    }
    found
}

fn broken(page: &Path) -> Vec<String> {
    let resolves = |target: &str| {
        let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
        let file = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
        match anchor {
            "" => file.exists(),
            _ => fs::read_to_string(file).is_ok_and(|text| anchors(&text).contains(anchor)),
        }
    };
    targets(page).into_iter().filter(|target| !resolves(target)).collect()
}

/// The pages that a text names by their path, as the program's messages do.
fn named_pages(text: &str) -> Vec<&str> {
    let is_end = |c: char| !c.is_ascii_alphanumeric() && !"/-_.".contains(c);
    let paths = text.match_indices("docs/").filter_map(|(at, _)| text[at..].split(is_end).next());
    paths.filter_map(|path| path.find(".md").map(|end| &path[..end + ".md".len()])).collect()
}

/// All files in a folder and its subfolders, except downloaded packages and build output.
fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        if !entry.file_type().unwrap().is_dir() {
            found.push(entry.path());
        } else if entry.file_name() != "target" && entry.file_name() != "node_modules" {
            found.extend(files(&entry.path()));
        }
    }
    found
}

#[test]
fn links_resolve() {
    let pages = pages(&root());
    assert!(pages.contains(&root().join("docs/README.md")));
    let mut problems: Vec<_> = pages.iter().map(|page| (page, broken(page))).collect();
    problems.retain(|(_, targets)| !targets.is_empty());
    assert!(problems.is_empty(), "broken links: {problems:#?}");
}

#[test]
fn the_index_lists_every_page() {
    let docs = root().join("docs");
    let index = docs.join("README.md");
    let listed: Vec<_> = targets(&index).iter().map(|target| docs.join(target)).collect();
    let mut missing = pages(&docs);
    missing.retain(|page| *page != index && !listed.contains(page));
    assert!(missing.is_empty(), "add to docs/README.md: {missing:?}");
}

#[test]
fn no_two_pages_have_the_same_name() {
    // the console shows only the name of a page that a message refers to
    let mut names = BTreeSet::new();
    for page in pages(&root().join("docs")) {
        assert!(names.insert(page.file_name().unwrap().to_owned()), "rename {}", page.display());
    }
}

#[test]
fn pages_that_the_sources_name_exist() {
    let root = root();
    let (mut count, mut missing) = (0, Vec::new());
    for file in ["agents", "crates", "packaging", "spec"].iter().flat_map(|name| files(&root.join(name))) {
        let Ok(text) = fs::read_to_string(&file) else { continue };
        for page in named_pages(&text) {
            count += 1;
            if !root.join(page).is_file() {
                missing.push(format!("{}: {page}", file.display()));
            }
        }
    }
    assert!(missing.is_empty(), "no such page: {missing:#?}");
    assert!(count > 50, "{count} references");
}

#[test]
fn pages_are_found_in_messages() {
    let text =
        "see docs/faq.md. Or (../docs/install/hosts.md#security), but not docs/guides or docs/{name}.md";
    assert_eq!(named_pages(text), ["docs/faq.md", "docs/install/hosts.md"]);
}

#[test]
fn broken_links_are_reported() {
    let folder = tempfile::tempdir().unwrap();
    let page = folder.path().join("a.md");
    let text = "# Use `on-fail`!\n# Use on-fail\n```\n# code\n[x](fenced.md)\n```\n\
        [`a`](a.md#use-on-fail) [b](#use-on-fail-1) [c](https://example.org) `[d](code.md)`\n\
        [e](#code) ![f](b.png) [g](a.md#none)\n\n[h]: c.md\n";
    fs::write(&page, text).unwrap();
    assert_eq!(broken(&page), ["#code", "b.png", "a.md#none", "c.md"]);
}
