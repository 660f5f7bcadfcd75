//! Looks one level into a web server's document root, for the settings and uploads of the application there.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use platform::users::Users;

use super::{names, policy};

/// The settings of nginx, Caddy, Apache and lighttpd that name a directory of pages.
const SETTINGS: [&str; 5] = ["root", "alias", "documentroot", "server.document-root", "alias.url"];

const WEB_SERVERS: [&str; 5] = ["apache2", "caddy", "httpd", "lighttpd", "nginx"];
const WEB_USERS: [&str; 7] = ["apache", "caddy", "http", "lighttpd", "nginx", "www-data", "wwwrun"];

const SETTINGS_FILES: [&str; 3] = [".env", ".htaccess", ".user.ini"];
const EXAMPLES: [&str; 4] = ["sample", "example", "default", "dist"];

const UPLOADS: [&str; 9] =
    ["attachments", "data", "files", "images", "media", "storage", "upload", "uploads", "wp-content"];
const DISPOSABLE: [&str; 7] = ["cache", "log", "logs", "session", "sessions", "temp", "tmp"];

/// The document roots that a configuration file names.
pub(super) fn in_text(text: &str) -> Vec<PathBuf> {
    let root = |statement| {
        let mut words = names::words(statement);
        words.next().filter(|first| SETTINGS.iter().any(|it| first.eq_ignore_ascii_case(it)))?;
        let path =
            words.filter(|it| it.starts_with('/')).last().filter(|it| !it.contains(['$', '%', '*']))?;
        Some(PathBuf::from_iter(Path::new(path))).filter(|it| policy::is_plain(it))
    };
    names::statements(text).filter_map(root).collect()
}

/// For `/usr/share/dokuwiki`, for example: `dokuwiki`. Its package has its settings in `/etc/dokuwiki` and its data in `/var/lib/dokuwiki`.
pub(super) fn application(root: &Path) -> Option<&str> {
    let inside = ["/usr/share", "/var/lib"].iter().find_map(|it| root.strip_prefix(it).ok())?;
    let name = inside.iter().next()?.to_str()?;
    Some(name).filter(|it| !WEB_SERVERS.contains(it) && !["doc", "javascript"].contains(it))
}

/// Whether a file in a document root has an application's settings, by its name.
pub(super) fn is_settings_file(path: &Path) -> bool {
    let name = policy::name(path).to_lowercase();
    let has = |words: &[&str]| words.iter().any(|it| name.contains(it));
    SETTINGS_FILES.contains(&&*name)
        || name.ends_with(".php") && has(&["config", "conf.", "settings"]) && !has(&EXAMPLES)
}

/// Whether the web server may create files in this directory.
pub(super) fn is_writable(directory: &Metadata, users: &Users) -> bool {
    let is_owner = users.name(directory.uid()).is_some_and(|it| WEB_USERS.contains(&it));
    let is_member = || users.groups(None, &[directory.gid()]).iter().any(|it| WEB_USERS.contains(&&**it));
    is_owner || directory.mode() & 0o020 != 0 && is_member() || directory.mode() & 0o002 != 0
}

/// Whether a writable directory has data that users would miss. If it may as well have an application's code, only its name can tell.
pub(super) fn has_uploads(directory: &Path, may_be_code: bool) -> bool {
    let name = policy::name(directory);
    let has_content = || directory.read_dir().is_ok_and(|mut it| it.next().is_some());
    UPLOADS.contains(&name)
        || !may_be_code && !DISPOSABLE.contains(&name) && !name.starts_with('.') && has_content()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roots_are_found_in_the_syntax_of_each_server() {
        let text = "server { root /var/lib/a/; }\r\n# root /old;\n  DocumentRoot \"/var/www/b\"\nAlias /c /usr/share/c\n\
            root * /srv/d\nserver.document-root = \"/srv/e\"\nalias.url += ( \"/f\" => \"/srv/f\" )\nroot /srv/$host;\nchroot /jail";
        let wanted = ["/var/lib/a", "/var/www/b", "/usr/share/c", "/srv/d", "/srv/e", "/srv/f"];
        assert_eq!(in_text(text), wanted.map(PathBuf::from));
    }

    #[test]
    fn only_a_packaged_application_has_a_name() {
        let names = [
            "/var/lib/roundcube/public_html",
            "/usr/share/dokuwiki",
            "/usr/share/nginx/html",
            "/var/www/shop",
        ];
        assert_eq!(
            names.map(|it| application(Path::new(it))),
            [Some("roundcube"), Some("dokuwiki"), None, None]
        );
    }
}
