//! `stormglass status` and `stormglass health`: a node's report on itself.
//! For both, the exit code is 0 if the node can write, 1 if it cannot and 3 if it does not respond.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use stormglass_node::config::parse_duration;

use crate::arguments::{NODE_VARIABLE, USUAL_NODE};
use crate::connection::connect_to_one;
use crate::error::Failed;
use crate::output::{print, say, wrapped};

#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 the node can write to every keyspace at its default consistency level; 1 it cannot, and the reason is \
    printed (its disk is full, hung or has failed, or too few replicas respond); 3 it does not respond.\n\n\
    Examples:\n  \
    stormglass health --node 10.0.0.7:7101 || send-alert\n  \
    stormglass health --json    # {\"can_write\": false, \"reason\": \"...\", ...}"
)]
pub(crate) struct Health {
    /// The node to connect to.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub(crate) node: String,
    /// How long the node waits for the other replicas.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
}

struct Answer {
    facts: Vec<(String, String)>,
}

pub(crate) async fn status(asked: &Health, json: bool) -> Result<ExitCode, Failed> {
    let answer = ask(asked).await?;
    if json {
        let facts = answer.facts.iter().map(|(name, value)| (name.clone(), Value::from(value.as_str())));
        print(&Value::Object(facts.collect()).to_string());
    } else {
        let width = answer.facts.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
        answer.facts.iter().for_each(|(name, value)| print(&format!("{name:width$}  {value}")));
    }
    Ok(answer.conclude(json))
}

pub(crate) async fn health(asked: &Health, json: bool) -> Result<ExitCode, Failed> {
    let answer = ask(asked).await?;
    let node = answer.fact("node").unwrap_or("the node");
    let obstacle = answer.obstacle();
    if json {
        print(&json!({ "node": node, "can_write": obstacle.is_none(), "reason": obstacle }).to_string());
    } else if obstacle.is_none() {
        print(&format!("{node} can write"));
        if let Some(reason) = answer.fact("not_ready_reason") {
            wrapped(&format!("stormglass: {node} is not ready: {reason}")).iter().for_each(|line| say(line));
        }
    }
    Ok(answer.conclude(json))
}

/// A timeout gives exit code 3, not 4, because the request changes nothing.
async fn ask(asked: &Health) -> Result<Answer, Failed> {
    let client = connect_to_one(&asked.node).await?;
    let facts = client.admin().timeout(asked.timeout).health().await.map_err(|failure| {
        Failed::new(failure.code, format!("cannot get the health of the node at {}: {}", asked.node, failure.message))
    })?;
    Ok(Answer { facts })
}

impl Answer {
    fn fact(&self, name: &str) -> Option<&str> {
        self.facts.iter().find(|(found, _)| found == name).map(|(_, value)| value.as_str())
    }

    /// Why the node cannot write, if it cannot.
    fn obstacle(&self) -> Option<&str> {
        match self.fact("can_write") {
            Some("yes") => None,
            Some(_) => Some(self.fact("cannot_write_reason").unwrap_or("no reason reported")),
            None => self.fact("engine_state").filter(|state| *state != "healthy"),
        }
    }

    /// Returns the exit code, and prints the reason unless the JSON output already has it.
    fn conclude(&self, json: bool) -> ExitCode {
        let Some(obstacle) = self.obstacle() else { return ExitCode::SUCCESS };
        if !json {
            say(&format!("stormglass: {} cannot write: {obstacle}", self.fact("node").unwrap_or("the node")));
        }
        ExitCode::from(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(facts: &[(&str, &str)]) -> Answer {
        Answer { facts: facts.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect() }
    }

    #[test]
    fn without_can_write_the_engine_state_decides() {
        assert_eq!(answer(&[("engine_state", "healthy")]).obstacle(), None);
        assert_eq!(
            answer(&[("engine_state", "sync: input/output error")]).obstacle(),
            Some("sync: input/output error")
        );
        let full = [("engine_state", "healthy"), ("can_write", "no"), ("cannot_write_reason", "the disk is full")];
        assert_eq!(answer(&full).obstacle(), Some("the disk is full"));
    }
}
