//! The patterns of log messages, and the programs that write them.

/// The parts of a message that its pattern leaves open. Unused ones are empty.
pub(super) type Parts<'t> = [&'t str; 6];

/// Matches the beginning of a text. `%` stands for a word, and `*` for any text up to the first occurrence of what follows.
/// Nothing is tried twice, so the time is linear.
pub(super) fn parts<'t>(pattern: &str, text: &'t str) -> Option<Parts<'t>> {
    const HOLES: [char; 2] = ['%', '*'];
    // most patterns are ruled out by their first letter
    if let ([first, ..], [other, ..]) = (pattern.as_bytes(), text.as_bytes()) {
        if *first != *other && !matches!(first, b'%' | b'*') {
            return None;
        }
    }
    let mut literals = pattern.split(HOLES);
    let (mut rest, mut found) = (text.strip_prefix(literals.next()?)?, Parts::default());
    for ((hole, literal), part) in pattern.matches(HOLES).zip(literals).zip(&mut found) {
        (*part, rest) = match (hole, literal) {
            ("%", "") => (rest.split(' ').next()?, ""),
            (_, "") => (rest, ""),
            _ if !rest.contains(literal) => return None,
            _ => rest.split_once(literal)?,
        };
        if hole == "%" && (part.is_empty() || part.contains(' ')) {
            return None;
        }
    }
    Some(found)
}

/// The first open part.
pub(super) fn part<'t>(pattern: &str, text: &'t str) -> Option<&'t str> {
    parts(pattern, text).map(|it| it[0])
}

/// The word after `name=`.
pub(super) fn detail<'t>(text: &'t str, name: &str) -> Option<&'t str> {
    text.split([' ', ',', '(', ')']).find_map(|it| it.strip_prefix(name)?.strip_prefix('='))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Program {
    Pacemakerd,
    Controller,
    Scheduler,
    Executor,
    Fencer,
    Attrd,
    Based,
    /// Any of the above: some formats of the journal have only the unit.
    Pacemaker,
    Corosync,
    Agent,
    FenceAgent,
    Sbd,
    Systemd,
    Kernel,
}

impl Program {
    /// From its name in any release.
    pub fn of(name: &str) -> Option<Program> {
        Some(match name {
            "pacemakerd" => Program::Pacemakerd,
            "pacemaker-controld" | "crmd" => Program::Controller,
            "pacemaker-schedulerd" | "pengine" => Program::Scheduler,
            "pacemaker-execd" | "lrmd" | "pacemaker-remoted" | "pacemaker_remoted" => Program::Executor,
            "pacemaker-fenced" | "stonith-ng" | "stonithd" => Program::Fencer,
            "pacemaker-attrd" | "attrd" => Program::Attrd,
            "pacemaker-based" | "cib" => Program::Based,
            "pacemaker" => Program::Pacemaker,
            "corosync" | "corosync-qdevice" => Program::Corosync,
            "sbd" => Program::Sbd,
            "systemd" | "systemd-logind" => Program::Systemd,
            "kernel" => Program::Kernel,
            _ if name.starts_with("fence_") => Program::FenceAgent,
            _ if name.ends_with(')') && !name.starts_with('(') => Program::Agent,
            _ => return None,
        })
    }

    pub fn is_pacemaker(self) -> bool {
        use Program::*;
        matches!(self, Pacemakerd | Controller | Scheduler | Executor | Fencer | Attrd | Based | Pacemaker)
    }

    pub fn may_be(self, other: Program) -> bool {
        self == other || self == Program::Pacemaker && other.is_pacemaker()
    }
}
