//! The paths that the text of a configuration file names.

use std::path::{Path, PathBuf};

use super::policy;

const SEPARATORS: &str = "\"'=,;:()<>[]{}|`";

/// Examples and scripts name many paths that the service never uses. A disabled file is read only through its link.
pub(super) fn is_worth_reading(path: &Path, text: &str) -> bool {
    !text.starts_with("#!")
        && !["example", "sample", "dist", "default", "proto", "md"].contains(&policy::ending(path))
        && !policy::name(path).starts_with("README")
        && !path.parent().is_some_and(|it| policy::name(it).ends_with("-available"))
}

/// The lines without comments. nginx's blocks can have several statements on one line.
pub(super) fn statements(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim).filter(|it| !it.starts_with(';'));
    lines.flat_map(|line| line.split('#').next().unwrap_or(line).split([';', '{']))
}

pub(super) fn words(statement: &str) -> impl Iterator<Item = &str> + Clone {
    statement.split(|it: char| it.is_whitespace() || "\"'=,".contains(it)).filter(|it| !it.is_empty())
}

/// A path with a variable stands for the directory before it. A relative path counts if it is that of a certificate or configuration.
pub(super) fn in_text(text: &str, directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for line in text.lines().map(str::trim).filter(|it| !it.starts_with(['#', ';']) && !it.starts_with("//"))
    {
        let line = line.split(" #").next().unwrap_or(line);
        if !line.contains(['/', '.']) {
            continue;
        }
        for (at, part) in line.split('"').enumerate() {
            let is_one_path = at % 2 == 1
                && part.starts_with('/')
                && part.contains(' ')
                && !part.contains(" -")
                && !part.contains(" /");
            let words =
                part.split(|it: char| !is_one_path && (it.is_whitespace() || SEPARATORS.contains(it)));
            found.extend(words.filter_map(|it| path_in(it, directory)));
        }
    }
    found
}

/// The PHP extensions that a file loads. PHP starts without a missing one, and its configuration test passes.
pub(super) fn php_extensions(text: &str) -> Vec<PathBuf> {
    let names = Vec::from_iter(statements(text).filter_map(|statement| {
        let mut words = words(statement);
        let is_extension = matches!(words.next()?, "extension" | "zend_extension");
        words.next().filter(|it| is_extension && !it.contains('/')).map(|it| it.trim_end_matches(".so"))
    }));
    if names.is_empty() {
        return Vec::new();
    }
    let of_debian = std::fs::read_dir("/usr/lib/php").into_iter().flatten().flatten().map(|it| it.path());
    let mut places =
        Vec::from_iter(of_debian.filter(|it| policy::name(it).bytes().all(|it| it.is_ascii_digit())));
    places.extend(Some(PathBuf::from("/usr/lib64/php/modules")).filter(|it| it.is_dir()));
    places.iter().flat_map(|place| names.iter().map(|name| place.join(format!("{name}.so")))).collect()
}

fn path_in(word: &str, directory: &Path) -> Option<PathBuf> {
    if !word.starts_with('/') {
        let path = Path::new(word);
        let is_file = policy::has_certificate_name(path) || policy::ending(path) == "conf";
        return is_file
            .then(|| directory.join(path))
            .filter(|it| policy::is_plain(it) && it.symlink_metadata().is_ok());
    }
    let fixed = match word.find(['$', '%', '?', '\\', '^']) {
        Some(at) => &word[..word[..at].rfind('/')?],
        None => word,
    };
    let path = PathBuf::from_iter(Path::new(fixed));
    // most short ones are parts of URLs
    (!word.starts_with("//") && policy::is_plain(&path) && path.iter().count() > 2).then_some(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_found_in_the_usual_syntaxes() {
        let text = "ssl_cert = </etc/a/b.pem\n# include /etc/old.conf\nmaps = hash:/etc/a/map, proxy:/etc/a/x # /etc/no\n\
            root \"/srv/my shop\";\nlocation /static { proxy_pass http://a/b/c; }\nlog /var/log/a/${host}.log\ninclude /etc/a/*.conf;\nx /etc/../root/a";
        let found = in_text(text, Path::new("/nowhere"));
        let wanted =
            ["/etc/a/b.pem", "/etc/a/map", "/etc/a/x", "/srv/my shop", "/var/log/a", "/etc/a/*.conf"];
        assert_eq!(found, wanted.map(PathBuf::from));
    }
}
