//! What happens on real machines must happen in some run, or be refused by name.

mod connections;
mod machine;
mod scheduling;
