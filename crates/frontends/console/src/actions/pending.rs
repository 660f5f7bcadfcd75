//! The cluster as it would be after a change set, for pages and previews that build on it.

use std::sync::{Arc, Mutex, Weak};

use commands::Problem;

use super::{Wish, preview};
use crate::cluster::Cluster;
use crate::picture::{Picture, Scene};

/// One user's latest prediction. A page makes several requests for the same one.
#[derive(Default)]
pub struct Pending(Mutex<Option<Prediction>>);

struct Prediction {
    base: Weak<Picture>,
    wishes: serde_json::Value,
    picture: Arc<Picture>,
}

impl Pending {
    /// # Errors
    /// The change set is refused.
    pub fn scene(&self, cluster: &Cluster, scene: Scene, wishes: &[Wish]) -> Result<Scene, Problem> {
        if wishes.is_empty() {
            return Ok(scene);
        }
        let (base, key) = (Arc::downgrade(&scene.picture), serde_json::json!(wishes));
        let mut latest = crate::lock(&self.0);
        if let Some(it) = latest.as_ref().filter(|it| it.base.ptr_eq(&base) && it.wishes == key) {
            return Ok(Scene { picture: it.picture.clone(), ..scene });
        }
        let document = preview::settled(cluster, &scene, wishes)?;
        let mask = cluster.mask(&[&document]);
        let mut picture = Picture::new(
            document,
            scene.live.as_ref(),
            scene.changes.clone(),
            mask,
            scene.health.facts.manager,
        );
        // simulated operations have not run
        picture.history.clone_from(&scene.history);
        // events may quote a secret that the change set replaces
        crate::secrets::masked(&scene.configuration.document, &mut picture.mask);
        let picture = Arc::new(picture);
        *latest = Some(Prediction { base, wishes: key, picture: picture.clone() });
        Ok(Scene { picture, ..scene })
    }
}
