//! The declarations of path, query and header parameters, and those that several endpoints share.
//! `input.rs` parses their values.

use stormglass_node::limits::MAX_SCAN_ROWS;
use utoipa::openapi::path::{ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{ArrayBuilder, ObjectBuilder, Type};
use utoipa::openapi::{RefOr, Required, Schema};

/// The part of a request that carries a parameter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Path,
    Query,
    Header,
}

/// The type of a parameter's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    Text,
    /// Text that matches this regular expression.
    Pattern(&'static str),
    /// Text that can be given several times.
    Texts,
    Switch,
    /// A whole number from 1 to this.
    Count(u32),
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Parameter {
    pub(super) name: &'static str,
    pub(super) place: Place,
    pub(super) shape: Shape,
    pub(super) is_required: bool,
    pub(super) meaning: &'static str,
}

impl Parameter {
    pub(super) const fn path(name: &'static str, meaning: &'static str) -> Self {
        Self { name, place: Place::Path, shape: Shape::Text, is_required: true, meaning }
    }

    pub(super) const fn query(name: &'static str, meaning: &'static str) -> Self {
        Self { name, place: Place::Query, shape: Shape::Text, is_required: false, meaning }
    }

    pub(super) const fn header(name: &'static str, meaning: &'static str) -> Self {
        Self { place: Place::Header, ..Self::query(name, meaning) }
    }

    pub(super) const fn of(self, shape: Shape) -> Self {
        Self { shape, ..self }
    }

    pub(super) const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    /// Its entry in the OpenAPI document.
    pub(super) fn describe(&self) -> ParameterBuilder {
        let of = |kind: Type| ObjectBuilder::new().schema_type(kind);
        let schema: RefOr<Schema> = match self.shape {
            Shape::Text => of(Type::String).min_length(self.is_required.then_some(1)).into(),
            Shape::Pattern(pattern) => of(Type::String).pattern(Some(pattern)).into(),
            Shape::Texts => ArrayBuilder::new().items(of(Type::String)).into(),
            Shape::Switch => of(Type::Boolean).into(),
            Shape::Count(most) => of(Type::Integer).minimum(Some(1)).maximum(Some(most)).into(),
        };
        let place = match self.place {
            Place::Path => ParameterIn::Path,
            Place::Query => ParameterIn::Query,
            Place::Header => ParameterIn::Header,
        };
        let required = if self.is_required { Required::True } else { Required::False };
        let parameter = ParameterBuilder::new().name(self.name).parameter_in(place).required(required);
        parameter.description(Some(self.meaning)).schema(Some(schema))
    }
}

pub(super) const IN_KEYSPACE: Parameter = Parameter::path("keyspace", "The keyspace's name.");

pub(super) const KEY: Parameter = Parameter::path("key", "The key: 1 to 32,768 bytes, percent-encoded.");

pub(super) const KEYSPACE: Parameter = Parameter::query("keyspace", "A named keyspace instead of the default one.");

pub(super) const CONSISTENCY: Parameter = Parameter::query(
    "consistency",
    "`one`, `quorum`, `local_quorum`, `all` or a number of replicas. The default is the keyspace's level.",
)
.of(Shape::Pattern("^(one|quorum|local_quorum|all|[1-9][0-9]{0,2})$"));

pub(super) const TIMEOUT: Parameter =
    Parameter::query("timeout", "Such as `250ms`. The default is 5s, and a node waits for at most 60s.");

pub(super) const REPORT: Parameter =
    Parameter::query("report", "Include each replica's response, or the cost of the read.").of(Shape::Switch);

pub(super) const SCHEMA_VERSION: Parameter =
    Parameter::query("schema_version", "The schema version that the write is made for. By default it is inferred.")
        .of(Shape::Pattern("^[0-9]{1,9}$"));

pub(super) const TTL: Parameter = Parameter::query(
    "ttl",
    "How long the value lives, such as `30m`, or `none`. By default a patch or an increment keeps the expiry, and a put removes it.",
);

pub(super) const KEEP_TTL: Parameter = Parameter::query(
    "keep_ttl",
    "An existing value keeps its expiry, and `ttl` applies only to a new one. It needs a linearizable keyspace.",
)
.of(Shape::Switch);

pub(super) const JSON_VALUES: Parameter = Parameter::query(
    "json_values",
    "Return a value that is JSON in the field `document`, instead of as a string in `value`.",
)
.of(Shape::Switch);

/// The parameters that page through rows.
pub(super) const PAGING: &[Parameter] = &[
    Parameter::query("after", "The previous page's `after`."),
    Parameter::query("reverse", "Descending order.").of(Shape::Switch),
    LIMIT,
];

/// The parameters of most data requests.
pub(super) const COMMON: &[Parameter] = &[CONSISTENCY, TIMEOUT, REPORT];

pub(super) const LIMIT: Parameter =
    Parameter::query("limit", "The size of a page. The default is 100.").of(Shape::Count(MAX_SCAN_ROWS as u32));

pub(super) const RANGE: &[Parameter] = &[
    Parameter::query("prefix", "Only keys with this prefix."),
    Parameter::query("from", "The first key, inclusive."),
    Parameter::query("until", "The last key, exclusive. Empty for no end."),
];

const TAGS: Shape = Shape::Pattern(r#"^(\*|(W/)?"[^"]*"( *, *(W/)?"[^"]*")*)$"#);

pub(super) const IF_MATCH: Parameter =
    Parameter::header("If-Match", "Quoted versions, one of which must be current; or `*`: the key has a value.")
        .of(TAGS);

pub(super) const IF_NONE_MATCH: Parameter =
    Parameter::header("If-None-Match", "Quoted versions, none of which may be current; or `*`: the key has no value.")
        .of(TAGS);

pub(super) const CONDITIONS: &[Parameter] = &[IF_MATCH, IF_NONE_MATCH];

pub(super) const IDEMPOTENCY_KEY: Parameter = Parameter::header(
    "Idempotency-Key",
    "1 to 255 bytes. In a linearizable keyspace, a repeat within ten minutes returns the first result. Other keyspaces \
     refuse the header.",
);

pub(super) const CONTEXT: Parameter = Parameter::header(
    "Stormglass-Context",
    "The causal context of a read of this key. The write replaces its siblings.",
);
