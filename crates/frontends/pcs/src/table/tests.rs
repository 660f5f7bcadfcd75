//! Properties of all rows.

use super::*;
use crate::words::split;

fn rows() -> impl Iterator<Item = (&'static str, &'static Command)> {
    GROUPS.iter().flat_map(|group| group.commands.iter().map(|command| (group.name, command)))
}

fn call(line: &str) -> (Options, Call) {
    // a quoted text is one word
    let plain = line.split(['"', '\'']).step_by(2).collect::<Vec<_>>().join("x");
    let typed: Vec<String> = plain.split_whitespace().map(str::to_owned).collect();
    let (options, words) = split(&typed).expect(line);
    (options, find(&words).expect(line))
}

#[test]
fn no_row_is_hidden_by_another() {
    for (group, command) in rows() {
        let (before, last) = command.words.rsplit_once(' ').unwrap_or(("", command.words));
        for word in last.trim_matches(['[', ']']).split('|') {
            let line = format!("{group} {before} {word}{}", " x".repeat(*command.arguments.start()));
            assert!(std::ptr::eq(call(&line).1.command, command), "{line}");
        }
    }
}

#[test]
fn every_example_is_a_valid_call_of_its_own_row() {
    for (_, command) in rows() {
        for Help { example, .. } in command.help {
            let (options, call) = call(example.strip_prefix("pcs ").expect(example));
            assert!(std::ptr::eq(call.command, command), "{example}");
            assert!(command.arguments.contains(&call.arguments.len()), "{example}");
            assert_eq!(call.check_options(&options), Ok(()), "{example}");
        }
    }
}

#[test]
fn options_are_known_to_the_parser_and_fit_the_effect() {
    for (group, command) in rows() {
        let name = format!("{group} {}", command.words);
        for option in command.options() {
            assert!(split(&[option.to_owned(), "text".to_owned()]).is_ok(), "{name}: {option}");
        }
        let has = |option| command.options().any(|it| it == option);
        assert!(command.file_option.is_none_or(has), "{name}");
        assert!(!has("--request-timeout") || command.effect.dry_run() != DryRun::OnCopy, "{name}");
        assert!(!(has("--simulate") || has("--safe")) || name.ends_with("disable"), "{name}");
    }
}

#[test]
fn options_that_would_be_ignored_are_refused() {
    let refused = |line| {
        let (options, call) = call(line);
        call.check_options(&options).err().map(|failure| failure.message)
    };
    assert_eq!(refused("resource disable a --simulate"), None);
    assert_eq!(refused("property show --full"), None, "released as accepted");
    assert_eq!(refused("resource op defaults --full"), None);
    assert_eq!(
        refused("resource delete a --simulate --force --safe").as_deref(),
        Some("Specified options '--simulate', '--safe' are not supported in this command")
    );
    assert_eq!(
        refused("resource delete a --dry").as_deref(),
        Some("Specified option '--dry-run' is not supported in this command")
    );
}

#[test]
fn a_keyword_wins_over_an_argument() {
    assert_eq!(call("constraint location add prefers a b").1.command.words, "location add");
    assert_eq!(call("constraint location web prefers a").1.arguments, ["web", "a"]);
    assert_eq!(call("constraint order").1.command.words, "order [config]");
}
