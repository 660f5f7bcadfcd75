//! The servers of the model. All decisions are the rule's; this file only has their effects, and the faults.

use postgresql_rule::{
    Answer, CopyStep, Duty, History, Leader, Mark, Marks, Mode, Partner, Position, Quorum, Repair, Rule,
    Source, Step,
};

/// The size of a cluster, and how often things may happen in it.
#[derive(Clone, Copy, Debug)]
pub struct World {
    pub members: usize,
    pub promotions: u8,
    pub writes: u8,
    /// How many may be lost.
    pub disks: u8,
    /// It begins with the original server alone.
    pub is_new: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Record {
    timeline: u8,
    /// Which promotion has written it. The servers cannot see that.
    reign: u8,
    has_members: bool,
}

/// Empty for a copy that is wiped or half rewound.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Log {
    length: u8,
    records: [Record; 8],
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Node {
    pub log: Log,
    promise: u8,
    /// The start time in the mark: 0 for the running server, 1 for an earlier one.
    heir: Option<u8>,
    is_alone: bool,
    is_founder: bool,
    /// A finished copy beside its data.
    copy: Log,
    /// Its server was stopped for that copy.
    is_stopped: bool,
    /// Only set in a key.
    is_primary: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct State {
    pub nodes: [Node; 5],
    pub primary: Option<usize>,
    /// For how many members a commit waits; 0 also if any client can acknowledge it.
    waits_for: u8,
    is_synchronous: bool,
    pub acknowledged: Log,
    promotions: u8,
    writes: u8,
    pub disks: u8,
}

impl Log {
    fn all(&self) -> &[Record] {
        &self.records[..self.length.into()]
    }

    fn last(self) -> Record {
        self.all().last().copied().unwrap_or_default()
    }

    fn is_empty(self) -> bool {
        self.length == 0
    }

    pub fn starts_with(self, other: Log) -> bool {
        self.all().starts_with(other.all())
    }

    fn with(mut self, record: Record) -> Log {
        self.records[usize::from(self.length)] = record;
        self.length += 1;
        self
    }

    fn first(self, length: u8) -> Log {
        self.all().iter().take(length.into()).fold(Log::default(), |log, it| log.with(*it))
    }

    fn position(self) -> Position {
        Position { timeline: self.last().timeline.into(), lsn: self.length.into() }
    }

    fn history(self) -> History {
        let forks = self.all().windows(2).zip(1..).filter(|(pair, _)| pair[0].timeline != pair[1].timeline);
        let ends = forks.map(|(pair, lsn)| Position { timeline: pair[0].timeline.into(), lsn });
        History { timeline: self.last().timeline.into(), ends: ends.collect() }
    }
}

impl Node {
    fn marks(&self) -> Marks {
        let marks = [
            (self.promise > 0).then_some(Mark::Promise(self.promise.into())),
            self.heir.map(|it| Mark::Heir(it.into())),
            self.is_alone.then_some(Mark::Alone),
            self.is_founder.then_some(Mark::Founder),
        ];
        Marks(marks.into_iter().flatten().collect())
    }

    fn runs(&self) -> bool {
        !self.log.is_empty() && !self.is_stopped
    }
}

impl State {
    /// The names of the nodes do not matter.
    pub fn key(mut self) -> State {
        if let Some(primary) = self.primary.take() {
            self.nodes[primary].is_primary = true;
        }
        self.nodes.sort();
        self
    }

    fn with(mut self, node: usize, change: impl FnOnce(&mut Node)) -> State {
        change(&mut self.nodes[node]);
        self
    }

    fn replicating(self, quorum: Option<&Quorum>) -> State {
        let count = quorum.filter(|it| it.standbys.is_some()).map_or(0, |it| it.count);
        State { waits_for: count as u8, is_synchronous: quorum.is_some(), ..self }
    }

    fn stopped(self, node: usize) -> State {
        let state = self.with(node, |it| it.heir = it.heir.map(|_| 1));
        if self.primary == Some(node) { State { primary: None, ..state.replicating(None) } } else { state }
    }

    fn acknowledge(mut self) -> State {
        for node in &mut self.nodes {
            if Mark::Promise(node.promise.into()).is_outdated(node.log.last().timeline.into()) {
                node.promise = 0;
            }
        }
        let Some(log) =
            self.primary.map(|it| self.nodes[it].log).filter(|it| it.starts_with(self.acknowledged))
        else {
            return self;
        };
        let unacknowledged =
            (self.acknowledged.length + 1..=log.length).rev().map(|length| log.first(length));
        let holders = |part: &Log| self.nodes.iter().filter(|it| it.log.starts_with(*part)).count();
        let mut own = unacknowledged.take_while(|it| it.last().reign == log.last().reign);
        State {
            acknowledged: own.find(|it| holders(it) > self.waits_for.into()).unwrap_or(self.acknowledged),
            ..self
        }
    }
}

pub struct Cluster {
    pub world: World,
    rule: Rule,
    names: Vec<String>,
}

impl Cluster {
    pub fn new(world: World, rule: Rule) -> Cluster {
        Cluster { world, rule, names: (0..world.members).map(|it| it.to_string()).collect() }
    }

    fn all(&self) -> std::ops::Range<usize> {
        0..self.world.members
    }

    fn index(&self, name: &str) -> usize {
        self.names.iter().position(|it| it == name).unwrap()
    }

    pub fn first(&self) -> State {
        let World { promotions, writes, disks, is_new, .. } = self.world;
        let log = Log::default().with(Record { timeline: 1, reign: promotions, has_members: !is_new });
        let mut nodes = [Node::default(); 5];
        nodes[..if is_new { 1 } else { self.world.members }].fill(Node {
            log,
            is_founder: is_new,
            ..Node::default()
        });
        let state = State {
            nodes,
            primary: None,
            waits_for: 0,
            is_synchronous: false,
            acknowledged: log,
            promotions,
            writes,
            disks,
        };
        let quorum = self.rule.quorum("0", &self.names);
        if is_new { state } else { State { primary: Some(0), ..state.replicating(Some(&quorum)) } }
    }

    /// A wiped host answers too, with a freshly installed server.
    fn answer(&self, state: &State, index: usize, is_settled: bool) -> Answer {
        let node = &state.nodes[index];
        let log = if is_settled { node.log } else { node.log.first(node.log.length.saturating_sub(1)) };
        let (is_primary, mut marks) = (state.primary == Some(index), node.marks());
        marks.0.extend(is_primary.then_some(Mark::Leads(log.last().timeline.into())));
        Answer {
            name: self.names[index].clone(),
            is_ours: !node.log.is_empty(),
            is_primary,
            is_settled,
            history: log.history(),
            lsn: log.length.into(),
            members: log.last().has_members.then(|| self.names.clone()),
            marks,
            started: 0,
        }
    }

    pub fn successors(&self, state: &State) -> Vec<State> {
        let mut next = Vec::new();
        for index in self.all() {
            self.faults(state, index, &mut next);
            for source in self.all().filter(|it| *it != index && state.primary != Some(index)) {
                self.repairs(state, index, source, &mut next);
            }
        }
        match state.primary {
            Some(primary) => self.lead(state, primary, &mut next),
            None if state.promotions > 0 => self.promotions(state, &mut next),
            None => {}
        }
        next.into_iter().map(State::acknowledge).collect()
    }

    fn faults(&self, state: &State, index: usize, next: &mut Vec<State>) {
        let stopped = state.stopped(index);
        next.push(stopped);
        if state.disks > 0 {
            next.push(State { disks: state.disks - 1, ..stopped.with(index, |it| *it = Node::default()) });
        }
        if !state.nodes[index].copy.is_empty() && state.primary != Some(index) {
            next.push(state.with(index, |it| *it = Node { log: it.copy, ..Node::default() }));
            next.push(state.with(index, |it| (it.copy, it.is_stopped) = (Log::default(), false)));
        }
    }

    fn repairs(&self, state: &State, index: usize, source: usize, next: &mut Vec<State>) {
        let (node, log) = (state.nodes[index], state.nodes[source].log);
        if node.is_stopped || !state.nodes[source].runs() || node.log == log {
            return;
        }
        // a standby may still be connected to a demoted primary, or be catching up
        if node.runs() && log.starts_with(node.log) {
            next.push(state.with(index, |it| it.log = log.first(it.log.length + 1)));
        }
        let follows = |it: &usize| {
            ![index, source].contains(it) && state.nodes[*it].log.last().reign == log.last().reign
        };
        let followers = self.all().filter(|it| !state.nodes[*it].log.is_empty()).filter(follows).count();
        let source =
            Source { answer: &self.answer(state, source, true), members: self.world.members, followers };
        let Some(repair) = self.rule.repair(node.runs().then(|| node.log.position()), source) else { return };
        if repair == Repair::Rewind {
            // it ends like a copy
            next.push(state.with(index, |it| *it = Node::default()));
        }
        // to save states, a copy takes time only where a disk can be lost meanwhile
        if self.world.disks == 0 {
            return next.push(state.with(index, |it| *it = Node { log, ..Node::default() }));
        }
        let mut state = *state;
        for step in self.rule.copy_steps() {
            state = match step {
                CopyStep::StopServer => state.stopped(index).with(index, |it| it.is_stopped = true),
                CopyStep::SetAside => state.with(index, |it| it.log = Log::default()),
                CopyStep::Fetch | CopyStep::Install => {
                    return next.push(state.with(index, |it| it.copy = log));
                }
            };
        }
    }

    fn promotions(&self, state: &State, next: &mut Vec<State>) {
        for subset in 1..1 << self.world.members {
            let voters = Vec::from_iter(self.all().filter(|it| subset >> it & 1 == 1));
            if voters.iter().any(|it| state.nodes[*it].is_stopped) {
                continue;
            }
            let listed = Vec::from_iter(voters.iter().map(|it| self.names[*it].clone()));
            for &candidate in voters.iter().filter(|it| state.nodes[**it].runs()) {
                let ask = |is_settled| {
                    Vec::from_iter(
                        voters.iter().map(|it| self.answer(state, *it, is_settled || *it == candidate)),
                    )
                };
                let (settled, unsettled) = (ask(true), ask(false));
                for (members, answers) in
                    [(&self.names, &settled), (&self.names, &unsettled), (&listed, &settled)]
                {
                    let steps =
                        self.rule.promotion(&self.names[candidate], members, answers).unwrap_or_default();
                    self.promote(
                        State { promotions: state.promotions.saturating_sub(1), ..*state },
                        candidate,
                        &steps,
                        next,
                    );
                }
            }
        }
    }

    /// Adds the state after each step.
    fn promote(&self, mut state: State, me: usize, steps: &[Step], next: &mut Vec<State>) {
        let mut replication = None;
        for step in steps {
            state = match step {
                Step::CatchUp { from, to } => {
                    let log = state.nodes[self.index(from)].log.first(to.lsn as u8);
                    if !log.starts_with(state.nodes[me].log) {
                        return;
                    }
                    next.extend(
                        (state.nodes[me].log.length + 1..log.length)
                            .map(|end| state.with(me, |it| it.log = log.first(end))),
                    );
                    state.with(me, |it| it.log = log)
                }
                Step::Promise { voter, timeline } => {
                    state.with(self.index(voter), |it| it.promise = *timeline as u8)
                }
                Step::ClearMarks { voter } => {
                    state.with(self.index(voter), |it| (it.heir, it.is_alone) = (None, false))
                }
                Step::MarkAlone => state.with(me, |it| (it.heir, it.is_alone) = (None, true)),
                Step::Replicate(quorum) => {
                    replication = quorum.as_ref();
                    continue;
                }
                Step::Promote { timeline } => {
                    let record = Record {
                        timeline: *timeline as u8,
                        reign: state.promotions,
                        ..state.nodes[me].log.last()
                    };
                    State {
                        primary: Some(me),
                        ..state.with(me, |it| it.log = it.log.with(record)).replicating(replication)
                    }
                }
            };
            next.push(state);
        }
    }

    fn lead(&self, state: &State, primary: usize, next: &mut Vec<State>) {
        let (node, log) = (state.nodes[primary], state.nodes[primary].log);
        if state.writes > 0 {
            next.push(State {
                writes: state.writes - 1,
                ..state.with(primary, |it| it.log = log.with(log.last()))
            });
        }
        let streams =
            |it: &usize| *it != primary && state.nodes[*it].runs() && log.starts_with(state.nodes[*it].log);
        let other = usize::from(primary == 0);
        let standby = state.nodes[other];
        let is_level =
            standby.log.last().reign == log.last().reign && standby.log.starts_with(state.acknowledged);
        let partners = [
            Some(Partner::Silent),
            Some(Partner::Stopped),
            standby
                .runs()
                .then_some(Partner::Detached { has_mark: standby.heir.is_some() || standby.is_alone }),
            streams(&other).then_some(Partner::Streaming { is_heir: standby.heir == Some(0), is_level }),
        ];
        for partner in partners.into_iter().flatten().take(if self.world.members == 2 { 4 } else { 1 }) {
            let state = if partner == Partner::Stopped { state.stopped(other) } else { *state };
            for streaming in [0, self.all().filter(streams).count()] {
                let leader = Leader {
                    members: self.world.members,
                    is_recorded: log.last().has_members,
                    marks: node.marks(),
                    mode: if state.is_synchronous { Mode::Synchronous } else { Mode::Asynchronous },
                    streaming,
                    partner,
                };
                next.extend(self.rule.duty(&leader).map(|duty| self.perform(state, primary, other, duty)));
            }
        }
    }

    fn perform(&self, state: State, primary: usize, other: usize, duty: Duty) -> State {
        match duty {
            Duty::TurnSynchronous => {
                state.replicating(Some(&self.rule.quorum(&self.names[primary], &self.names)))
            }
            Duty::TurnAsynchronous => state.replicating(None),
            Duty::RecordMembers => {
                state.with(primary, |it| it.log = it.log.with(Record { has_members: true, ..it.log.last() }))
            }
            Duty::Set(Mark::Alone) => state.with(primary, |it| it.is_alone = true),
            Duty::Drop(Mark::Alone) => state.with(primary, |it| it.is_alone = false),
            Duty::Drop(Mark::Founder) => state.with(primary, |it| it.is_founder = false),
            Duty::NameHeir => state.with(other, |it| it.heir = Some(0)),
            Duty::RevokeHeir => state.with(other, |it| (it.heir, it.is_alone) = (None, false)),
            Duty::Set(_) | Duty::Drop(_) => panic!("{duty:?} is not modelled"),
        }
    }

    pub fn holds_commits(&self, state: &State) -> bool {
        state
            .nodes
            .iter()
            .any(|it| it.log.starts_with(state.acknowledged) || it.copy.starts_with(state.acknowledged))
    }

    pub fn is_stuck(&self, state: &State) -> bool {
        let answers = || Vec::from_iter(self.all().map(|it| self.answer(state, it, true)));
        state.primary.is_none()
            && state.nodes.iter().all(|it| it.copy.is_empty())
            && self.names.iter().all(|name| self.rule.promotion(name, &self.names, &answers()).is_err())
    }

    pub fn has_twins(&self, state: &State) -> bool {
        let records = || state.nodes.iter().flat_map(|it| it.log.all());
        records().any(|one| records().any(|other| one.timeline == other.timeline && one.reign != other.reign))
    }
}
