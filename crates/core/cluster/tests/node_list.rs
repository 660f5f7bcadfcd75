//! The messaging configuration may lose and gain nodes while a node runs.

#![allow(clippy::unwrap_used)] // a test may

use cluster::{
    Client, Config, Input, Node, NodeId, Now, Output, Peer, Reply, Request, RequestId, Restored,
    SchedulerPlanner, View, ViewId,
};

/// A node whose words come back to it alone.
struct Alone {
    node: Node,
    clock: u64,
    replies: Vec<Reply>,
}

impl Alone {
    fn new(peers: &[(u32, &str)]) -> Alone {
        let config = Config::plain(1, "a", peers);
        let node = Node::new(config, Restored::default(), Box::new(SchedulerPlanner));
        Alone { node, clock: 0, replies: Vec::new() }
    }

    fn step(&mut self, input: Input) {
        let mut waiting = vec![input];
        while !waiting.is_empty() {
            self.clock += 1;
            let epoch_ms = 1_800_000_000_000 + i64::try_from(self.clock).unwrap();
            let (now, mut out) = (Now { monotonic: self.clock, epoch_ms, offset: 0 }, Vec::new());
            self.node.step_all(now, std::mem::take(&mut waiting), &mut out);
            for output in out {
                match output {
                    Output::Broadcast(message) => waiting.push(Input::Message(message)),
                    Output::WriteCib { serial, .. } => {
                        waiting.push(Input::CibWritten { serial, error: None })
                    }
                    Output::Reply { reply, .. } => self.replies.push(reply),
                    _ => {}
                }
            }
        }
    }

    /// A join round.
    fn view(&mut self, id: u64) {
        let alone = vec![NodeId(1)];
        self.step(Input::View(View {
            id: ViewId(id),
            hosts: alone.clone(),
            members: alone,
            quorate: true,
            ring: 0,
        }));
    }

    fn names(&self) -> Vec<String> {
        let text = self.node.cib_text();
        let nodes = text.split_once("<nodes>").unwrap().1.split_once("</nodes>").unwrap().0;
        nodes.split("uname=\"").skip(1).map(|rest| rest.split('"').next().unwrap().to_owned()).collect()
    }
}

fn peers(list: &[(u32, &str)]) -> Input {
    Input::Peers(list.iter().map(|(id, name)| Peer { id: NodeId(*id), name: (*name).into() }).collect())
}

#[test]
fn a_node_that_was_taken_out_does_not_come_back() {
    let mut alone = Alone::new(&[(1, "a"), (2, "b"), (3, "c")]);
    alone.view(1);
    assert_eq!(alone.names(), ["a", "b", "c"]);
    alone.step(peers(&[(1, "a"), (2, "b")]));
    assert_eq!(alone.names(), ["a", "b", "c"], "it is an administrator who removes nodes");
    let request = Request::RemoveNode { name: "c".into() };
    alone.step(Input::Request { id: RequestId(1), client: Client::default(), request });
    assert_eq!((alone.replies.last(), alone.names()), (Some(&Reply::Done), vec!["a".into(), "b".into()]));
    alone.view(2);
    assert_eq!(alone.names(), ["a", "b"]);
    alone.step(peers(&[(1, "a"), (2, "b"), (4, "d")]));
    alone.view(3);
    assert_eq!(alone.names(), ["a", "b", "d"]);
}
