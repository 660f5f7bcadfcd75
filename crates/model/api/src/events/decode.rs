//! The only code that reads the fields of an event by name.

use crate::Event;

use super::{
    Action, Asker, Configured, Data, End, Fence, Joined, MemberEnd, Mentions, Operation, POSITION_FIELDS,
    Planned, Position, Start, View, details, sentences,
};

impl<'e> Data<'e> {
    pub fn of(event: &'e Event) -> Data<'e> {
        let it = Fields(event);
        match it.text("what") {
            "started" => Data::Started(it.start()),
            "ended" | "stopped" => sentences::exiting(it.end("end"), it.text("reason")),
            "view" => Data::View(it.view()),
            "joined" => Data::Joined(it.joined()),
            "shutdown_requested" => Data::ShutdownRequested { node: it.text("node"), asker: it.asker() },
            "cib_changed" if it.is("configuration") => Data::Configured(it.configured()),
            "requested" => Data::Requested { request: it.text("request") },
            "attribute_changed" => {
                Data::Attribute { node: it.text("node"), name: it.text("name"), value: it.text("value") }
            }
            "planned" => Data::Planned(it.planned()),
            "action_started" => Data::ActionStarted(it.action()),
            "operation_done" => Data::Operation(it.operation()),
            "transition_done" => Data::TransitionDone { transition: it.text("transition") },
            "fence_started" => Data::FenceStarted(it.fence()),
            "fence_done" => Data::FenceDone(it.fence()),
            "interlock" => Data::Interlock {
                resource: it.resource(),
                node: it.text("node"),
                is_refused: it.is("refused"),
            },
            "settled" => Data::Settled,
            "events_received" => Data::EventsReceived,
            "notice" => it.notice(),
            _ if event.kind == "plan-input" => {
                Data::PlanInput { transition: it.text("transition"), file: it.text("file") }
            }
            _ if event.kind == "daemon" => sentences::exit(&event.message).unwrap_or(Data::Other),
            _ => Data::Other,
        }
    }
}

impl<'e> Position<'e> {
    pub fn of(event: &'e Event) -> Option<Position<'e>> {
        let it = Fields(event);
        let range = |(first, last): (&str, &str)| first.parse().ok().zip(last.parse().ok());
        Some(Position {
            incarnation: it.get("incarnation")?,
            view: it.get("view_id")?,
            delivery: it.parsed("delivery")?,
            uptime_ms: it.parsed("uptime_ms"),
            anchor: it.get("anchor").and_then(|it| {
                let mut words = it.split(' ');
                Some((words.next()?, words.next()?.parse().ok()?, words.next()?.parse().ok()?))
            }),
            excerpt: it.text("excerpt").split_once('-').and_then(range),
        })
    }
}

impl<'e> Mentions<'e> {
    pub fn of(event: &'e Event) -> Mentions<'e> {
        let it = Fields(event);
        let all = |names: &[&str]| names.iter().flat_map(|name| it.list(name)).collect();
        Mentions {
            nodes: all(&["node", "nodes", "through", "target", "executor", "came", "lost"]),
            resources: all(&["resource", "devices"]),
            text: match it.get("text").or(it.get("request")) {
                None if event.fields.keys().all(|it| POSITION_FIELDS.contains(&&**it)) => &event.message,
                text => text.unwrap_or_default(),
            },
        }
    }
}

#[derive(Clone, Copy)]
struct Fields<'e>(&'e Event);

impl<'e> Fields<'e> {
    fn get(self, name: &str) -> Option<&'e str> {
        self.0.fields.get(name).map(String::as_str)
    }

    fn text(self, name: &str) -> &'e str {
        self.get(name).unwrap_or_default()
    }

