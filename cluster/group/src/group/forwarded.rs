//! The JSON of a request that one member forwards to another, and of its response.
//! Nodes of 0.1.5 read and write the same.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_metadata::{Answer, Command, Request, Response};
use stormglass_model::outcome::Error;
use stormglass_world::NodeId;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum ForwardedRequest {
    Command(Command),
    /// How 0.1.5 sends the commands of cluster versions 1 to 3.
    Change(Command),
    Read {
        prefix: String,
        after: String,
        stale: bool,
    },
    Transfer {
        to: NodeId,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ForwardedResponse {
    Done(Answer),
    Refused(String),
    Again(String),
    Unable(String),
    AskAnother { leader: Option<NodeId> },
}

fn json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).expect("requests and responses serialize to JSON").into()
}

pub(super) fn encode_request(request: Request) -> Bytes {
    json(&match request {
        Request::Change(command) => ForwardedRequest::Command(command),
        Request::Read { prefix, after, stale } => ForwardedRequest::Read { prefix, after, stale },
        Request::Transfer { to } => ForwardedRequest::Transfer { to },
        Request::Status
        | Request::Bootstrap(_)
        | Request::Rejoin { .. }
        | Request::Recover
        | Request::CheckRecovery => {
            unreachable!("the node that receives such a request answers it")
        }
    })
}

pub(super) fn decode_request(json: &[u8]) -> serde_json::Result<Request> {
    Ok(match serde_json::from_slice(json)? {
        ForwardedRequest::Command(command) => Request::Change(command),
        ForwardedRequest::Change(command) => Request::Change(command.unwrap_carried()),
        ForwardedRequest::Read { prefix, after, stale } => Request::Read { prefix, after, stale },
        ForwardedRequest::Transfer { to } => Request::Transfer { to },
    })
}

pub(super) fn encode_response(response: Response) -> Bytes {
    json(&match response {
        Response::Done(answer) => ForwardedResponse::Done(answer),
        Response::Rejected(error) => ForwardedResponse::Refused(error.code.attach(&error.message)),
        Response::Unknown(why) => ForwardedResponse::Again(why),
        Response::NotStarted(error) => ForwardedResponse::Unable(reason_with_code(&error)),
        Response::NotLeader { leader } => ForwardedResponse::AskAnother { leader },
    })
}

/// A reason leaves out the code that its kind of failure implies, but this response has no kind.
fn reason_with_code(error: &Error) -> String {
    let reason = error.to_reason();
    if Error::of_reason(&reason).code == error.code { reason } else { error.code.attach(&reason) }
}

pub(super) fn decode_response(json: &[u8]) -> serde_json::Result<Response> {
    Ok(match serde_json::from_slice(json)? {
        ForwardedResponse::Done(answer) => Response::Done(answer),
        ForwardedResponse::Refused(reason) => Response::Rejected(Error::of_reason(&reason)),
        ForwardedResponse::Again(why) => Response::Unknown(why),
        ForwardedResponse::Unable(reason) => Response::NotStarted(Error::of_reason(&reason)),
        ForwardedResponse::AskAnother { leader } => Response::NotLeader { leader },
    })
}

#[cfg(test)]
mod tests {
    use stormglass_model::outcome::ErrorCode;

    use super::*;

    #[test]
    fn a_change_is_read_in_each_form_that_the_last_release_sends() {
        let truncate = Request::Change(Command::Truncate { keyspace: "users".to_string() });
        let plain = r#"{"command":{"truncate":{"keyspace":"users"}}}"#;
        let carried = r#"{"change":{"set":{"name":"/command","value":"{\"truncate\":{\"keyspace\":\"users\"}}","expected":null}}}"#;
        assert_eq!(encode_request(truncate.clone()), plain);
        assert_eq!(decode_request(plain.as_bytes()).unwrap(), truncate);
        assert_eq!(decode_request(carried.as_bytes()).unwrap(), truncate);
        assert_eq!(decode_request(br#"{"change":"give_up_moving"}"#).unwrap(), Request::Change(Command::GiveUpMoving));
    }

    #[test]
    fn a_rejection_keeps_its_format() {
        let rejected = Response::Rejected(Error::not_applied(ErrorCode::NotFound, "why"));
        assert_eq!(encode_response(rejected.clone()), r#"{"refused":"why [not_found]"}"#);
        assert_eq!(decode_response(br#"{"refused":"why [not_found]"}"#).unwrap(), rejected);
    }

    #[test]
    fn a_forwarded_refusal_keeps_its_code() {
        for code in [ErrorCode::Overloaded, ErrorCode::Unavailable, ErrorCode::NoCluster] {
            let decoded = decode_response(&encode_response(Response::not_started(code, "why"))).unwrap();
            assert!(matches!(decoded, Response::NotStarted(error) if error.code == code), "{code}");
        }
    }
}
