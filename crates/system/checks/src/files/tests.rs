//! Searches in a temporary directory.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use super::*;
use crate::Input;
use crate::host::Host;
use crate::needs::Wanted;

const PEM: &str = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";

#[test]
fn identities_shared_files_and_data_are_never_copied() {
    let banned = "/etc/shadow /etc/passwd /etc/hosts /etc/machine-id /etc/ssh/ssh_host_rsa_key /etc/ssl/private/ssl-cert-snakeoil.key /etc/ssl/certs \
        /etc/sudoers.d/a /etc/cron.d/a /etc/corosync/authkey /etc/ssl/certs/ca-certificates.crt /etc/pam.d/a /usr/bin/a /root/.ssh/authorized_keys \
        /var/lib/a/db /run/a /etc/a/../shadow etc/a /etc/systemd/system/pacemaker.service.d/a.conf /etc/systemd/journald.conf /etc";
    banned.split_whitespace().for_each(|it| assert!(policy::ban(Path::new(it), false).is_some(), "{it}"));
    let allowed = "/etc/nginx/nginx.conf /etc/ssl/private/shop.key /etc/default/shop /etc/systemd/system/shop.service /opt/shop/a.yml \
        /usr/local/bin/alert /etc/letsencrypt/live/a/cert.pem /etc/systole/roll.d/update";
    allowed.split_whitespace().for_each(|it| assert_eq!(policy::ban(Path::new(it), false), None, "{it}"));
    assert_eq!(policy::ban(Path::new("/var/lib/acme/a.pem"), true), None);
    assert!(policy::ban(Path::new("/var/lib/systole/host/a.pem"), true).is_some());
}

#[test]
fn the_search_follows_names_and_links() {
    let root = tempfile::tempdir().unwrap();
    let at = |name: &str| root.path().join(name);
    let write = |name: &str, text: &str| {
        fs::create_dir_all(at(name).parent().unwrap()).unwrap();
        fs::write(at(name), text.replace('@', root.path().to_str().unwrap())).unwrap();
    };
    write(
        "conf/main",
        "include @/more/*.conf\nkey @/live/a.pem\nroot @/pages\nlog @/logs/a.log\npid @/logs/pid\nlock @/logs/a.lock\nusers /etc/shadow\nx @/mounted/a.conf",
    );
    for name in [
        "conf/main.bak",
        "conf/private/a",
        "more/b.conf",
        "more/b.txt",
        "pages/index.html",
        "logs/a.log",
        "logs/pid",
        "logs/a.lock",
        "mounted/a.conf",
    ] {
        write(name, "");
    }
    write("archive/a1.pem", PEM);
    write("conf/dh", &PEM.replace("PRIVATE KEY", "DH PARAMETERS"));
    fs::create_dir(at("live")).unwrap();
    symlink("../archive/a1.pem", at("live/a.pem")).unwrap();
    symlink("/etc/passwd", at("conf/stolen")).unwrap();
    let host = Host::new(&Input::default(), &Wanted { storage: [at("mounted")].into(), ..Wanted::default() });
    let text = |name: &str| vec![at(name).display().to_string()];
    let files = search::run(
        &host,
        &Seeds {
            added: text("conf"),
            excluded: text("conf/private"),
            root: root.path().into(),
            ..Seeds::default()
        },
        None,
    );
    let found = files
        .entries
        .iter()
        .map(|(path, it)| format!("{} {:?}", path.strip_prefix(&root).unwrap_or(path).display(), it.role));
    let wanted = [
        "/etc/passwd Other",
        "/etc/shadow Other",
        "archive/a1.pem Certificate",
        "conf/dh Compiled",
        "conf/main Config",
        "conf/stolen Link",
        "live/a.pem Certificate",
        "logs Directory",
        "more/b.conf Config",
        "pages Other",
    ];
    assert_eq!(BTreeSet::from_iter(found), wanted.map(str::to_owned).into());
    let report = items::of_files(&host, &files, None, &BTreeSet::new());
    assert!(report.items.iter().all(|(it, digests)| !it.subject.starts_with("/etc") || digests.is_empty()));
    let digests_after = |name: &str, text: &str| {
        write(name, text);
        let now = items::of_files(&host, &files, None, &BTreeSet::new());
        (now.digest == report.digest, now.settings == report.settings)
    };
    assert_eq!(digests_after("archive/a1.pem", "-----BEGIN CERTIFICATE-----\nrenewed"), (false, true));
    assert_eq!(digests_after("more/b.conf", "another setting"), (false, false));
}

