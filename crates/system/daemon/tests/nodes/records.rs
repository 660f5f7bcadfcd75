//! The stored events of all nodes.

use super::*;

pub fn each_node_gives_the_events_of_all() {
    let mut cluster = Cluster::without(3, &[3]);
    cluster.settle(&[1, 2]);
    without_fencing(&mut cluster.client(1));
    wait("a stored event", || {
        cluster.client(2).cluster_events().unwrap().events.into_iter().find(|it| it.node == "node2")
    });
    cluster.kill(2);
    cluster.start(2);
    cluster.settle(&[1, 2]);
    let all = wait("equal answers", || {
        let [one, other] = [1, 2].map(|id| cluster.client(id).cluster_events().unwrap());
        (one == other).then_some(one)
    });
    let missing = Vec::from_iter(all.missing.iter().map(|it| (&*it.node, &*it.reason)));
    assert_eq!(missing, [("node3", "it is not in the cluster now")]);
    let predecessors = |node: &str| {
        Vec::from_iter(
            all.events
                .iter()
                .filter(|it| it.is("started") && it.node == node)
                .map(|it| &*it.fields["previous"]),
        )
    };
    assert_eq!([predecessors("node1"), predecessors("node2")], [vec!["unknown"], vec!["unknown", "abrupt"]]);
}