    fn list(self, name: &str) -> Vec<&'e str> {
        self.text(name).lines().collect()
    }

    fn parsed<T: std::str::FromStr>(self, name: &str) -> Option<T> {
        self.get(name)?.parse().ok()
    }

    fn is(self, name: &str) -> bool {
        self.text(name) == "true"
    }

    fn end(self, name: &str) -> End {
        serde_json::from_value(self.text(name).into()).unwrap_or_default()
    }

    fn resource(self) -> &'e str {
        let id = self.text("resource");
        id.rsplit_once(':').filter(|(_, number)| number.parse::<u32>().is_ok()).map_or(id, |it| it.0)
    }

    fn asker(self) -> Asker<'e> {
        Asker { user: self.text("user"), program: self.text("program"), origin: self.text("origin") }
    }

    fn start(self) -> Start {
        Start {
            node: self.0.node.clone(),
            started_ms: self.parsed("started_ms").unwrap_or(self.0.time_ms),
            booted_ms: self.parsed("booted_ms"),
            rebooted: self.parsed("rebooted"),
            last_alive_ms: self.parsed("last_alive_ms"),
            previous: self.end("previous"),
        }
    }

    fn view(self) -> View<'e> {
        let ends: Vec<MemberEnd> = details::parse(self.text("ends"));
        let end = |node: &str| {
            let known = ends.iter().find(|it| it.node == node).cloned();
            known.unwrap_or_else(|| MemberEnd { node: node.to_owned(), ..MemberEnd::default() })
        };
        View {
            members: self.list("members"),
            came: self.list("came"),
            lost: self.text("lost").lines().map(end).collect(),
            is_quorate: self.parsed("quorate").unwrap_or(true),
        }
    }

    fn joined(self) -> Joined<'e> {
        Joined {
            dc: self.text("dc"),
            members: self.list("members"),
            starts: details::parse(self.text("starts")),
            maintenance: self.parsed("maintenance"),
            running: self.text("running"),
        }
    }

    fn configured(self) -> Configured<'e> {
        Configured {
            version: self.text("version"),
            asker: self.asker(),
            touched: self.list("touched"),
            differences: self.list("differences"),
            maintenance: self.parsed("maintenance"),
        }
    }

    fn planned(self) -> Planned<'e> {
        Planned {
            transition: self.text("transition"),
            actions: self.parsed("actions").unwrap_or(0),
            summary: self.text("summary"),
            why: self.text("why"),
            changes: self.get("changes"),
        }
    }

    fn action(self) -> Action<'e> {
        Action {
            transition: self.text("transition"),
            operation: self.text("operation"),
            resource: self.resource(),
            node: self.text("node"),
            why: self.text("why"),
        }
    }

    fn operation(self) -> Operation<'e> {
        Operation {
            resource: self.resource(),
            instance: self.text("resource"),
            node: self.text("node"),
            action: self.text("action"),
            interval_ms: self.parsed("interval").unwrap_or(0),
            executed_ms: self.parsed("executed"),
            executor: self.get("through").unwrap_or(self.text("node")),
            ended_ms: self.parsed("ended_ms"),
            timeout_ms: self.parsed("timeout"),
            status: self.text("status"),
            exit_code: self.parsed("exit_code"),
            expected: self.parsed("expected"),
            exit_reason: self.text("exit_reason"),
            has_failed: self.is("failed"),
            is_refused: self.is("refused") || sentences::is_refusal(self.text("exit_reason")),
            detected_after_ms: self.parsed("detected_after"),
            why: self.text("why"),
        }
    }

    fn fence(self) -> Fence<'e> {
        Fence {
            id: self.text("id"),
            target: self.text("target"),
            action: self.text("action"),
            client: self.text("client"),
            user: self.text("user"),
            executor: self.text("executor"),
            devices: self.list("devices"),
            at_ms: self.parsed("at").unwrap_or(0),
            reason: self.text("reason"),
            has_failed: self.text("state") == "failed",
        }
    }

    fn notice(self) -> Data<'e> {
        let message = &self.0.message;
        match self.text("topic") {
            "silence" => {
                Data::Silence { nodes: self.list("nodes"), silent_ms: self.parsed("silent_ms").unwrap_or(0) }
            }
            "second_copy" => Data::SecondCopy { resource: self.resource(), nodes: self.list("nodes") },
            topic @ ("quorum" | "no_quorum") => Data::Quorum(topic == "quorum"),
            "evidence" => sentences::evidence(message),
            _ if self.0.is_failover_summary() => sentences::failover(message),
            "" => sentences::notice(message).unwrap_or(Data::Other),
            _ => Data::Other,
        }
    }
}
