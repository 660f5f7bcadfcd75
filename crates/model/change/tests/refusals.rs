//! A refused change leaves the document as it was, even if only its last check fails.

use change::creation::{Parent, Primitive};
use change::groups::Beside;
use change::operations::Operation;
use change::{Change, Configuration};

const CIB: &str = "<cib><configuration><nodes/><resources>
    <primitive id='far' class='ocf' provider='pacemaker' type='remote'>
      <operations><op id='m' name='monitor' interval='5s'/></operations></primitive>
    <group id='g'><primitive id='a'/><primitive id='b'/></group>
    </resources><tags><tag id='t'><obj_ref id='g'/></tag></tags></configuration></cib>";

#[test]
fn a_refused_change_writes_nothing() {
    let ids = |text: &str| text.split(' ').map(str::to_owned).collect();
    let new = |parent| Change::AddPrimitive(Primitive { id: "x".into(), parent, ..Primitive::default() });
    let monitor = Operation { name: "monitor".into(), values: vec![("id".into(), "a".into())] };
    let beside = Some(Beside { member: "a".into(), before: true });
    for change in [
        new(Some(Parent::Group { id: "h".into(), beside })),
        new(Some(Parent::Clone { id: Some("x".into()), meta: Vec::new() })),
        Change::Group { id: "h".into(), members: ids("far a b"), beside: None },
        Change::Ungroup { id: "g".into(), members: ids("a far") },
        Change::Clone { resource: "a".into(), id: Some("t".into()), meta: Vec::new() },
        Change::AddOperation { resource: "far".into(), operation: monitor.clone(), replace: true },
        Change::EditOperations { resource: "far".into(), set: vec![monitor], remove: ids("m") },
        Change::DeleteResources { resources: ids("far a b") },
        Change::SetNodeUtilization { node: "far".into(), values: vec![("cpu".into(), "many".into())] },
    ] {
        let mut configuration = Configuration::new(xml::Document::parse(CIB).unwrap());
        let before = configuration.document.to_string();
        assert!(change::apply(&mut configuration, &change, true).is_err(), "{change:?}");
        assert_eq!(configuration.document.to_string(), before, "{change:?}");
    }
}
