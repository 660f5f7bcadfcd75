//! How often a resource failed on a node.

use commands::Session;

use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};

pub fn failcount(shell: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let (id, verb, node) = (words[0], words[1], words[2]);
    let cib = change::Configuration::new(Session::open(None)?.cib()?);
    if cib.resource(id).is_none() {
        shell.say.warning(format!("resource.failcount: Resource {id} not exists in this cluster"));
        return Ok(());
    }
    if !["set", "delete", "show"].contains(&verb) {
        return Err(Trouble::new(format!("{verb} is not valid command(should be one of set, delete, show)")));
    }
    if !cib.has_node(node) {
        return Err(Trouble::new(format!("Node {node} not in this cluster")));
    }
    let mut options = vec!["-r", id, "-N", node];
    match (verb, words.get(3)) {
        ("show", None) => options.push("-G"),
        ("delete", None) => options.push("-D"),
        ("set", Some(value)) => {
            if *value != "INFINITY" && value.parse::<u32>().is_err() {
                return Err(Trouble::new("value should be a non-negative integer or 'INFINITY'"));
            }
            options.extend(["-v", value]);
        }
        _ => return Err(Trouble::new("set NODE VALUE, show NODE or delete NODE is expected")),
    }
    options.extend(words.get(4).into_iter().flat_map(|operation| ["-n", *operation]));
    options.extend(words.get(5).into_iter().flat_map(|interval| ["-I", *interval]));
    super::ended(own::run("crm_failcount", &options))
}
