//! Which node has the only copy that is known to be current.

use view::why::Facts;

#[test]
fn without_reports_of_the_hosts_only_the_primary_of_a_disk_is_known_to_be_current() {
    for (text, needed) in [
        (include_str!("../../../../dev/test-data/reference/drbd-healthy.xml"), [true, false]),
        (include_str!("../../../../dev/test-data/reference/drbd-link-cut.xml"), [true, false]),
        // node1 is offline, and node2 is outdated
        (include_str!("../../../../dev/test-data/reference/drbd-outdated-only.xml"), [true, true]),
    ] {
        let (cib, _) = cib::Cib::from_document(&xml::Document::parse(text).unwrap());
        let survey =
            view::health::copies::survey(&cib, cib::iso8601::Zone::UTC.at(0).into(), &Facts::default());
        assert_eq!(["node1", "node2"].map(|node| survey.only_known_on(node) == ["disk"]), needed);
        assert_eq!(survey.only_known_on("stranger"), [""; 0]);
    }
}
