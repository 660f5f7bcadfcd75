//! A console without Systole's daemon: it shows a file, a report, or the Pacemaker on this host.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use commands::past::Past;
use commands::source::{Kind, Source};
use commands::{Problem, files, pacemaker};
use view::why::Manager;

use crate::picture::{Picture, Scene};
use crate::{lock, secrets};

/// How often Pacemaker's CIB is read while a page is open.
pub const POLL: Duration = Duration::from_secs(3);

pub struct Saved {
    state: Mutex<State>,
    /// Its CIB is read again and again.
    pub is_running: bool,
    pub manager: Manager,
}

struct State {
    scene: Scene,
    read_at: Instant,
    text: String,
    is_past_current: bool,
}

impl Saved {
    /// Without a path, the Pacemaker on this host.
    pub fn open(path: Option<&Path>) -> Result<Saved, Problem> {
        let source = Source::open(path)?;
        let manager = source.manager();
        let Source { mut document, has_status, kind, now, .. } = source;
        let (past, label) = match kind {
            Kind::Report(report) => {
                let root = document.root();
                document.set_attribute(root, "execution-date", &now.now.timestamp().to_string());
                (Some(Arc::new(Past::of_report(report, None))), "report")
            }
            Kind::Pacemaker => (Some(Arc::new(Past::beside_pacemaker(&document, None))), "Pacemaker"),
            Kind::File | Kind::Session(_) => (None, "saved CIB"),
        };
        let events = past.as_ref().map(|it| it.events.clone()).unwrap_or_default();
        let scene = Scene { past, events, label, ..Scene::saved(picture(document, has_status, manager)) };
        let state = State { scene, read_at: Instant::now(), text: String::new(), is_past_current: true };
        Ok(Saved { state: Mutex::new(state), is_running: path.is_none(), manager })
    }

    /// `with_past`: the logs and scheduler inputs are read again too, if the CIB has changed.
    pub fn scene(&self, with_past: bool) -> Result<Scene, Problem> {
        let mut state = lock(&self.state);
        if self.is_running && state.read_at.elapsed() >= POLL / 2 {
            let text = pacemaker::cib()?;
            if text != state.text {
                state.scene.picture = picture(files::parse(text.clone())?, true, Manager::Pacemaker);
                (state.text, state.is_past_current) = (text, false);
            }
            state.read_at = Instant::now();
        }
        if with_past && !std::mem::replace(&mut state.is_past_current, true) {
            let past = Past::beside_pacemaker(&state.scene.configuration.document, None);
            (state.scene.events, state.scene.past) = (past.events.clone(), Some(Arc::new(past)));
        }
        Ok(state.scene.clone())
    }
}

fn picture(mut document: xml::Document, has_status: bool, manager: Manager) -> Arc<Picture> {
    // one that cannot be upgraded is shown as far as it is understood
    let _ = cib::upgrade::upgrade(&mut document);
    let mask = secrets::mask(&[&document], None);
    Arc::new(Picture { has_status, ..Picture::new(document, None, Arc::default(), mask, manager) })
}
