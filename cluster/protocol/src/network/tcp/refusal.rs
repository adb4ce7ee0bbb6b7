//! The error code of a refused connection.
//! A node sends a refusal as text, so the code is its suffix, as in [`Error::to_reason`].

use stormglass_model::outcome::{Error, ErrorCode};

use super::close_reason::Ending;

impl Ending {
    /// A failure of TLS or of authentication.
    pub fn unauthenticated(reason: impl ToString) -> Self {
        Self::InputOutput(ErrorCode::Unauthenticated.attach(&reason.to_string()))
    }

    /// Whether TLS or authentication failed.
    pub fn is_unauthenticated(&self) -> bool {
        self.refusal().is_some_and(|error| error.code == ErrorCode::Unauthenticated)
    }

    /// A login that this node refuses. It displays as the text to send.
    pub fn refusing(error: &Error) -> Self {
        Self::InputOutput(error.to_reason())
    }

    /// A login that the peer has refused with this text.
    pub fn refused_with(text: &str) -> Self {
        let error = Error::of_reason(text);
        Self::InputOutput(error.code.attach(&error.message))
    }

    /// The error, if one side refused the other. `None` if the connection merely failed.
    pub fn refusal(&self) -> Option<Error> {
        let Self::InputOutput(reason) = self else { return None };
        ErrorCode::of_reason(reason).map(|_| Error::of_reason(reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_login_keeps_its_code_and_differs_from_a_failed_connection() {
        for code in [ErrorCode::Unauthenticated, ErrorCode::Unavailable] {
            let sent = Error::not_applied(code, "why");
            let received = Ending::refused_with(&Ending::refusing(&sent).to_string());
            assert_eq!(received.is_unauthenticated(), code == ErrorCode::Unauthenticated);
            assert_eq!(received.refusal(), Some(sent));
        }
        assert_eq!(Ending::InputOutput("connection refused".to_string()).refusal(), None);
    }
}
