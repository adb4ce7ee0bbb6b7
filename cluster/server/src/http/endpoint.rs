//! Declares each route once. The router, the check of a request's input and the OpenAPI document all follow from the declaration.
//!
//! ```text
//!   Endpoint ─┬─▶ Router       method and path ─▶ input.rs refuses what is not declared ─▶ handler
//!             ╰─▶ OpenAPI      /v1/openapi.json
//! ```

use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::response::IntoResponse;
use axum::routing::{MethodFilter, on};
use stormglass_world::any::BoxFuture;
use utoipa::ToSchema;
use utoipa::openapi::path::{HttpMethod, OperationBuilder};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::schema::{KnownFormat, ObjectBuilder, SchemaFormat, SchemaType, Type};
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{
    ComponentsBuilder, Content, InfoBuilder, OpenApi, OpenApiBuilder, Paths, Ref, RefOr, Required, ResponseBuilder,
    Schema,
};

use super::access::Rule;
use super::input::Input;
use super::parameters::{IDEMPOTENCY_KEY, Parameter, Place};
use super::response::{JSON, OCTETS, Reply};
use super::{Shared, idempotency, schemas};

/// The name of the security scheme in the OpenAPI document.
const BEARER: &str = "token";

/// One method of one path.
#[derive(Clone)]
pub(super) struct Endpoint {
    pub(super) method: Method,
    /// In the router's syntax: `{*name}` is the rest of the path.
    pub(super) path: &'static str,
    /// The name of the operation in generated clients.
    pub(super) name: &'static str,
    pub(super) rule: Rule,
    summary: &'static str,
    pub(super) parameters: Vec<Parameter>,
    /// The accepted request bodies; empty if there must be none.
    pub(super) bodies: Vec<Media>,
    responses: Vec<(u16, &'static str, Vec<Media>)>,
    /// Whether this is a file of the dashboard, which a link may address with any query.
    pub(super) is_file: bool,
    /// Whether it is answered even if clients hold all connections.
    pub(super) is_probe: bool,
}

/// A media type with its schema.
#[derive(Clone)]
pub(super) struct Media {
    name: &'static str,
    schema: RefOr<Schema>,
    /// The named schemas that `schema` refers to.
    components: Vec<(String, RefOr<Schema>)>,
}

impl Media {
    /// JSON with the schema of `T`.
    pub(super) fn json<T: ToSchema>() -> Self {
        let mut components = vec![(T::name().into_owned(), T::schema())];
        T::schemas(&mut components);
        Self { name: JSON, schema: Ref::from_schema_name(T::name()).into(), components }
    }

    /// Any JSON value.
    pub(super) fn any_json() -> Self {
        Self::inline(JSON, ObjectBuilder::new().schema_type(SchemaType::AnyValue))
    }

    /// Raw bytes.
    pub(super) fn bytes() -> Self {
        let binary = Some(SchemaFormat::KnownFormat(KnownFormat::Binary));
        Self::inline(OCTETS, ObjectBuilder::new().schema_type(Type::String).format(binary))
    }

    /// Text of this media type.
    pub(super) fn text(name: &'static str) -> Self {
        Self::inline(name, ObjectBuilder::new().schema_type(Type::String))
    }

    /// The same schema under another media type.
    pub(super) fn named(self, name: &'static str) -> Self {
        Self { name, ..self }
    }

    fn inline(name: &'static str, schema: ObjectBuilder) -> Self {
        Self { name, schema: schema.into(), components: Vec::new() }
    }
}

impl Endpoint {
    pub(super) fn new(method: Method, path: &'static str, name: &'static str, summary: &'static str) -> Self {
        let (parameters, bodies, responses) = (Vec::new(), Vec::new(), Vec::new());
        Self {
            method,
            path,
            name,
            rule: Rule::Service,
            summary,
            parameters,
            bodies,
            responses,
            is_file: false,
            is_probe: false,
        }
    }

    pub(super) fn takes(mut self, parameters: &[Parameter]) -> Self {
        self.parameters.extend(parameters);
        self
    }

    pub(super) fn body(mut self, media: Media) -> Self {
        self.bodies.push(media);
        self
    }

    pub(super) fn returns(mut self, status: u16, meaning: &'static str, media: impl Into<Vec<Media>>) -> Self {
        self.responses.push((status, meaning, media.into()));
        self
    }

    pub(super) fn file(self) -> Self {
        Self { is_file: true, rule: Rule::Public, ..self }
    }

    pub(super) fn probe(self) -> Self {
        Self { is_probe: true, ..self }
    }

    pub(super) fn open_to(self, rule: Rule) -> Self {
        Self { rule, ..self }
    }

    /// The declared parameters in one part of the request.
    pub(super) fn declared(&self, place: Place) -> impl Iterator<Item = &Parameter> {
        self.parameters.iter().filter(move |parameter| parameter.place == place)
    }

    pub(super) fn takes_idempotency_key(&self) -> bool {
        self.declared(Place::Header).any(|header| header.name == IDEMPOTENCY_KEY.name)
    }

