//! Injects and heals disk faults. Each fault restores the settings that it changed; validation ensures that only one fault at a time
//! controls a setting.

use stormglass_world::NodeId;

use super::{Injector, Machines};
use crate::fault::ResolvedFault;
use stormglass_runtime::{DiskRule, DiskSettings};

impl<M: Machines> Injector<M> {
    /// Injects a disk fault and returns its hit count; `None` for other faults.
    pub(super) async fn inject_disk(&self, injection: &ResolvedFault, end: u64) -> Option<u64> {
        Some(match injection {
            ResolvedFault::SlowDisk { node, factor } => {
                self.change_slowness(*node, |slowness| slowness * u64::from(*factor));
                let met = self.count_until(*node, end, |counters| counters.disk.operations()).await;
                self.change_slowness(*node, |slowness| slowness / u64::from(*factor));
                met
            }
            ResolvedFault::Disk { node, fault, file, hit } => {
                let disk = self.machines.machine(*node).disk();
                let rule = disk.put_up(DiskRule { fault: *fault, file: *file, hit: *hit }, self.rng.clone());
                self.wait_until(end).await;
                disk.take_down(rule)
            }
            ResolvedFault::FullDisk { node, room_bytes } => {
                let disk = self.machines.machine(*node).disk();
                let quota_bytes = disk.settings().quota_bytes;
                disk.leave_room(*room_bytes);
                let met = self.count_until(*node, end, |counters| counters.disk.faults_injected).await;
                disk.set(DiskSettings { quota_bytes, ..disk.settings() });
                met
            }
            ResolvedFault::ThrottledDisk { node, bytes_per_second } => {
                self.throttle(*node, *bytes_per_second, end).await
            }
            ResolvedFault::BitRot { node, file, bytes } => {
                self.machines.machine(*node).disk().rot_kind(*file, *bytes, &mut self.rng.clone())
            }
            _ => return None,
        })
    }

    pub(super) fn change_slowness(&self, node: NodeId, change: impl FnOnce(u64) -> u64) {
        let disk = self.machines.machine(node).disk();
        disk.set(DiskSettings { slow_factor: change(disk.settings().slow_factor), ..disk.settings() });
    }

    async fn throttle(&self, node: NodeId, bytes_per_second: u64, end: u64) -> u64 {
        let disk = self.machines.machine(node).disk();
        let DiskSettings { append_bytes_per_second, read_bytes_per_second, .. } = disk.settings();
        let slow = bytes_per_second;
        disk.set(DiskSettings { append_bytes_per_second: slow, read_bytes_per_second: slow, ..disk.settings() });
        disk.end_throttle_at(self.zero + end);
        let met = self.count_until(node, end, |counters| counters.disk.appends + counters.disk.reads).await;
        disk.set(DiskSettings { append_bytes_per_second, read_bytes_per_second, ..disk.settings() });
        met
    }
}
