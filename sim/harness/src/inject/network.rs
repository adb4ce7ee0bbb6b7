//! Injects and heals network faults. Each reports how many frames it affected.
//! The end of each fault is a heal event, which triggers can wait for.

use stormglass_world::Peer;

use super::links::{Change, Scope};
use super::{Injector, Machines};
use super::{latency, peer};
use crate::fault::{MessageVerdict, ResolvedFault, WayVerdict};
use crate::yaml::{Member, TimeRange};
use stormglass_runtime::{Hit, Mark, MessageClass, NetworkRule, NetworkVerdict, PartitionId};

impl<M: Machines> Injector<M> {
    /// Injects a network fault and returns its hit count; `None` for other faults.
    pub(super) async fn inject_network(&self, injection: &ResolvedFault, end: u64) -> Option<u64> {
        let network = self.simulator.network();
        Some(match injection {
            ResolvedFault::Partition { groups } => {
                let partition = network.split(&groups_of_peers(groups));
                self.heal_at(partition, end).await
            }
            ResolvedFault::PartitionOneWay { from, to } => {
                let partition = network.block(&peers(from), &peers(to));
                self.heal_at(partition, end).await
            }
            ResolvedFault::Isolate { node } => {
                let others = self.machines.nodes().into_iter().filter(|other| other != node).map(Peer::Node).collect();
                let partition = network.split(&[vec![Peer::Node(*node)], others]);
                self.heal_at(partition, end).await
            }
            ResolvedFault::Bridge { ways, .. } | ResolvedFault::MajoritiesRing { ways } => {
                let blocks: Vec<PartitionId> =
                    ways.iter().map(|(from, to)| network.block(&peers(from), &peers(to))).collect();
                self.wait_until(end).await;
                blocks.into_iter().map(|block| network.unblock(block)).sum()
            }
            ResolvedFault::Flapping { groups, cut, whole } => self.flap(groups, *cut, *whole, end).await,
            ResolvedFault::SlowLink { from, to, latency: slow } => {
                let change = Change { latency: Some(latency(*slow)), ..Change::default() };
                self.change_links(Scope::Links(peers(from), peers(to)), change, end).await
            }
            ResolvedFault::Network { latency: slow, loss_ppm, duplicate_ppm } => {
                let change = Change { latency: slow.map(latency), loss_ppm: *loss_ppm, duplicate_ppm: *duplicate_ppm };
                self.change_network(change, end).await
            }
            ResolvedFault::Messages { verdict, message, from, to, hit } => {
                let verdict = match verdict {
                    MessageVerdict::Drop => NetworkVerdict::Drop,
                    MessageVerdict::Delay(by) => NetworkVerdict::Delay(latency(*by)),
                    MessageVerdict::Duplicate => NetworkVerdict::Duplicate,
                    MessageVerdict::Corrupt => NetworkVerdict::Corrupt,
                };
                let set = |members: &[Member]| (!members.is_empty()).then(|| members.iter().map(peer).collect());
                let rule = NetworkRule { from: set(from), to: set(to), message: None, hit: *hit, verdict };
                self.rules(*message, vec![rule], end).await
            }
            ResolvedFault::Way { verdict, from, to } => {
                let verdict = match *verdict {
                    WayVerdict::Clog => NetworkVerdict::Clog,
                    WayVerdict::Capacity { bytes_per_second } => NetworkVerdict::BytesPerSecond(bytes_per_second),
                    WayVerdict::Drip { every_micros } => NetworkVerdict::EveryMicros(every_micros),
                    WayVerdict::HalfOpen => NetworkVerdict::HalfOpen,
                };
                let set = |members: &[Member]| Some(members.iter().map(peer).collect());
                let rule = NetworkRule { from: set(from), to: set(to), message: None, hit: Hit::All, verdict };
                self.rules(None, vec![rule], end).await
            }
            _ => return None,
        })
    }

    async fn heal_at(&self, partition: PartitionId, end: u64) -> u64 {
        self.wait_until(end).await;
        self.simulator.network().unblock(partition)
    }

    /// Installs rules for `message`, or for every frame, until `end` and returns their total hit count.
    pub(super) async fn rules(&self, message: Option<MessageClass>, rules: Vec<NetworkRule>, end: u64) -> u64 {
        let network = self.simulator.network();
        let put_up = |(place, rule)| network.put_up_for(message, rule, self.rng.fork(&format!("rule {place}")));
        let ids: Vec<_> = rules.into_iter().enumerate().map(put_up).collect();
        self.wait_until(end).await;
        ids.into_iter().map(|id| network.take_down(id)).sum()
    }

    /// Alternately partitions and heals until `end`.
    async fn flap(&self, groups: &[Vec<Member>], cut: TimeRange, whole: TimeRange, end: u64) -> u64 {
        let (network, groups, mut rng) = (self.simulator.network(), groups_of_peers(groups), self.rng.clone());
        let mut met = 0;
        while self.now() < end {
            let partition = network.split(&groups);
            self.wait_until(end.min(self.now() + cut.draw(&mut rng))).await;
            met += network.unblock(partition);
            self.simulator.mark(Mark::Heal);
            self.wait_until(end.min(self.now() + whole.draw(&mut rng))).await;
        }
        met
    }

    /// Changes the whole network until `end`, on top of other active changes. Every declared setting must have an effect, so the
    /// smallest hit count is returned.
    async fn change_network(&self, change: Change, end: u64) -> u64 {
        let before = self.simulator.counters();
        self.change_links(Scope::Network, change, end).await;
        let now = self.simulator.counters();
        let met = [
            change.latency.map(|_| now.messages_sent - before.messages_sent),
            change.loss_ppm.map(|_| now.dropped_loss - before.dropped_loss),
            change.duplicate_ppm.map(|_| now.messages_duplicated - before.messages_duplicated),
        ];
        met.into_iter().flatten().min().unwrap_or(0)
    }

    /// Applies a change until `end`. Returns the number of frames sent on the links that it names.
    async fn change_links(&self, scope: Scope, change: Change, end: u64) -> u64 {
        let number = self.links.begin(&self.simulator, scope, change);
        self.wait_until(end).await;
        self.links.end(&self.simulator, number)
    }
}

fn peers(members: &[Member]) -> Vec<Peer> {
    members.iter().map(peer).collect()
}

fn groups_of_peers(groups: &[Vec<Member>]) -> Vec<Vec<Peer>> {
    groups.iter().map(|group| peers(group)).collect()
}
