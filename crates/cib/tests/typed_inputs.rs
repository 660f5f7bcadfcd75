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
    for line in seen.lines() {
        assert!(expected.iter().any(|part| line.contains(part)), "unexpected notice: {line}");
    }
}

test_data::test_scheduler_inputs!(verification_takes_any_input);

fn verification_takes_any_input(inputs: &[Input]) {
    for Input { name, text } in inputs {
        let (cib, _) = cib::Cib::from_document(&xml::Document::parse(text).expect("input is XML"));
        let now = cib::iso8601::DateTime::from_timestamp(cib.root.execution_date.unwrap_or(1_700_000_000), 0);
        for notice in cib::verify::verify(&cib, now) {
            assert!(!notice.text.contains("not a valid resource or tag"), "{name}: {notice}");
            assert!(!notice.text.contains("in a circle"), "{name}: {notice}");
        }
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
