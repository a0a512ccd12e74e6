//! Error responses for requests that get no response from a server.

use http::{Response, StatusCode};

use crate::answer::{self, AnswerBody};
use crate::body::BodyError;
use crate::gate::NotAdmitted;
use crate::metrics::Outcome;
use crate::upstream::Failure;

/// The reason the proxy generates the response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// The request was not admitted to the leader.
    Held(NotAdmitted),
    /// The budget for heads is exhausted.
    Full,
    /// The server rejected the request, and no other server is available.
    Refused,
    /// Too many streamed responses are in progress.
    Crowded,
    /// The request body could not be read.
    Body(BodyError),
    /// The connection broke, and a retry is not safe.
    Broken,
    /// The server lost leadership, and a retry is not safe.
    Unsure,
    /// The server did not respond.
    Silent,
}

impl End {
    /// Returns the metric label.
    pub(crate) fn outcome(self) -> Outcome {
        match self {
            Self::Held(_)
            | Self::Full
            | Self::Refused
            | Self::Crowded
            | Self::Body(BodyError::NoRoom) => Outcome::Unavailable,
            Self::Body(_) => Outcome::Body,
            Self::Broken | Self::Unsure => Outcome::Broken,
            Self::Silent => Outcome::Silent,
        }
    }

    /// Returns the response for the client.
    pub(crate) fn answer(self) -> Response<AnswerBody> {
        let unavailable = StatusCode::SERVICE_UNAVAILABLE;
        match self {
            Self::Held(NotAdmitted::TooLong) | Self::Refused => {
                answer::error(unavailable, "timed out waiting for a server to accept the request")
            }
            Self::Held(NotAdmitted::TooMany) | Self::Full => {
                answer::error(unavailable, "too many requests are waiting")
            }
            Self::Crowded => {
                answer::error(unavailable, "too many streamed responses are in progress")
            }
            Self::Body(error) => {
                let status = match error {
                    BodyError::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
                    BodyError::TooSlow => StatusCode::REQUEST_TIMEOUT,
                    BodyError::Cut | BodyError::Trailers => StatusCode::BAD_REQUEST,
                    BodyError::NoRoom => unavailable,
                };
                answer::error(status, &error.to_string())
            }
            Self::Broken => answer::error(
                StatusCode::BAD_GATEWAY,
                "the connection to the server broke; the request may have been carried out",
            ),
            Self::Unsure => answer::error(
                StatusCode::BAD_GATEWAY,
                "the leader changed; the request may have been carried out, in part or in full",
            ),
            Self::Silent => answer::error(
                StatusCode::GATEWAY_TIMEOUT,
                "the server did not answer; the request may have been carried out",
            ),
        }
    }
}

impl From<Failure> for End {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::NotSent => Self::Refused,
            Failure::Crowded => Self::Crowded,
            Failure::Broken => Self::Broken,
            Failure::Deposed | Failure::Silent => Self::Silent,
            Failure::Body(error) => Self::Body(error),
        }
    }
}
