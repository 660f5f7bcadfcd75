//! Whole documents in, typed configuration and notices out.

use test_data::scheduler::Input;

test_data::test_scheduler_inputs!(inputs_are_typed);

fn inputs_are_typed(inputs: &[Input]) {
    let mut seen = String::new();
    for Input { name, text } in inputs {
        let document = xml::Document::parse(text).expect("input is XML");
        let (cib, notices) = cib::Cib::from_document(&document);
        for notice in notices.iter().filter(|notice| notice.severity > cib::Severity::Note) {
            seen += &format!("{name}: {notice} at {}\n", notice.place);
        }
        let now = cib::iso8601::DateTime::from_timestamp(cib.root.execution_date.unwrap_or(1_700_000_000), 0);
        let options = cib.cluster_options(&cib::rule::RuleInput::at(now));
        for notice in options.notices.iter().filter(|notice| notice.severity > cib::Severity::Note) {
            seen += &format!("{name}: {notice} at {}\n", notice.place);
        }
    }
    let expected = ["fencing-action", "fencing-action", "<node_state> without id"];
    // the generator of the cases `seed-N` makes these mistakes on purpose
    let mistakes =
        ["Using default value for cluster option", "Treating date_expression", "Resetting no-quorum-policy"];
    let is_intended =
        |line: &str| line.starts_with("seed-") && mistakes.iter().any(|part| line.contains(part));
    for line in seen.lines().filter(|line| !is_intended(line)) {
        assert!(expected.iter().any(|part| line.contains(part)), "unexpected notice: {line}");
    }
}

/// The cases whose ordering constraints form a cycle.
const CYCLIC: [&str; 9] = [
    "seed-015", "seed-047", "seed-058", "seed-178", "seed-230", "seed-246", "seed-293", "seed-341",
    "seed-365",
];

test_data::test_scheduler_inputs!(verification_takes_any_input);

fn verification_takes_any_input(inputs: &[Input]) {
    for Input { name, text } in inputs {
        let (cib, _) = cib::Cib::from_document(&xml::Document::parse(text).expect("input is XML"));
        let now = cib::iso8601::DateTime::from_timestamp(cib.root.execution_date.unwrap_or(1_700_000_000), 0);
        let notices = cib::verify::verify(&cib, now);
        let says = |text: &str| notices.iter().any(|notice| notice.text.contains(text));
        assert!(!says("not a valid resource or tag"), "{name}: {notices:?}");
        assert_eq!(says("form a cycle"), CYCLIC.contains(&name.as_str()), "{name}: {notices:?}");
    }
}

test_data::test_scheduler_inputs!(inputs_match_their_schema);

fn inputs_match_their_schema(inputs: &[Input]) {
    let mut invalid = Vec::new();
    for Input { name, text } in inputs {
        let findings = cib::schema::validate(&xml::Document::parse(text).expect("input is XML"));
        let errors = findings.iter().filter(|finding| finding.severity == cib::Severity::Error);
        invalid.extend(errors.map(|finding| format!("{name}: {finding}")));
    }
    assert!(invalid.is_empty(), "{}", invalid.join("\n"));
}
