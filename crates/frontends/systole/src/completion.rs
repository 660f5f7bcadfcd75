//! `systole completion`: Tab in bash, for all names of the program.

use std::collections::BTreeSet;
use std::process::ExitCode;

use change::Configuration;
use commands::Session;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  . <(systole completion)      Tab completes commands, options, ids, nodes and agents; the package does this"
)]
pub struct Arguments {
    /// Only for this command name, such as pcs
    name: Option<String>,
    /// Print the completions for this command line
    #[arg(long, value_name = "TEXT")]
    line: Option<String>,
}

const SCRIPT: &str = r#"# Completion of Systole's commands for bash.
_systole() {
    local line=${COMP_LINE:0:COMP_POINT}
    mapfile -t COMPREPLY < <(systole completion --line="$line" 2>/dev/null)
    [[ ${COMPREPLY[0]-} != *= ]] || compopt -o nospace
    # bash replaces only what follows the last ':' or '='
    local word=${line##* }
    COMPREPLY=("${COMPREPLY[@]#"${word%"$2"}"}")
}"#;

/// `own` describes Systole's commands, `classic` are the other names of the program.
pub fn run(arguments: &Arguments, own: clap::Command, classic: &[&str]) -> ExitCode {
    let Some(line) = &arguments.line else {
        let names = arguments.name.clone().unwrap_or_else(|| format!("systole {}", classic.join(" ")));
        println!("{SCRIPT}\ncomplete -o default -F _systole {names}");
        return ExitCode::SUCCESS;
    };
    let (typed, begun) = line.rsplit_once(' ').unwrap_or((line, ""));
    let typed: Vec<String> = typed.split_whitespace().map(str::to_owned).collect();
    let found: BTreeSet<String> = candidates(&typed, begun, own, classic).into_iter().collect();
    // the shell puts it on the command line as it is
    let is_plain = |word: &&String| client::shell_word(word) == **word;
    found.iter().filter(|word| word.starts_with(begun)).filter(is_plain).for_each(|word| println!("{word}"));
    ExitCode::SUCCESS
}

fn candidates(typed: &[String], begun: &str, own: clap::Command, classic: &[&str]) -> Vec<String> {
    let Some((program, rest)) = typed.split_first() else { return Vec::new() };
    match (program.rsplit('/').next().unwrap_or_default(), rest.first().map(String::as_str)) {
        ("pcs", _) => pcs::candidates(rest, begun),
        ("crm", _) => crmsh::candidates(&format!("{} {begun}", rest.join(" "))),
        (tool, _) if classic.contains(&tool) => of_tool(tool, rest.last().map_or("", String::as_str)),
        (_, Some(name)) if name == "crm" || classic.contains(&name) => candidates(rest, begun, own, classic),
        (_, None) => of_own(own, rest, begun).into_iter().chain(["pcs", "crm"].map(str::to_owned)).collect(),
        _ => of_own(own, rest, begun),
    }
}

/// The options of a classic tool, or values for the last one.
fn of_tool(tool: &str, last: &str) -> Vec<String> {
    let Some(mut command) = tools::describe(tool) else { return Vec::new() };
    command.build();
    let mut options = Vec::new();
    for option in command.get_arguments().filter(|it| !it.is_hide_set()) {
        let Some(long) = option.get_long().map(|long| format!("--{long}")) else { continue };
        let is_last = last == long || option.get_short().is_some_and(|short| last == format!("-{short}"));
        if is_last && option.get_action().takes_values() {
            return names_for(&option.to_string());
        }
        options.push(long);
    }
    options
}

fn of_own(mut own: clap::Command, typed: &[String], begun: &str) -> Vec<String> {
    own.build();
    let command = typed.iter().fold(&own, |command, word| command.find_subcommand(word).unwrap_or(command));
    let long = |option: &clap::Arg| Some(format!("--{}", option.get_long()?));
    let values = |argument: &clap::Arg| {
        let listed = argument.get_possible_values().into_iter().map(|value| value.get_name().to_owned());
        let names = argument.get_value_names().unwrap_or_default().iter().flat_map(|name| names_for(name));
        listed.chain(names).collect::<Vec<_>>()
    };
    let wants_value = |it: &&clap::Arg| {
        it.get_action().takes_values() && long(it).is_some_and(|long| typed.last() == Some(&long))
    };
    match command.get_arguments().find(wants_value) {
        _ if begun.starts_with('-') => {
            command.get_arguments().filter(|it| !it.is_hide_set()).filter_map(long).collect()
        }
        Some(option) => values(option),
        None => {
            let below =
                command.get_subcommands().filter(|it| !it.is_hide_set()).map(|it| it.get_name().to_owned());
            below.chain(command.get_positionals().flat_map(values)).collect()
        }
    }
}

/// The cluster's nodes, resources or both, as far as a placeholder mentions them.
fn names_for(placeholder: &str) -> Vec<String> {
    let placeholder = placeholder.to_lowercase();
    let Ok(cib) = Session::open(None).and_then(|mut session| session.cib()) else { return Vec::new() };
    let configuration = Configuration::new(cib);
    let nodes = configuration.all_node_names().into_iter().filter(|_| placeholder.contains("node"));
    let resources = configuration.resources().into_iter().filter(|_| placeholder.contains("resource"));
    nodes.chain(resources.map(|it| configuration.id(it).to_owned())).collect()
}
