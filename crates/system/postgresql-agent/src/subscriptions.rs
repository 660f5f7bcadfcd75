//! Finds the logical subscriptions that can lose rows in a failover.
//!
//! A subscription has a `synchronous_commit` of its own, which is `off` by default. It then confirms rows to its publisher when only the
//! primary has them, and the publisher does not send them again.

use std::io;

use postgresql_types::Subscription;

use crate::psql::Session;

/// The catalog is shared by all databases. A name may have any bytes, so it is read in hex.
const UNSAFE: &str = "SELECT encode(namesend(datname), 'hex'), encode(textsend(quote_ident(subname)), 'hex')
    FROM pg_subscription JOIN pg_database ON pg_database.oid = subdbid
    WHERE lower(subsynccommit) NOT IN ('on', 'remote_apply', 'true', 'yes', '1') ORDER BY 1, 2";

pub fn unsafe_ones(session: &mut Session) -> io::Result<Vec<Subscription>> {
    let text = |digits: &str| Some(String::from_utf8_lossy(&hex::decode(digits).ok()?).into_owned());
    let subscription =
        |row: &Vec<String>| Some(Subscription { database: text(row.first()?)?, name: text(row.get(1)?)? });
    Ok(session.rows(UNSAFE)?.iter().filter_map(subscription).collect())
}
