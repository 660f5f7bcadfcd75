//! `script json '["list"]'` and the like: wizards for programs. Each result is an object on a line of its own, and the
//! last line is `"end"` (rule 5e.11).

use change::Pair;
use serde_json::{Value, json};
use wizards::{ALL, Kind, Need, Parameter, Wizard};

use super::{STEP, made, shown, wizard};
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Committed;

pub fn run(shell: &mut Shell, given: &Given<'_>) -> Done {
    let asked: Value = serde_json::from_str(&given.words[0].text)
        .map_err(|error| Trouble::new(format!("Failed to parse JSON: {error}")))?;
    let asked = asked.as_array().ok_or_else(|| Trouble::new("Expected a JSON array, such as [\"list\"]"))?;
    let word = |at: usize| asked.get(at).and_then(Value::as_str).unwrap_or_default();
    let answers = asked.get(2).map(answers).unwrap_or_default();
    let ended = match word(0) {
        "list" => {
            ALL.iter().for_each(|wizard| println!("{}", titled(wizard)));
            Ok(())
        }
        "show" => wizard(word(1)).map(|wizard| println!("{}", described(wizard))),
        "verify" => verify(shell, word(1), &answers),
        "run" => carry_out(shell, word(1), &answers),
        other => {
            Err(Trouble::new(format!("Unknown API call '{other}': there are list, show, verify and run")))
        }
    };
    ended?;
    println!("\"end\"");
    Ok(())
}

/// Names and values; those of a part of a wizard may stand in an object of their own.
fn answers(given: &Value) -> Vec<Pair> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let pairs = given.as_object().into_iter().flatten();
    pairs
        .flat_map(|(name, value)| match value {
            Value::Object(_) => answers(value),
            Value::Null => Vec::new(),
            value => vec![(name.clone(), text(value))],
        })
        .collect()
}

fn titled(wizard: &Wizard) -> Value {
    json!({"name": wizard.name, "shortdesc": wizard.title, "category": wizard.category.name().to_lowercase()})
}

fn described(wizard: &Wizard) -> Value {
    let parameters: Vec<Value> = wizard.parameters.iter().map(parameter).collect();
    let mut value = titled(wizard);
    value["longdesc"] = json!(wizard.about);
    value["steps"] = json!([{
        "name": "", "shortdesc": wizard.title, "longdesc": "", "required": true, "parameters": parameters, "steps": [],
    }]);
    value
}

fn parameter(parameter: &Parameter) -> Value {
    let kind = match parameter.kind {
        Kind::Id => "resource",
        Kind::Address => "ip_address",
        Kind::Number(..) => "integer",
        Kind::YesNo => "boolean",
        Kind::Choice(_) => "enum",
        Kind::Text | Kind::Path | Kind::Names => "string",
    };
    let mut value = json!({
        "name": parameter.name,
        "shortdesc": parameter.about,
        "longdesc": "",
        "required": parameter.need == Need::Required,
        "unique": parameter.kind == Kind::Id,
        "advanced": false,
        "type": kind,
    });
    if let Need::Default(usual) = parameter.need {
        value["value"] = json!(usual);
    }
    if let Kind::Choice(words) = parameter.kind {
        value["values"] = json!(words);
    }
    value
}

fn verify(shell: &Shell, name: &str, answers: &[Pair]) -> Done {
    let work = made(wizard(name)?, answers)?;
    println!(
        "{}",
        json!({"name": "cib", "shortdesc": STEP, "longdesc": "", "text": shown(&work, shell), "nodes": ""})
    );
    Ok(())
}

fn carry_out(shell: &Shell, name: &str, answers: &[Pair]) -> Done {
    let work = made(wizard(name)?, answers)?;
    let answer = match work.commit(shell) {
        Ok(Committed::Written | Committed::Unchanged) => {
            json!({"shortdesc": STEP, "rc": true, "output": shown(&work, shell)})
        }
        Err(trouble) => json!({"shortdesc": STEP, "rc": false, "error": trouble.message}),
    };
    println!("{answer}");
    Ok(())
}
