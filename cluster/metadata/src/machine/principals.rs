//! Stores the principals of access control.
//!
//! A change replaces a whole principal, on condition that it has not changed since the client read it.

use stormglass_model::access::{Principal, Principals, check_principal_name};

use super::outcome::{Done, Refused};
use super::records::{ExpectedSetting, Setting};
use super::state::{Metadata, VALUE_BYTES_MAX};
use super::stored_text;
use super::table::Table;

/// The prefix of their records.
pub const PRINCIPAL_PREFIX: &str = "principal/";

const PRINCIPALS_MAX: usize = 4_096;

pub(super) fn of(table: &Table) -> Principals {
    let principal = |(name, _): (&str, _)| Some((name[PRINCIPAL_PREFIX.len()..].to_string(), table.get(name)?));
    let principals: Principals = table.scan(PRINCIPAL_PREFIX, "").filter_map(principal).collect();
    principals.with_revocations(super::revocations::of(table))
}

impl Metadata {
    pub(super) fn set_principal(
        &mut self,
        index: u64,
        name: &str,
        principal: Option<Principal>,
        expected: u64,
    ) -> Result<Done, Refused> {
        check_principal_name(name).map_err(|_| Refused::BadName)?;
        let name = format!("{PRINCIPAL_PREFIX}{name}");
        let found = self.table.get(&name).map(|found: Principal| found.index);
        if found.unwrap_or(0) != expected {
            let found = found.map(|index| Setting { value: "a principal".to_string(), index });
            let expected = stored_text::expected_setting(&ExpectedSetting::At(expected));
            return Err(Refused::OtherSetting { name, found, expected });
        }
        let Some(mut principal) = principal else {
            self.table.remove(&name);
            return Ok(Done::Unset(name));
        };
        principal.index = index;
        if serde_json::to_vec(&principal).expect("a principal serializes to JSON").len() > VALUE_BYTES_MAX {
            return Err(Refused::TooLong);
        }
        if found.is_none() && self.principals().count() >= PRINCIPALS_MAX {
            return Err(Refused::Full);
        }
        self.table.put(name.clone(), &principal);
        // The history is compared between builds, so it holds no wording.
        Ok(Done::Set(name, String::new(), false))
    }
}
