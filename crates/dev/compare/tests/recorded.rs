//! Compares the scheduler with Pacemaker's recorded answers to the generated cases; see `test-data/generated/README.md`.

use std::fs;
use std::path::Path;

use compare::outcome::{Answer, Outcome, differing, report};
use test_data::scheduler::{Input, generated};
use view::simulation::{Keep, Options, simulate};

#[test]
fn only_the_listed_cases_differ() {
    let answers = test_data::archive::read("answers");
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("scheduler-differences");
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    let mut found = Vec::new();
    for Input { name, text: input } in generated() {
        let [exit, text, graph, drawing] =
            ["exit", "text", "graph", "drawing"].map(|kind| answers[&format!("{kind}/{name}")].clone());
        let reference =
            Outcome::read(&Answer { exit, text, graph, drawing, errors: String::new() }, true).unwrap();
        let answer = our_answer(&input);
        let ours = Outcome::read(&answer, true).unwrap();
        let aspects = differing(&ours, &reference);
        if !aspects.is_empty() {
            let report = report(&ours, &reference);
            // with its size, so that a known difference cannot grow unnoticed
            found.push(format!(
                "{name}: {} lines in {}",
                report.lines().count() - aspects.len(),
                aspects.join(" ")
            ));
            fs::write(folder.join(format!("{name}.diff")), answer.errors + &report).unwrap();
            fs::write(folder.join(format!("{name}.xml")), input).unwrap();
        }
    }
    println!("{} cases differ; their inputs and differences are in {}", found.len(), folder.display());
    test_data::assert_known_differences(&found, include_str!("differences.txt"));
}

/// As `crm_simulate -S -s -U -G FILE -D FILE`.
fn our_answer(input: &str) -> Answer {
    let options = Options {
        execute: true,
        show_scores: true,
        show_utilization: true,
        keep: Keep { graph: true, drawing: true, ..Keep::default() },
        // simulated results are dated by the clock, which was long past the inputs' date when Pacemaker ran
        clock: 1_800_000_000,
        ..Options::default()
    };
    let run = simulate(xml::Document::parse(input).expect("input is XML"), &options);
    Answer {
        exit: format!("exit status: {}", run.exit),
        text: run.text,
        errors: run.warnings.iter().fold(run.errors, |errors, warning| errors + warning + "\n"),
        graph: run.graph.unwrap_or_default(),
        drawing: run.dot.unwrap_or_default(),
    }
}

/// A change of the generator must not drop a feature unnoticed.
#[test]
fn the_cases_cover_the_main_features() {
    let configured = [
        "<group ",
        "<clone ",
        "<bundle ",
        "type=\"remote\"",
        "\"remote-node\"",
        "<rsc_colocation ",
        "<rsc_order ",
        "<resource_set ",
        "<rule ",
        "<rsc_ticket ",
        "<utilization ",
    ];
    let planned = ["* Promote ", "* Demote ", "* Migrate ", "* Fence ", "* Recover ", "* Move "];
    for (archive, features) in [("inputs", &configured[..]), ("answers", &planned[..])] {
        let files = test_data::archive::read(archive);
        for feature in features {
            let cases = files.values().filter(|text| text.contains(feature)).count();
            println!("{cases:4} {feature}");
            assert!(cases >= 15, "only {cases} cases have {feature}");
        }
    }
}
