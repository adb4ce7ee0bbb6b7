//! A workload with the user's own operations and model, for what the built-in models cannot express.
//!
//! The history of each key must have a sequential order under `step`, and pass `check_history`.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use serde_json::Value;
use stormglass_world::{NodeId, Rng};

use super::{Error, Operation, System};

/// Like [`Workload`](crate::Workload), with its own requests, replies and model. Run it as `Simulation::<S, Custom<S, W>>`, or as
/// `Simulation::<S, Custom<S>>` if one type is both.
///
/// ```
/// use std::sync::atomic::{AtomicU64, Ordering};
///
/// use stormglass_harness::{Call, Custom, CustomWorkload, Draw, Error, Host, Operation, Simulation, System};
///
/// /// Hands out rising tickets.
/// #[derive(Default)]
/// struct Tickets;
///
/// impl System for Tickets {
///     type Node = AtomicU64;
///     const NODES: std::ops::RangeInclusive<u16> = 1..=1;
///     const FAULTS: &[&str] = &["pause"];
///
///     async fn start(&self, _: Host) -> Result<AtomicU64, Error> {
///         Ok(AtomicU64::new(1))
///     }
/// }
///
/// #[derive(Debug, Clone)]
/// struct Take;
///
/// impl CustomWorkload<Self> for Tickets {
///     type Request = Take;
///     type Reply = u64;
///     /// The last ticket.
///     type State = u64;
///
///     fn generate(&self, _: &mut Draw) -> Take {
///         Take
///     }
///
///     fn final_request(&self, _: &mut Draw) -> Take {
///         Take
///     }
///
///     async fn invoke(&self, next: &AtomicU64, _: Operation<Take>) -> Result<u64, Error> {
///         Ok(next.fetch_add(1, Ordering::Relaxed))
///     }
///
///     fn step(last: &u64, call: &Call<Take, u64>) -> Vec<u64> {
///         call.reply.into_iter().filter(|ticket| ticket > last).collect()
///     }
/// }
///
/// Simulation::<Tickets, Custom<Tickets>>::assert_holds(1..=3);
/// ```
pub trait CustomWorkload<S: System>: Default + Send + Sync + 'static {
    /// What a client asks for. Reports show its `Debug` form, and count requests by the first word of that.
    type Request: Debug + Clone + Send + 'static;
    /// What it gets.
    type Reply: Debug + Clone + Send + 'static;
    /// The model of one key, which begins with its default. Use `()` if [`Self::check_history`] checks everything.
    type State: Debug + Default + Clone + Eq + Hash;

    /// Whether each client is a host on the network, and calls [`Self::request`]. Otherwise it calls [`Self::invoke`].
    const REMOTE: bool = false;

    /// A client's next request.
    fn generate(&self, draw: &mut Draw<'_>) -> Self::Request;

    /// A request that shows a key's state. It must succeed within a minute after all faults have healed.
    fn final_request(&self, draw: &mut Draw<'_>) -> Self::Request;

    /// Whether a request may wait for another client, as a blocking pop does. Any other must end once all faults have healed.
    fn may_wait(_request: &Self::Request) -> bool {
        false
    }

    /// Performs an operation, as a task of the node.
    fn invoke(
        &self,
        _node: &S::Node,
        _operation: Operation<Self::Request>,
    ) -> impl Future<Output = Result<Self::Reply, Error>> + Send {
        async {
            panic!("implement CustomWorkload::invoke, or CustomWorkload::request with `const REMOTE: bool = true`")
        }
    }

    /// Sends an operation to a node, as a task of the client's host. It is cancelled when the client times out.
    fn request(
        &self,
        _node: NodeId,
        _operation: Operation<Self::Request>,
    ) -> impl Future<Output = Result<Self::Reply, Error>> + Send {
        async { panic!("CustomWorkload::REMOTE is set, but CustomWorkload::request is not implemented") }
    }

    /// The states that a call can leave if it takes effect in `state`; none if its reply is impossible there. A call without a reply
    /// is also tried without any effect.
    fn step(state: &Self::State, call: &Call<Self::Request, Self::Reply>) -> Vec<Self::State>;

    /// The states that the end of a node's process can leave. By default nothing is lost.
    fn after_crash(state: &Self::State, _node: NodeId) -> Vec<Self::State> {
        vec![state.clone()]
    }

    /// Checks one call against all calls on its key, which are in the order of their invocations. It suits rules that are not about one
    /// instant, such as those of delivery.
    fn check_history(
        _call: &Call<Self::Request, Self::Reply>,
        _all: &[Call<Self::Request, Self::Reply>],
    ) -> Result<(), String> {
        Ok(())
    }

    /// As [`Workload::state`](crate::Workload::state).
    fn state(&self, _node: &S::Node) -> impl Future<Output = Result<Value, Error>> + Send {
        async { Ok(Value::Null) }
    }

    /// As [`Workload::check`](crate::Workload::check).
    fn check(&self, states: &[Value]) -> Result<(), String> {
        crate::difference::between_states(states).map_or(Ok(()), Err)
    }

    /// The node to send an operation to. By default a random one.
    fn node_for(&self, _operation: &Operation<Self::Request>) -> Option<NodeId> {
        None
    }
}

/// What a request is made from.
#[derive(Debug)]
#[non_exhaustive]
pub struct Draw<'r> {
    /// The client's random stream.
    pub rng: &'r mut Rng,
    /// A number that no other request of the run is given.
    pub unique: u64,
    /// The key, from 0.
    pub key: u64,
    /// The client, from 0. The requests after the faults come from one more.
    pub client: u32,
}

/// An operation that may have taken effect. Those that failed with [`Error::not_applied`] are left out.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Call<Request, Reply> {
    /// What was asked.
    pub request: Request,
    /// `None` if the outcome is unknown.
    pub reply: Option<Reply>,
    /// The client that asked.
    pub client: u32,
    /// The node that it asked.
    pub node: NodeId,
    /// When it asked, in the time of [`true_time`](crate::true_time).
    pub invoked: Duration,
    /// When it got the reply. Without one, the request may take effect at any later time.
    pub completed: Option<Duration>,
}
