//! `If-Match` and `If-None-Match` (RFC 9110, section 13). The entity tag of a key is its version.
//!
//! The cluster itself compares a key with one version, or with "no value". Any other precondition is evaluated here on a read, and the
//! write is then conditional on what was read. With an idempotency key the write is a transaction, which takes any precondition.

use axum::http::header::{ETAG, IF_MATCH, IF_NONE_MATCH};
use axum::http::{HeaderMap, HeaderName};
use stormglass_node::client::{Condition, Requirement, Versioned};
use stormglass_node::coordinator::ConsistencyReport;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::versioning::Stamp;

use super::problem::Problem;

/// The value of one conditional header.
#[derive(Debug, PartialEq, Eq)]
enum Tags {
    Any,
    /// The listed versions. A tag that is no version matches nothing, and is left out.
    Versions(Vec<Stamp>),
}

/// The preconditions of a request.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Preconditions {
    one_of: Option<Tags>,
    none_of: Option<Tags>,
}

impl Preconditions {
    pub(super) fn of(headers: &HeaderMap) -> Result<Self, Problem> {
        Ok(Self { one_of: tags(headers, IF_MATCH)?, none_of: tags(headers, IF_NONE_MATCH)? })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.one_of.is_none() && self.none_of.is_none()
    }

    /// Whether the only precondition is that the key has a value.
    pub(super) fn is_existence(&self) -> bool {
        self.one_of == Some(Tags::Any) && self.none_of.is_none()
    }

    /// The equivalent condition that the cluster checks itself, if there is one.
    pub(super) fn as_condition(&self) -> Option<Condition> {
        match (&self.one_of, &self.none_of) {
            (Some(Tags::Versions(versions)), None) if versions.len() == 1 => Some(Condition::Version(versions[0])),
            (None, Some(Tags::Any)) => Some(Condition::Absent),
            _ => None,
        }
    }

    /// The same for an item of a transaction.
    pub(super) fn requirements(&self) -> impl Iterator<Item = Requirement> {
        let one_of = self.one_of.iter().map(|tags| match tags {
            Tags::Any => Requirement::Present,
            Tags::Versions(versions) => Requirement::AnyVersion(versions.clone()),
        });
        one_of.chain(self.none_of.iter().map(|tags| match tags {
            Tags::Any => Requirement::Absent,
            Tags::Versions(versions) => Requirement::NoVersion(versions.clone()),
        }))
    }

    /// Whether `If-Match` holds. It can name the version of a deletion, which the 404 carries.
    pub(super) fn matches(&self, current: &Versioned) -> bool {
        self.one_of.as_ref().is_none_or(|tags| tags.cover(current))
    }

    /// Whether `If-None-Match` holds.
    pub(super) fn none_matches(&self, current: &Versioned) -> bool {
        current.value.is_none() || !self.none_of.as_ref().is_some_and(|tags| tags.cover(current))
    }
}

impl Tags {
    fn cover(&self, current: &Versioned) -> bool {
        match self {
            Self::Any => current.value.is_some(),
            Self::Versions(versions) => current.version.is_some_and(|version| versions.contains(&version)),
        }
    }
}

/// The 412 response for a failed condition, with the current version.
pub(super) fn differs(current: &Versioned, report: Option<&ConsistencyReport>) -> Problem {
    let problem = Problem::new(ErrorCode::ConditionFailed, "the condition does not hold: nothing was changed");
    let problem = problem.with("version", current.version.map(|version| version.to_string())).with_report(report);
    current.version.iter().fold(problem, |problem, version| problem.with_header(ETAG, &format!("\"{version}\"")))
}

fn tags(headers: &HeaderMap, name: HeaderName) -> Result<Option<Tags>, Problem> {
    let lines: Vec<_> = headers.get_all(&name).iter().map(|line| String::from_utf8_lossy(line.as_bytes())).collect();
    if lines.is_empty() {
        return Ok(None);
    }
    let list = lines.join(",");
    // If-Match compares strongly, so a weak tag never matches there.
    parse_tags(&list, name == IF_NONE_MATCH).map(Some).ok_or_else(|| {
        Problem::bad_request(format!("invalid {name} `{list}`: expected * or ETags such as \"1790000000.123456+0@n1\""))
    })
}

fn parse_tags(list: &str, takes_weak: bool) -> Option<Tags> {
    const SEPARATORS: [char; 3] = [',', ' ', '\t'];
    let mut rest = list.trim_matches(SEPARATORS);
    if rest == "*" {
        return Some(Tags::Any);
    }
    let mut versions = Vec::new();
    loop {
        let weak = rest.strip_prefix("W/");
        let (tag, after) = weak.unwrap_or(rest).strip_prefix('"')?.split_once('"')?;
        versions.extend(tag.parse::<Stamp>().ok().filter(|_| takes_weak || weak.is_none()));
        if after.is_empty() {
            return Some(Tags::Versions(versions));
        }
        rest = after.trim_start().strip_prefix(',')?.trim_start_matches(SEPARATORS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_tags_yields_the_versions_that_can_match() {
        let (one, two) = ("1.000000+0@n1", "2.000000+0@n1");
        let versions = |all: &[&str]| Some(Tags::Versions(all.iter().map(|text| text.parse().unwrap()).collect()));
        let list = format!(", \"a,b\" , \"{one}\",,W/\"{two}\"");
        assert_eq!(parse_tags(&list, false), versions(&[one]));
        assert_eq!(parse_tags(&list, true), versions(&[one, two]));
        assert_eq!(parse_tags(" * ", false), Some(Tags::Any));
        for wrong in ["", one, "\"a", "\"a\" \"b\"", "*, \"a\"", "w/\"a\""] {
            assert_eq!(parse_tags(wrong, true), None, "{wrong}");
        }
    }
}
