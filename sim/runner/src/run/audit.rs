//! Checks what a power loss would leave of an engine's directory, right after some of the calls that change it, without causing one.
//!
//! ```text
//!   n2 removes wal-3.log ─▶ image of its disk ─▶ unsynced data is lost or torn ─▶ a second engine opens it ─▶ equals the shadow?
//! ```
//!
//! A crash fault finds a wrong order of syncs only if it strikes between them, and loses the right sectors.

use std::path::Path;
use std::sync::Arc;

use engine::db::{Shadow, check_recovery};
use engine::world::Rng;
use engine::world::observer::Ghost;
use parking_lot::Mutex;

use crate::scenario::{Component, Scenario};
use crate::world::{DiskImage, DiskSettings, Fate, FileOperation, Simulator, SoloMachine, Survivor};

const INVARIANT: &str = "a power loss at any instant leaves what the engine reported as durable";

/// A directory with more writes is not audited, because each audit reads all of it.
const WRITES_MAX: u64 = 3_000;

/// How many calls of each kind were seen.
type Seen = [u64; FileOperation::ALL.len()];

/// Has the run's disks audited.
pub(super) fn begin(simulator: &Simulator, plan: &Scenario) {
    let density = if plan.components.contains(&Component::Engine) { 6 } else { 1 };
    let state = Mutex::new((simulator.rng("audits"), Seen::default()));
    let audit = move |operation, directory: &Path, ghost: Ghost, image: &dyn Fn() -> DiskImage| {
        let Some(shadow) =
            ghost.downcast::<Shadow>().ok().filter(|shadow| (1..WRITES_MAX).contains(&shadow.promised().0))
        else {
            return Ok(());
        };
        let (rng, seen) = &mut *state.lock();
        seen[operation as usize] += 1;
        // Each kind of call gets its share, however rare it is, and the number of audits grows only with the logarithm of the run's length.
        if !rng.chance(density, 2 * density + seen[operation as usize]) {
            return Ok(());
        }
        let image = image();
        let machine = SoloMachine::found(&image, &survivor(&image, rng), DiskSettings::default(), 0);
        let recovered = machine.run(0, |world| check_recovery(world, directory, shadow));
        recovered.map_err(|why| (INVARIANT, format!("{} after `{operation}`: {why}", directory.display())))
    };
    simulator.audit_with(Arc::new(audit));
}

/// Each unsynced change is lost half of the time.
fn survivor(image: &DiskImage, rng: &mut Rng) -> Survivor {
    let names = (0..image.unsynced_names()).map(|_| rng.chance(1, 2)).collect();
    let fate = |_| [Fate::Lost, Fate::Lost, Fate::Kept, Fate::Torn(rng.next_u64())][rng.below(4) as usize];
    Survivor { names, files: (0..image.unsynced_files()).map(fate).collect() }
}
