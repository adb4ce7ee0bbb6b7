//! Injects and heals disk faults. Each fault restores the settings that it changed; validation ensures that only one fault at a time
//! controls a setting.

use stormglass_world::NodeId;

use super::{Injector, Machines};
use crate::fault::ResolvedFault;
use stormglass_runtime::{DiskRule, DiskSettings, FileKind};

impl<M: Machines> Injector<M> {
    /// Injects a disk fault and returns its hit count; `None` for other faults.
    pub(super) async fn inject_disk(&self, injection: &ResolvedFault, end: u64) -> Option<u64> {
        Some(match injection {
            ResolvedFault::SlowDisk { node, factor } => self.slow_disk(*node, *factor, end).await,
            ResolvedFault::Disk { node, fault, file, hit } => {
                let rule = DiskRule { fault: *fault, file: *file, hit: *hit };
                self.disk_rule(*node, rule, end).await
            }
            ResolvedFault::FullDisk { node, room_bytes } => {
                let disk = self.machines.machine(*node).disk();
                let quota_bytes = disk.settings().quota_bytes;
                disk.leave_room(*room_bytes);
                let met = self.refused_until(*node, end).await;
                disk.set(DiskSettings { quota_bytes, ..disk.settings() });
                met
            }
            ResolvedFault::ThrottledDisk { node, bytes_per_second } => {
                self.throttle(*node, *bytes_per_second, end).await
            }
            ResolvedFault::BitRot { node, file, bytes } => self.rot(*node, *file, *bytes),
            _ => return None,
        })
    }

    async fn slow_disk(&self, node: NodeId, factor: u32, end: u64) -> u64 {
        let machine = self.machines.machine(node);
        let before = machine.counters().disk.operations();
        self.multiply_slowness(node, factor);
        self.wait_until(end).await;
        self.divide_slowness(node, factor);
        machine.counters().disk.operations() - before
    }

    pub(super) fn multiply_slowness(&self, node: NodeId, factor: u32) {
        let disk = self.machines.machine(node).disk();
        let mut settings = disk.settings();
        settings.slow_factor *= u64::from(factor);
        disk.set(settings);
    }

    pub(super) fn divide_slowness(&self, node: NodeId, factor: u32) {
        let disk = self.machines.machine(node).disk();
        let mut settings = disk.settings();
        settings.slow_factor /= u64::from(factor);
        disk.set(settings);
    }

    async fn disk_rule(&self, node: NodeId, rule: DiskRule, end: u64) -> u64 {
        let disk = self.machines.machine(node).disk();
        let id = disk.put_up(rule, self.rng.clone());
        self.wait_until(end).await;
        disk.take_down(id)
    }

    /// Waits until `end` and returns how many disk calls failed or were corrupted meanwhile.
    async fn refused_until(&self, node: NodeId, end: u64) -> u64 {
        let machine = self.machines.machine(node);
        let before = machine.counters().disk.faults_injected;
        self.wait_until(end).await;
        machine.counters().disk.faults_injected - before
    }

    async fn throttle(&self, node: NodeId, bytes_per_second: u64, end: u64) -> u64 {
        let machine = self.machines.machine(node);
        let (disk, before) = (machine.disk(), machine.counters().disk);
        let DiskSettings { append_bytes_per_second, read_bytes_per_second, .. } = disk.settings();
        let slow = bytes_per_second;
        disk.set(DiskSettings { append_bytes_per_second: slow, read_bytes_per_second: slow, ..disk.settings() });
        disk.end_throttle_at(self.zero + end);
        self.wait_until(end).await;
        disk.set(DiskSettings { append_bytes_per_second, read_bytes_per_second, ..disk.settings() });
        let after = machine.counters().disk;
        after.appends + after.reads - before.appends - before.reads
    }

    fn rot(&self, node: NodeId, file: Option<FileKind>, bytes: u64) -> u64 {
        self.machines.machine(node).disk().rot_kind(file, bytes, &mut self.rng.clone())
    }
}
