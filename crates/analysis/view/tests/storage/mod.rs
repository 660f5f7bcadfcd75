//! The critical findings about storage on real configurations. Each listed one is a mistake in that configuration.

use cib::Cib;
use cib::iso8601::Zone;
use test_data::scheduler::Input;

use super::input;

fn hazards(inputs: &[Input]) -> Vec<String> {
    let of_case = |Input { name, text }: &Input| {
        let (document, now) = input(text);
        let all = view::checkup::storage_hazards(&Cib::from_document(&document).0, Zone::UTC.at(now).into());
        Vec::from_iter(
            all.into_iter().map(|it| format!("{name}: {} {}", it.topic.number(), it.resource.unwrap())),
        )
    };
    inputs.iter().flat_map(of_case).collect()
}

test_data::needs_shared!(
    "needs ../shared: Pacemaker's scheduler cases",
    #[test]
    fn only_the_broken_public_cases_have_a_hazard() {
        let expected = [
            // without `then-action`, the order is about a promotion of the group, and not about its start
            "bug-5140-require-all-false: 39 fs-r0",
            // the order after DRBD's promotion is commented out
            "bug-lf-2153: 39 res_lvm_iscsivg01",
        ];
        assert_eq!(hazards(&test_data::scheduler::upstream()), expected);
    }
);

#[test]
fn no_reference_cluster_has_a_hazard() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../dev/test-data/reference");
    let files = std::fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let inputs =
        Vec::from_iter(files.map(|it| Input { name: it.display().to_string(), text: test_data::read(&it) }));
    assert!(inputs.iter().any(|it| it.text.contains("/dev/drbd0")));
    assert_eq!(hazards(&inputs), [""; 0]);
}
