use super::*;

#[test]
fn old_sentences_give_the_same_data_as_fields() {
    let same = |old: Event, new: &str| assert_eq!(Data::of(&old), Data::of(&from_text(new)[0]));
    same(
        event(0, "notice", "n1 has been silent for 1.65 s", &[]),
        "0 notice topic=silence nodes=n1 silent_ms=1650",
    );
    same(
        event(0, "notice", "web was found running on n1 and n2 at the same time: check its data", &[]),
        "0 notice topic=second_copy resource=web nodes=n1+n2",
    );
    same(event(0, "daemon", "the daemon stops with exit code 75: x", &[]), "0 stopped end=replaced reason=x");
}

#[test]
fn the_actions_of_an_old_plan_become_changes() {
    let summary =
        "start a on n2\nstop a on n1\nprobe a on n2\nstop b on n1\nstart b on n1\nfence (off) on n3 (gone)";
    let line = |it: PlannedChange| [it.verb, it.resource, it.from, it.to, it.reason].join(",");
    let lines = Vec::from_iter(sentences::changes(summary).into_iter().map(line));
    assert_eq!(lines, ["move,a,n1,n2,", "restart,b,n1,n1,", "fence,,n3,,gone"]);
}

#[test]
fn unknown_codes_and_damaged_details_lose_no_member() {
    let events =
        from_text(r#"0 view lost=a+b+c ends={"node":"a","how":"new"}+{"node":"b","how":"host"}+{"no"#);
    let Data::View(view) = Data::of(&events[0]) else { panic!("{events:?}") };
    let ends = Vec::from_iter(view.lost.iter().map(|it| it.how));
    assert_eq!(ends, [Departure::Unknown, Departure::Host, Departure::Unknown]);
}
