//! Settings of the shell: `SECTION.NAME = VALUE` in `/etc/crm/crm.conf` and, before that, in `~/.config/crm/crm.conf`
//! (rule 5e.9).

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use cib::value::parse_boolean;

/// When objects are looked at with what their agents say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checks {
    Always,
    Never,
}

/// What to do with members that set for themselves what their group is told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ManageChildren {
    Ask,
    Never,
    Always,
}

/// What a setting takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    YesNo,
    Choice(&'static [&'static str]),
    Text,
}

/// One setting: its name, its value where nobody sets it, and what it is for.
pub struct Known {
    pub name: &'static str,
    pub kind: Kind,
    pub default: &'static str,
    pub about: &'static str,
}

const fn known(name: &'static str, kind: Kind, default: &'static str, about: &'static str) -> Known {
    Known { name, kind, default, about }
}

const STYLES: &[&str] = &["plain", "color-always", "color", "uppercase"];
const KEPT: &str = "accepted for compatibility; has no effect";

pub const KNOWN: &[Known] = &[
    known("color.style", Kind::Choice(STYLES), "color", "colours on a terminal, or none"),
    known("core.OCF_1_1_SUPPORT", Kind::YesNo, "no", KEPT),
    known("core.add_quotes", Kind::YesNo, "yes", KEPT),
    known(
        "core.check_frequency",
        Kind::Choice(&["always", "on-verify", "never"]),
        "always",
        "when to check against agent metadata",
    ),
    known(
        "core.check_mode",
        Kind::Choice(&["strict", "relaxed"]),
        "strict",
        "relaxed: commit despite errors from agent checks",
    ),
    known("core.colorscheme", Kind::Text, "", KEPT),
    known("core.debug", Kind::YesNo, "false", KEPT),
    known("core.dot", Kind::Text, "", KEPT),
    known("core.dotty", Kind::Text, "", KEPT),
    known("core.editor", Kind::Text, "", "the editor for 'configure edit'; EDITOR if this is empty"),
    known("core.force", Kind::YesNo, "false", "answer questions with yes"),
    known("core.ignore_missing_metadata", Kind::YesNo, "no", "agents need not be installed here"),
    known("core.lock_timeout", Kind::Text, "120", KEPT),
    known(
        "core.manage_children",
        Kind::Choice(&["ask", "never", "always"]),
        "ask",
        "whether to override the settings of child resources",
    ),
    known("core.obscure_pattern", Kind::Text, "passw*", "names of values that are masked"),
    known("core.pager", Kind::Text, "", KEPT),
    known("core.ptest", Kind::Text, "", KEPT),
    known("core.report_tool_options", Kind::Text, "", "more options of 'crm report'"),
    known("core.skill_level", Kind::Choice(&["operator", "administrator", "expert"]), "expert", KEPT),
    known("core.sort_elements", Kind::YesNo, "yes", "no: show objects of one kind in CIB order"),
    known("core.user", Kind::Text, "", KEPT),
    known("core.wait", Kind::YesNo, "false", "wait until the cluster is idle after each change"),
];

/// The setting with this name; `wait` is `core.wait`.
pub fn find(name: &str) -> Option<&'static Known> {
    let plain = |text: &str| text.replace('-', "_").to_ascii_lowercase();
    let name = match plain(name).as_str() {
        "output" => "color.style".to_owned(),
        name => name.to_owned(),
    };
    KNOWN.iter().find(|known| {
        let own = plain(known.name);
        own == name || own.strip_prefix("core.") == Some(&name)
    })
}

#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// From the system's file.
    system: BTreeMap<&'static str, String>,
    /// From the user's file, from `-o`, and what was set since.
    user: BTreeMap<&'static str, String>,
}

impl Settings {
    pub fn load() -> Settings {
        let read = |path: Option<PathBuf>| path.map(|path| read(&path)).unwrap_or_default();
        Settings { system: read(Some("/etc/crm/crm.conf".into())), user: read(own_file()) }
    }

    pub fn get(&self, known: &Known) -> &str {
        let set = self.user.get(known.name).or_else(|| self.system.get(known.name));
        set.map_or(known.default, String::as_str)
    }