    /// The statuses of its problem documents.
    fn failures(&self) -> Vec<u16> {
        let mut statuses = vec![400, 403, 404, 503];
        if self.rule != Rule::Public {
            statuses.push(401);
        }
        if self.method != Method::GET {
            statuses.extend([409, 504]);
        }
        if !self.bodies.is_empty() {
            statuses.extend([408, 413, 415]);
        }
        if self.declared(Place::Header).any(|header| header.name == "If-Match") {
            statuses.push(412);
        }
        if self.takes_idempotency_key() {
            statuses.push(422);
        }
        if self.rule == Rule::Read && self.method == Method::GET {
            statuses.extend([409, 410]);
        }
        statuses
    }
}

/// Executes the requests of one endpoint.
pub(super) type Handler = dyn Fn(Shared, Input) -> BoxFuture<'static, Reply> + Send + Sync;

/// Collects the routes and their descriptions.
pub(super) struct Api {
    served: Shared,
    router: Router,
    paths: Paths,
    components: Vec<(String, RefOr<Schema>)>,
    /// The group of the endpoints that are added next.
    pub(super) tag: &'static str,
}

impl Api {
    pub(super) fn new(served: Shared) -> Self {
        Self { served, router: Router::new(), paths: Paths::new(), components: Vec::new(), tag: "" }
    }

    pub(super) fn add<F: Future<Output = Reply> + Send + 'static>(
        &mut self,
        endpoint: Endpoint,
        handler: impl Fn(Shared, Input) -> F + Copy + Send + Sync + 'static,
    ) {
        self.route(endpoint, Arc::new(move |served, input| Box::pin(handler(served, input))));
    }

    /// All routes have one type, so that what they share is compiled once.
    fn route(&mut self, endpoint: Endpoint, handler: Arc<Handler>) {
        self.describe(&endpoint);
        let filter = MethodFilter::try_from(endpoint.method.clone()).expect("endpoints use standard methods");
        let path = endpoint.path;
        let endpoint = Arc::new(endpoint);
        let served = self.served.clone();
        let handle = move |request: Request| async move {
            let response = match Input::read(&endpoint, request, &served).await {
                Ok(input) if idempotency::is_asked(&endpoint, &input) => {
                    Box::pin(idempotency::serve(&endpoint, served.clone(), input, &*handler)).await
                }
                Ok(input) => handler(served.clone(), input).await.into_response(),
                Err(problem) => problem.into_response(),
            };
            served.responses.note(endpoint.name, response.status().as_u16());
            response
        };
        self.router = std::mem::take(&mut self.router).route(path, on(filter, handle));
    }

    pub(super) fn finish(self) -> (Router, OpenApi) {
        let info = InfoBuilder::new().title("Stormglass").version(env!("CARGO_PKG_VERSION")).description(Some(
            "Keys, documents, cells and keyspaces of a Stormglass cluster. Any node serves any request. A failure is a \
             problem document (RFC 9457) with a stable `code`; only status 504 leaves its outcome unknown.",
        ));
        let mut components = ComponentsBuilder::new().schemas_from_iter(self.components).build();
        if self.served.security.is_some() {
            components.add_security_scheme(BEARER, SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer)));
        }
        (self.router, OpenApiBuilder::new().info(info).paths(self.paths).components(Some(components)).build())
    }

    fn describe(&mut self, endpoint: &Endpoint) {
        let mut operation =
            OperationBuilder::new().tag(self.tag).operation_id(Some(endpoint.name)).summary(Some(endpoint.summary));
        if self.served.security.is_some() && endpoint.rule != Rule::Public {
            operation = operation.security(SecurityRequirement::new(BEARER, [""; 0]));
        }
        for parameter in &endpoint.parameters {
            operation = operation.parameter(parameter.describe());
        }
        if !endpoint.bodies.is_empty() {
            let body = RequestBodyBuilder::new().required(Some(Required::True));
            let body = endpoint.bodies.iter().fold(body, |body, media| body.content(media.name, self.content(media)));
            operation = operation.request_body(Some(body.build()));
        }
        let problem = Media::json::<schemas::Problem>().named("application/problem+json");
        let failures = endpoint.failures().into_iter().map(|status| {
            let reason = StatusCode::from_u16(status).ok().and_then(|status| status.canonical_reason());
            (status, reason.unwrap_or_default(), vec![problem.clone()])
        });
        for (status, meaning, media) in failures.chain(endpoint.responses.iter().cloned()) {
            let response = ResponseBuilder::new().description(meaning);
            let response =
                media.iter().fold(response, |response, media| response.content(media.name, self.content(media)));
            operation = operation.response(status.to_string(), response);
        }
        let method = match endpoint.method {
            Method::GET => HttpMethod::Get,
            Method::PUT => HttpMethod::Put,
            Method::POST => HttpMethod::Post,
            Method::PATCH => HttpMethod::Patch,
            Method::DELETE => HttpMethod::Delete,
            _ => unreachable!("no endpoint has another method"),
        };
        self.paths.add_path_operation(endpoint.path.replace('*', ""), vec![method], operation);
    }

    fn content(&mut self, media: &Media) -> Content {
        self.components.extend(media.components.iter().cloned());
        Content::new(Some(media.schema.clone()))
    }
}
