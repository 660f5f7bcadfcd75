//! Reading a command line without carrying it out, for fuzzing. Nothing here prints, or touches a file or a cluster.

use super::resource::{Family, Typed};
use super::{bundle, declared, older, rule, strs, usage, words};

/// Whether the grammars of pcs accept these words: options, `name=value`, resources with their operations, bundles,
/// and both kinds of rules.
pub fn is_read(arguments: &[String]) -> bool {
    let Ok((options, words)) = words::split(arguments) else { return false };
    let words = older::today(&words).unwrap_or(words);
    let rule = words.iter().position(|word| word == "rule").map(|at| &words[at + 1..]);
    match (strs(&words).as_slice(), rule) {
        (["constraint", ..], Some(rule)) => {
            let settings = rule.iter().take_while(|word| word.contains('=')).count();
            rule::typed(&rule[settings..]).is_ok()
        }
        (_, Some(rule)) => rule::parse(&rule.join(" ")).is_ok_and(|rule| rule.problems(&[]).is_empty()),
        ([_, "bundle", verb, _, ..], _) => bundle::Wanted::read(&words[4..], *verb == "create").is_ok(),
        (["resource", "create", _, _, ..], _) => Typed::read(&words[4..], &options, Family::Resource).is_ok(),
        (["stonith", "create", _, _, ..], _) => Typed::read(&words[4..], &options, Family::Stonith).is_ok(),
        _ => words::pairs(words.get(3..).unwrap_or_default()).is_ok(),
    }
}

/// What pcs would say about the options of this command, else its usage.
pub fn advice(arguments: &[String]) -> String {
    let checked = words::split(arguments)
        .and_then(|(options, words)| declared::check(&options, &words).map(|()| words));
    checked.map_or_else(|failure| failure.text(arguments), |words| usage::of_command(&words))
}

/// The examples of the help, without the word `pcs`.
pub fn examples() -> Vec<String> {
    let help = usage::complete();
    help.lines().filter_map(|line| line.trim().strip_prefix("Example: pcs ")).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_has_an_example() {
        let help = usage::complete();
        let described = help.split("\n\n").filter(|entry| entry.contains("\n        "));
        let without: Vec<&str> = described.filter(|entry| !entry.contains("Example: ")).collect();
        assert_eq!(without, [""; 0]);
    }

    #[test]
    fn examples_are_commands_with_options_that_they_read() {
        for example in examples() {
            let typed: Vec<String> = example.split(' ').map(str::to_owned).collect();
            let (options, words) = words::split(&typed).expect(&example);
            assert!(usage::is_complete(&words), "{example}");
            assert_eq!(declared::check(&options, &words), Ok(()), "{example}");
        }
    }
}