    /// # Errors
    /// There is no such setting, or it does not take the value.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        let known = find(name).ok_or_else(|| format!("Unknown option: {name}"))?;
        let taken = match known.kind {
            Kind::YesNo => parse_boolean(value).is_some(),
            Kind::Choice(words) => {
                value.split(',').all(|one| words.contains(&one)) && (words == STYLES || !value.contains(','))
            }
            Kind::Text => true,
        };
        if !taken {
            let wanted = match known.kind {
                Kind::Choice(words) => words.join(", "),
                _ => format!("yes or no: {}", known.about),
            };
            return Err(format!("{value} not in {wanted}"));
        }
        self.user.insert(known.name, value.to_owned());
        Ok(())
    }

    /// Forgets the settings of this user.
    pub fn reset(&mut self) {
        self.user.clear();
    }

    /// What is not as it is where nobody sets anything.
    pub fn configured(&self) -> Vec<&'static Known> {
        const ALWAYS: [&str; 4] = ["core.debug", "core.wait", "core.force", "color.style"];
        let is_set = |known: &&Known| {
            ALWAYS.contains(&known.name)
                || self.user.contains_key(known.name)
                || self.system.contains_key(known.name)
        };
        let mut set: Vec<&Known> = KNOWN.iter().filter(is_set).collect();
        set.sort_by_key(|known| ALWAYS.iter().position(|name| *name == known.name).unwrap_or(ALWAYS.len()));
        set
    }

    pub fn save(&self) -> std::io::Result<()> {
        let Some(path) = own_file().filter(|path| !self.user.is_empty() || path.exists()) else {
            return Ok(());
        };
        let mut text = String::new();
        for section in ["core", "color"] {
            let own = self.user.iter().filter_map(|(name, value)| {
                let name = name.strip_prefix(section)?.strip_prefix('.')?;
                Some(format!("{name} = {value}\n"))
            });
            let own: String = own.collect();
            if !own.is_empty() {
                text.push_str(&format!("[{section}]\n{own}\n"));
            }
        }
        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder)?;
        }
        std::fs::write(path, text)
    }

    fn is(&self, name: &str) -> bool {
        find(name).and_then(|known| parse_boolean(self.get(known))).unwrap_or(false)
    }

    fn text(&self, name: &str) -> &str {
        find(name).map_or("", |known| self.get(known))
    }

    pub fn force(&self) -> bool {
        self.is("force")
    }

    pub fn wait(&self) -> bool {
        self.is("wait")
    }

    pub fn sorted(&self) -> bool {
        self.is("sort_elements")
    }

    pub fn agents_may_be_missing(&self) -> bool {
        self.is("ignore_missing_metadata")
    }

    pub fn relaxed(&self) -> bool {
        self.text("check_mode") == "relaxed"
    }

    pub fn checks(&self) -> Checks {
        if self.text("check_frequency") == "never" { Checks::Never } else { Checks::Always }
    }

    pub fn manage_children(&self) -> ManageChildren {
        match self.text("manage_children") {
            "never" => ManageChildren::Never,
            "always" => ManageChildren::Always,
            _ => ManageChildren::Ask,
        }
    }

    /// Names of values that are shown as stars, with `*` and `?`.
    pub fn hidden(&self) -> Vec<String> {
        let patterns = self.text("obscure_pattern").split(['|', ' ']);
        patterns.filter(|pattern| !pattern.is_empty()).map(str::to_owned).collect()
    }

    pub fn report_options(&self) -> String {
        self.text("report_tool_options").to_owned()
    }

    pub fn editor(&self) -> String {
        let own = Some(self.text("editor").trim_start_matches('$')).filter(|editor| !editor.is_empty());
        let own = own.filter(|editor| *editor != "EDITOR").map(str::to_owned);
        own.or_else(|| std::env::var("EDITOR").ok()).unwrap_or_else(|| "vi".to_owned())
    }
}

fn own_file() -> Option<PathBuf> {
    let home = std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(PathBuf::from(std::env::var_os("HOME")?).join(".config")));
    home.map(|home| home.join("crm/crm.conf"))
}

/// `[SECTION]` and `NAME = VALUE`; what is not known is for other versions.
fn read(path: &Path) -> BTreeMap<&'static str, String> {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let mut section = String::new();
    let mut found = BTreeMap::new();
    for line in text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';'])) {
        if let Some(name) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            section = name.to_owned();
        } else if let Some((name, value)) = line.split_once(['=', ':']) {
            if let Some(known) = find(&format!("{section}.{}", name.trim())) {
                found.insert(known.name, value.trim().to_owned());
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_checked_and_names_may_be_short() {
        let mut settings = Settings::default();
        assert!(!settings.wait() && settings.hidden() == ["passw*"]);
        settings.set("wait", "yes").unwrap();
        settings.set("core.check-mode", "relaxed").unwrap();
        assert!(settings.wait() && settings.relaxed());
        assert!(settings.set("wait", "perhaps").unwrap_err().contains("yes or no"));
        assert!(settings.set("nosuch", "1").unwrap_err().contains("nosuch"));
        assert_eq!(settings.configured().len(), 5);
    }
}
