//! Released types, as wrappers of the working types. Each keeps its public path through a re-export, and no other module uses them.
//!
//! A released type is used directly until it needs a new field or variant. Then its shape moves to a module named `compat`, above or
//! inside the module of the working type, which is private or `#[non_exhaustive]`.

pub(crate) mod causes;
