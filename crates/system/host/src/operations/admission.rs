//! Which users may make a host trusted by their password. A trusted host can do everything, so they must be able to do
//! everything already.

use std::io;

use cib::acl::{Mode, Rights, User};
use client::Client;

use crate::{Places, facts, files, units};

/// For root or a member of `haclient`.
///
/// # Errors
/// Why this user may not.
pub(super) fn check(places: &Places, user: &User) -> Result<(), String> {
    if ["root", "hacluster"].contains(&&*user.name) {
        return Ok(());
    }
    let why = match may_write_all(places, user) {
        Ok(true) => return Ok(()),
        Ok(false) => "the ACLs do not allow it to write all of /cib".to_owned(),
        Err(error) => format!("its ACLs cannot be checked ({error})"),
    };
    Err(format!("user {} may not manage hosts, because {why}: log in as hacluster", user.name))
}

fn may_write_all(places: &Places, user: &User) -> io::Result<bool> {
    let Some(text) = cib(places)? else { return Ok(true) };
    let document = xml::Document::parse(&text).map_err(io::Error::other)?;
    let is_unlimited = |it: Rights| it.reads_all() && it.least("<cib/>") == Mode::Writable;
    Ok(Rights::of(&document, user).is_none_or(is_unlimited))
}

/// The live CIB, or else the stored one; `None` on a host outside any cluster.
pub(super) fn cib(places: &Places) -> io::Result<Option<String>> {
    let is_node = !facts::nodes(places).is_empty();
    // the CIB that it gets is filtered by the ACLs for its name, which may hide the ACLs themselves
    if !is_node && places.pacemaker_key().exists() && units::is_remote_node() {
        return Err(io::Error::other("this is a remote node"));
    }
    if let Ok(text) = Client::connect(places.socket()).and_then(|mut it| it.cib(&api::CibQuery::default())) {
        return Ok(Some(text));
    }
    match files::read(&places.cib().join("cib.xml"))? {
        None if is_node => Err(io::Error::other("this node has no CIB yet")),
        stored => Ok(stored.map(|it| String::from_utf8_lossy(&it).into_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(path: &std::path::Path, text: &str) {
        files::replace(path, text.as_bytes(), files::PRIVATE, None).unwrap();
    }

    fn admits(places: &Places, name: &str) -> bool {
        check(places, &User { name: name.to_owned(), groups: vec![format!("{name}s")] }).is_ok()
    }

    /// `alice` has the permissions herself, and `bob` through a group.
    fn store(places: &Places, enabled: bool, permissions: &[(&str, &str)]) {
        let permission =
            |(at, (kind, xpath))| format!("<acl_permission id='p{at}' kind='{kind}' xpath='{xpath}'/>");
        let permissions: String = permissions.iter().copied().enumerate().map(permission).collect();
        let text = format!(
            "<cib><configuration><crm_config><cluster_property_set id='o'>\
             <nvpair id='e' name='enable-acl' value='{enabled}'/></cluster_property_set></crm_config><resources/>\
             <acls><acl_role id='r'>{permissions}</acl_role><acl_target id='alice'><role id='r'/></acl_target>\
             <acl_group id='bobs'><role id='r'/></acl_group></acls></configuration><status/></cib>"
        );
        write(&places.cib().join("cib.xml"), &text);
    }

    #[test]
    fn only_users_who_may_write_everything_are_admitted() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let admitted = || ["root", "hacluster", "alice", "bob", "carol"].map(|it| admits(&places, it));
        store(&places, false, &[("read", "/cib")]);
        assert_eq!(admitted(), [true; 5]);
        store(&places, true, &[("write", "/cib")]);
        assert_eq!(admitted(), [true, true, true, true, false]);
        for limited in [
            &[("read", "/cib")][..],
            &[("read", "/cib"), ("write", "/cib/configuration")],
            &[("write", "/cib"), ("deny", "//primitive")],
        ] {
            store(&places, true, limited);
            assert_eq!(admitted(), [true, true, false, false, false], "{limited:?}");
        }
    }

    #[test]
    fn a_node_that_cannot_read_the_acls_admits_no_other_user() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        assert!(admits(&places, "alice"), "there is no cluster");
        write(&places.corosync_conf(), "nodelist {\nnode {\nring0_addr: a\n}\n}\n");
        assert!(!admits(&places, "alice") && admits(&places, "hacluster"));
        write(&places.cib().join("cib.xml"), "<cib");
        assert!(!admits(&places, "alice") && admits(&places, "hacluster"));
    }
}
