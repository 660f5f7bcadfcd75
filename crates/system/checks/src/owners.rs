//! The numbers of a service's user. A file system stores numbers and not names, so after a failover the data would belong to
//! someone else on a host that has given the user other numbers.

use std::collections::BTreeSet;

use platform::users::Users;

use crate::Found;
use crate::needs::Need;
use crate::table::Kind;

/// For the user of the unit, and those that the table names.
pub(crate) fn needs<'f>(results: impl Iterator<Item = (&'f Need, &'f Found)>) -> Vec<Need> {
    let users = results.flat_map(|(need, found)| {
        let of_unit = found.context.as_ref().and_then(|it| it.user.as_ref());
        [(need.kind == Kind::User).then_some(&need.subject), need.user.as_ref(), of_unit]
    });
    BTreeSet::from_iter(users.flatten()).into_iter().map(|user| Need::new(Kind::Owner, user, true)).collect()
}

/// Finds nothing for a user who is not in `/etc/passwd`: a directory service gives all hosts the same numbers.
pub(crate) fn check(need: &Need) -> Found {
    let item = |(user, group): (u32, u32)| {
        // an item has three versions, of which one has to match
        (crate::host::item(need, false), vec![format!("{user}:{group}").into_bytes(); 3])
    };
    Found { items: Vec::from_iter(Users::now().ids(&need.subject).map(item)), ..Found::default() }
}
