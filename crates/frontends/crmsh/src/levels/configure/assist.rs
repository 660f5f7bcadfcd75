//! Constraints and templates that take more than one object.

use commands::Effect::ChangesCib;

use super::{Command, command, with_work};
use crate::compose;
use crate::shell::{Done, Given, Shell, Trouble};
use crate::work::Work;
use language::Listed;

pub const COMMANDS: &[Command] = &[
    command(
        "weak-bond",
        ChangesCib,
        &["weak_bond"],
        "RSC…",
        2,
        "colocate resources without making them depend on each other",
        weak_bond,
    ),
    command("template", ChangesCib, &[], "RSC…", 1, "one template for several primitives", template),
];

fn free(work: &Work, prefix: &str) -> String {
    let taken = language::objects(&work.edited);
    let numbered = (1u32..).map(|number| format!("{prefix}{number}"));
    numbered.into_iter().find(|name| !taken.iter().any(|object| object.id == *name)).unwrap_or_default()
}

fn primitives(work: &Work, ids: &[&str]) -> Result<Vec<Listed>, Trouble> {
    let all = language::objects(&work.edited);
    let find = |id: &&str| match all.iter().find(|object| object.id == **id) {
        None => Err(Trouble::new(format!("Object not found: {id}"))),
        Some(object) if object.kind != "primitive" => {
            Err(Trouble::new(format!("Object not primitive: {id}")))
        }
        Some(object) => Ok(object.clone()),
    };
    ids.iter().map(find).collect()
}

fn put(work: &mut Work, shell: &Shell, words: &[&str]) -> Done {
    let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
    work.put(&compose::statement(&words), shell)
}

/// A set without an order and a resource that does nothing: all are placed with that one, and none with another.
fn weak_bond(shell: &mut Shell, given: &Given<'_>) -> Done {
    with_work(shell, |work, shell| {
        let ids = given.texts();
        primitives(work, &ids)?;
        let (constraint, dummy) = (free(work, "place-constraint-"), free(work, "place-dummy-"));
        println!("Create weak bond / independent colocation");
        println!("The following elements will be created:");
        println!("   * Colocation constraint, ID: {constraint}");
        println!("   * Dummy resource, ID: {dummy}");
        if shell.interactive && !shell.ask("Create resources") {
            return Ok(());
        }
        put(work, shell, &["primitive", &dummy, "ocf:heartbeat:Dummy"])?;
        let head = ["colocation", &constraint, "inf:", "("];
        put(work, shell, &[&head[..], &ids, &[")", &dummy]].concat())
    })
}

fn template(shell: &mut Shell, given: &Given<'_>) -> Done {
    with_work(shell, |work, shell| {
        let objects = primitives(work, &given.texts())?;
        let attribute =
            |object: &Listed, name: &str| work.edited.attribute(object.element, name).map(str::to_owned);
        let agent = |object: &Listed| ["class", "provider", "type"].map(|name| attribute(object, name));
        let first = agent(&objects[0]);
        if objects.iter().any(|object| agent(object) != first) || first[2].is_none() {
            return Err(Trouble::new("Cannot template the given primitives: they have different agents"));
        }
        let kind = first[2].clone().unwrap_or_default().to_lowercase();
        let id = free(work, &format!("template-{kind}-"));
        let name = first.iter().flatten().cloned().collect::<Vec<_>>().join(":");
        put(work, shell, &["rsc_template", &id, &name])?;
        for object in objects {
            let element = language::objects(&work.edited).into_iter().find(|one| one.id == object.id);
            let Some(element) = element.map(|object| object.element) else { continue };
            for name in ["class", "provider", "type"] {
                work.edited.remove_attribute(element, name);
            }
            work.edited.set_attribute(element, "template", &id);
        }
        shell.say.info(format!("configure.assist.template: Template created: {id}"));
        Ok(())
    })
}
