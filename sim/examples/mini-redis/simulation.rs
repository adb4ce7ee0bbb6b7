//! mini-redis, unmodified, with a model of expiry and of publish/subscribe. ../../docs/tokio.md says how to build it.
//!
//! Each key is also a channel. Values and messages are unique numbers.

use std::ops::RangeInclusive;
use std::time::Duration;

use mini_redis::{client, server};
use tokio::prelude::*;

const ADDRESS: &str = "n1:6379";
const TTL: Duration = Duration::from_millis(100);
const LISTENING: Duration = Duration::from_millis(30);

/// How late a value may expire.
const SLACK: Duration = Duration::from_millis(50);

#[derive(Default)]
struct Redis;

impl System for Redis {
    type Node = ();
    const NODES: RangeInclusive<u16> = 1..=1;
    const EXECUTOR: Executor = tokio::EXECUTOR;
    const FAULTS: &[&str] = &["crash", "partition", "delay", "drop"];
    const SOMETIMES: &[&str] = &["a subscriber hears another client"];

    async fn start(&self, _: Host) -> Result<(), Error> {
        tokio::spawn(server::run(net::TcpListener::bind(ADDRESS).await?, std::future::pending::<()>()));
        Ok(())
    }
}

#[derive(Debug, Clone, Copy)]
enum Command {
    Get,
    /// With `TTL`.
    Set(u64),
    Publish(u64),
    /// Subscribes, waits, publishes this number, and reads until it arrives.
    Listen(u64),
}

#[derive(Debug, Clone)]
enum Answer {
    Done,
    Value(Option<u64>),
    Heard { since: Duration, messages: Vec<u64> },
}

fn number(bytes: &[u8]) -> u64 {
    String::from_utf8_lossy(bytes).parse().expect("only numbers were sent")
}

async fn listen(mut publisher: client::Client, channel: &str, last: u64) -> Result<Answer, Error> {
    let mut subscriber = client::connect(ADDRESS).await?.subscribe(vec![channel.to_string()]).await?;
    let since = true_time();
    tokio::time::sleep(LISTENING).await;
    publisher.publish(channel, last.to_string().into()).await?;
    let mut messages = Vec::new();
    while messages.last() != Some(&last) {
        messages.push(number(&subscriber.next_message().await?.ok_or("the server has closed")?.content));
    }
    sometimes("a subscriber hears another client", messages.len() > 1);
    Ok(Answer::Heard { since, messages })
}

impl CustomWorkload<Self> for Redis {
    type Request = Command;
    type Reply = Answer;
    /// The value, and the period in which it expires.
    type State = Option<(u64, RangeInclusive<Duration>)>;
    const REMOTE: bool = true;

    fn generate(&self, draw: &mut Draw) -> Command {
        match draw.rng.below(6) {
            0 | 1 => Command::Get,
            2 => Command::Set(draw.unique),
            3 | 4 => Command::Publish(draw.unique),
            _ => Command::Listen(draw.unique),
        }
    }

    fn final_request(&self, draw: &mut Draw) -> Command {
        if draw.key == 0 { Command::Listen(draw.unique) } else { Command::Get }
    }

    async fn request(&self, _: NodeId, operation: Operation<Command>) -> Result<Answer, Error> {
        let mut client = client::connect(ADDRESS).await.map_err(Error::not_applied)?;
        let key = &operation.key.to_string();
        match operation.request {
            Command::Get => return Ok(Answer::Value(client.get(key).await?.as_deref().map(number))),
            Command::Listen(last) => return listen(client, key, last).await,
            Command::Set(value) => client.set_expires(key, value.to_string().into(), TTL).await?,
            Command::Publish(message) => _ = client.publish(key, message.to_string().into()).await?,
        }
        Ok(Answer::Done)
    }

    /// A value is there until its TTL has passed, and is gone soon after.
    fn step(state: &Self::State, call: &Call<Command, Answer>) -> Vec<Self::State> {
        let completed = call.completed.unwrap_or(Duration::MAX);
        if let Command::Set(value) = call.request {
            return vec![Some((value, call.invoked + TTL..=completed.saturating_add(TTL + SLACK)))];
        }
        let Some(Answer::Value(read)) = call.reply else { return vec![state.clone()] };
        match (read, state) {
            (None, None) => vec![None],
            (None, Some((_, expiry))) if completed >= *expiry.start() => vec![None],
            (Some(read), Some((value, expiry))) if read == *value && call.invoked <= *expiry.end() => {
                vec![state.clone()]
            }
            _ => Vec::new(),
        }
    }

    fn after_crash(_: &Self::State, _: NodeId) -> Vec<Self::State> {
        vec![None]
    }

    /// A subscriber hears what is published while it listens: all of it, once, and in order.
    fn check_history(listener: &Call<Command, Answer>, all: &[Call<Command, Answer>]) -> Result<(), String> {
        let Some(Answer::Heard { since, messages }) = &listener.reply else { return Ok(()) };
        let sent = |call: &Call<Command, Answer>| match call.request {
            Command::Publish(message) | Command::Listen(message) => Some(message),
            _ => None,
        };
        // The messages so far were not all published before this time.
        let mut reached = listener.invoked;
        for (place, message) in messages.iter().enumerate() {
            let publish = all.iter().find(|call| sent(call) == Some(*message));
            let publish = publish.ok_or(format!("{message} was not published here"))?;
            if messages[..place].contains(message) || publish.completed.is_some_and(|time| time < reached) {
                return Err(format!("{message} is repeated, or out of order"));
            }
            reached = reached.max(publish.invoked);
        }
        let until = reached.max(*since + LISTENING);
        let due = all.iter().filter(|call| call.invoked > *since && call.completed.is_some_and(|time| time < until));
        match due.filter_map(sent).find(|message| !messages.contains(message)) {
            Some(message) => Err(format!("{message} is missing")),
            None => Ok(()),
        }
    }
}

fn main() -> ExitCode {
    Simulation::<Redis, Custom<Redis>>::main()
}

#[test]
fn values_expire_and_messages_arrive() {
    Simulation::<Redis, Custom<Redis>>::assert_holds(1..=50);
}
