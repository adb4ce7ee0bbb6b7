//! Generates the types of the table in `mod.rs`.
//! A row does not compile without a tag of its own, and a `Payload` for its request and its reply.

macro_rules! table {
    ($($name:ident: $request:ty => $reply:ty, tag $tag:literal;)*) => {
        /// Any request.
        #[derive(Debug)]
        pub enum Request {
            $($name($request),)*
        }

        /// The reply to the request of the same name.
        #[derive(Debug)]
        pub enum Reply {
            $($name($reply),)*
        }

        /// The type of a request.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Kind {
            $($name,)*
        }

        impl Kind {
            /// Every type of request.
            pub const ALL: &[Self] = &[$(Self::$name,)*];
        }

        $(
            impl From<$request> for Request {
                fn from(request: $request) -> Self {
                    Self::$name(request)
                }
            }

            impl Rpc for $request {
                type Reply = $reply;

                const KIND: Kind = Kind::$name;

                fn into_reply(reply: $reply) -> Reply {
                    Reply::$name(reply)
                }

                fn from_reply(reply: Reply) -> Result<$reply, Error> {
                    if let Reply::$name(reply) = reply { Ok(reply) } else { Err(malformed()) }
                }
            }
        )*

        #[deny(unreachable_patterns, reason = "two requests with one tag")]
        impl Request {
            pub fn kind(&self) -> Kind {
                match self {
                    $(Self::$name(_) => Kind::$name,)*
                }
            }

            /// Its name in the table.
            pub(crate) fn type_name(&self) -> &'static str {
                match self {
                    $(Self::$name(_) => stringify!($name),)*
                }
            }

            /// The probe that shows whether a simulation sends this type of request.
            pub fn probe_name(&self) -> &'static str {
                match self {
                    $(Self::$name(_) => concat!("request: ", stringify!($name)),)*
                }
            }

            /// Its tag and payload.
            pub(crate) fn into_payload(self) -> (u32, bytes::Bytes) {
                match self {
                    $(Self::$name(request) => ($tag, Payload::into_bytes(request)),)*
                }
            }

            pub(crate) fn from_payload(tag: u32, payload: bytes::Bytes) -> Result<Self, Error> {
                let request = match tag {
                    $($tag => Payload::from_bytes(payload).map(Self::$name),)*
                    _ => return Err(unknown_request()),
                };
                request.ok_or_else(|| Error::invalid_request("malformed request"))
            }
        }

        impl Reply {
            pub(crate) fn into_payload(self) -> bytes::Bytes {
                match self {
                    $(Self::$name(reply) => Payload::into_bytes(reply),)*
                }
            }

            pub(crate) fn from_payload(kind: Kind, payload: bytes::Bytes) -> Result<Self, Error> {
                let reply = match kind {
                    $(Kind::$name => Payload::from_bytes(payload).map(Self::$name),)*
                };
                reply.ok_or_else(malformed)
            }
        }
    };
}
pub(super) use table;