#[test]
fn a_search_ends_at_its_limit_and_says_so() {
    let root = tempfile::tempdir().unwrap();
    (0..20_100).for_each(|number| fs::write(root.path().join(format!("{number}.conf")), "").unwrap());
    let seeds = Seeds {
        added: vec![root.path().join("*").display().to_string()],
        root: root.path().into(),
        ..Seeds::default()
    };
    let files = search::run(&Host::new(&Input::default(), &Wanted::default()), &seeds, None);
    assert!(files.is_cut_short && files.entries.len() < 20_100 && files.untested.len() == 1);
}

#[test]
fn a_search_names_the_files_that_it_could_not_take() {
    let root = tempfile::tempdir().unwrap();
    for name in ["large.conf", "excluded.conf", "data.db"] {
        fs::File::create(root.path().join(name)).unwrap().set_len(MAX_BYTES + 1).unwrap();
    }
    fs::write(root.path().join("tab\t.conf"), "").unwrap();
    let seeds = Seeds {
        added: vec![root.path().join("*").display().to_string()],
        excluded: vec![root.path().join("excluded.conf").display().to_string()],
        root: root.path().into(),
        ..Seeds::default()
    };
    let files = search::run(&Host::new(&Input::default(), &Wanted::default()), &seeds, None);
    assert_eq!(Vec::from_iter(files.skipped.keys().map(|it| policy::name(it))), ["large.conf", "tab\t.conf"]);
}

#[test]
fn a_document_root_leads_to_the_settings_and_uploads_of_its_application() {
    let root = tempfile::tempdir().unwrap();
    let at = |name: &str| root.path().join(name);
    let write = |name: &str, text: &str| {
        fs::create_dir_all(at(name).parent().unwrap()).unwrap();
        fs::write(at(name), text.replace('@', root.path().to_str().unwrap())).unwrap();
    };
    write("etc/web/site", "root @/usr/share/wiki;\nAlias /blog @/srv/blog\nroot @/mounted;");
    let files = "etc/wiki/local.php etc/elsewhere/db.php usr/share/wiki/index.php var/lib/wiki/attic/page var/lib/wiki/cache/a var/log/wiki/errors \
        srv/blog/wp-config.php srv/blog/wp-config-sample.php srv/blog/index.php srv/blog/wp-admin/a srv/blog/wp-content/a mounted/config.php";
    files.split_whitespace().for_each(|it| write(it, ""));
    symlink(at("etc/elsewhere/db.php"), at("usr/share/wiki/db.php")).unwrap();
    symlink(at("var/log/wiki"), at("usr/share/wiki/logs")).unwrap();
    symlink("/etc/shadow", at("srv/blog/config.php")).unwrap();
    for name in [
        "var/lib/wiki/attic",
        "var/lib/wiki/cache",
        "var/log/wiki",
        "srv/blog",
        "srv/blog/wp-admin",
        "srv/blog/wp-content",
    ] {
        fs::set_permissions(at(name), std::os::unix::fs::PermissionsExt::from_mode(0o777)).unwrap();
    }
    let host = Host::new(&Input::default(), &Wanted { storage: [at("mounted")].into(), ..Wanted::default() });
    let seeds = Seeds {
        added: vec![at("etc/web").display().to_string()],
        root: root.path().into(),
        ..Seeds::default()
    };
    let files = search::run(&host, &seeds, None);
    let copied = files.entries.iter().filter(|(_, it)| it.role.is_copied()).map(|(path, _)| path.clone());
    let settings = ["etc/elsewhere/db.php", "etc/web/site", "etc/wiki/local.php", "srv/blog/wp-config.php"];
    assert_eq!(Vec::from_iter(copied), settings.map(at));
    assert_eq!(files.local_data, ["srv/blog/wp-content", "var/lib/wiki/attic"].map(at).into());
}
