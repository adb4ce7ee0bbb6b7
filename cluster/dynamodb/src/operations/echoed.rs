//! Settings that no table here implements: encryption, warm throughput, point-in-time recovery and resource policies.
//!
//! A production node refuses them. The local mode stores and reports them, so that the definitions of real tables work unchanged, and logs each.

use serde_json::{Value as Json, json};

use super::definition::change_table;
use super::describe::table_name;
use super::tags::resource;
use super::{Call, object};
use crate::error::{Error, ErrorKind, Result};
use crate::request::{Constraints, Members};
use crate::table::{ACCOUNT, Description, REGION, Throughput, Warm};

const WARM: [&str; 2] = ["ReadUnitsPerSecond", "WriteUnitsPerSecond"];

/// What DynamoDB reports for a new on-demand table.
const WARM_ON_DEMAND: [i64; 2] = [12_000, 4_000];
const RECOVERY_DAYS_MAX: i64 = 35;
const POLICY_BYTES_MAX: usize = 20 << 10;

fn log(table: &str, setting: &str) {
    tracing::warn!("table `{table}`: {setting} is accepted and reported, but has no effect");
}

/// Those of one CreateTable or UpdateTable.
#[derive(Default)]
pub(super) struct Settings<'r> {
    is_encrypted: Option<bool>,
    key: Option<&'r str>,
    policy: Option<&'r str>,
    /// With the name of the index, if it is not the table's.
    warm: Vec<(Option<&'r str>, Warm)>,
}

impl<'r> Settings<'r> {
    pub(super) fn read(request: Members<'r>, echoes: bool) -> Result<Self> {
        let mut settings = Self::default();
        let mut constraints = Constraints::default();
        if let Some(given) = request.object("SSESpecification")? {
            settings.is_encrypted = given.flag("Enabled")?;
            settings.key = given.text("KMSMasterKeyId")?;
            constraints.one_of("sSESpecification.sSEType", given.text("SSEType")?, &["AES256", "KMS"]);
        }
        let mut owners = request.objects("GlobalSecondaryIndexes")?.unwrap_or_default();
        for update in request.objects("GlobalSecondaryIndexUpdates")?.unwrap_or_default() {
            owners.extend(update.object("Create")?.or(update.object("Update")?));
        }
        owners.push(request);
        if !echoes {
            if settings.is_encrypted == Some(true) {
                return Err(Error::unsupported("SSESpecification; encrypt the nodes' disks instead"));
            }
            owners.iter().try_for_each(|owner| owner.refuse(&["ResourcePolicy", "WarmThroughput"]))?;
        }
        for owner in owners {
            let Some(given) = owner.object("WarmThroughput")? else { continue };
            let units = [given.integer(WARM[0])?, given.integer(WARM[1])?];
            if units.iter().flatten().min().is_none_or(|least| *least < 1) {
                return Err(Error::parameter("WarmThroughput needs a positive number of read or write units"));
            }
            settings.warm.push((owner.text("IndexName")?, units));
        }
        settings.policy = request.text("ResourcePolicy")?.map(checked_policy).transpose()?;
        constraints.finish().map(|()| settings)
    }

    pub(super) fn apply(&self, description: &mut Description) {
        let echoed = &mut description.echoed;
        if let Some(is_encrypted) = self.is_encrypted {
            echoed.encryption_key = is_encrypted.then(|| key_arn(self.key.unwrap_or("alias/aws/dynamodb")));
        }
        if let Some(policy) = self.policy {
            echoed.policy = Some(policy.to_string());
        }
        for (name, [read, write]) in &self.warm {
            let index = description.indexes.iter_mut().find(|index| Some(index.name.as_str()) == *name);
            let stored = index.map_or(&mut echoed.warm, |index| &mut index.warm);
            *stored = [read.or(stored[0]), write.or(stored[1])];
        }
    }

    pub(super) fn log(&self, table: &str) {
        let all = [
            ("SSESpecification", self.is_encrypted == Some(true)),
            ("ResourcePolicy", self.policy.is_some()),
            ("WarmThroughput", !self.warm.is_empty()),
        ];
        all.into_iter().filter(|(_, is_given)| *is_given).for_each(|(setting, _)| log(table, setting));
    }
}

fn key_arn(key: &str) -> String {
    if key.starts_with("arn:") {
        return key.to_string();
    }
    let kind = if key.starts_with("alias/") { "" } else { "key/" };
    format!("arn:aws:kms:{REGION}:{ACCOUNT}:{kind}{key}")
}

pub(super) fn encryption_json(description: &Description) -> Option<Json> {
    let key = description.echoed.encryption_key.as_ref()?;
    Some(json!({ "Status": "ENABLED", "SSEType": "KMS", "KMSMasterKeyArn": key }))
}

/// Every table and global index has this member. Terraform waits for its status.
pub(super) fn warm_json(warm: Warm, throughput: Throughput) -> Json {
    let [read, write] = if throughput.read > 0 { [throughput.read, throughput.write] } else { WARM_ON_DEMAND };
    json!({ WARM[0]: warm[0].unwrap_or(read), WARM[1]: warm[1].unwrap_or(write), "Status": "ACTIVE" })
}

/// The operations on backups have their own error for a missing table.
fn of_backups(error: Error, name: &str) -> Error {
    match error.kind {
        ErrorKind::ResourceNotFound => Error::new(ErrorKind::TableNotFound, format!("Table not found: {name}")),
        _ => error,
    }
}

fn backups_json(call: Call<'_>, description: &Description) -> Json {
    let status = |is_enabled| if is_enabled { "ENABLED" } else { "DISABLED" };
    let days = description.echoed.recovery_days;
    let now = days.map(|_| Json::from(call.now_seconds()));
    let recovery = object([
        ("PointInTimeRecoveryStatus", Some(status(days.is_some()).into())),
        ("RecoveryPeriodInDays", days.map(Json::from)),
        ("EarliestRestorableDateTime", now.clone()),
        ("LatestRestorableDateTime", now),
    ]);
    let backups =
        json!({ "ContinuousBackupsStatus": status(call.echoes()), "PointInTimeRecoveryDescription": recovery });
    json!({ "ContinuousBackupsDescription": backups })
}

/// Tools such as Terraform read this for every table.
pub(super) async fn describe_backups(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let name = table_name(request)?;
    let table = call.latest_table(name).await.map_err(|error| of_backups(error, name))?;
    Ok(backups_json(call, &table.description))
}

pub(super) async fn update_backups(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let name = table_name(request)?;
    let mut constraints = Constraints::default();
    let mut days = None;
    let path = "pointInTimeRecoverySpecification";
    if let Some(given) = constraints.required(path, request.object("PointInTimeRecoverySpecification")?) {
        let period = given.integer("RecoveryPeriodInDays")?;
        let is_enabled = given.flag("PointInTimeRecoveryEnabled")?;
        constraints.within(&format!("{path}.recoveryPeriodInDays"), period, 1..=RECOVERY_DAYS_MAX);
        if constraints.required(&format!("{path}.pointInTimeRecoveryEnabled"), is_enabled) == Some(true) {
            days = period.or(Some(RECOVERY_DAYS_MAX));
        }
    }
    constraints.finish()?;
    let change = |description: &mut Description| {
        description.echoed.recovery_days = days;
        Ok(())
    };
    let (_, table) = change_table(call, name, change).await.map_err(|error| of_backups(error, name))?;
    if days.is_some() {
        log(name, "point-in-time recovery");
    }
    Ok(backups_json(call, &table.description))
}

fn checked_policy(policy: &str) -> Result<&str> {
    if policy.len() > POLICY_BYTES_MAX || !serde_json::from_str::<Json>(policy).is_ok_and(|json| json.is_object()) {
        return Err(Error::parameter("Invalid policy document: expected a JSON object of at most 20 KB"));
    }
    Ok(policy)
}

fn revision(policy: &str) -> String {
    xxhash_rust::xxh3::xxh3_64(policy.as_bytes()).to_string()
}

fn no_policy(arn: &str) -> Error {
    Error::new(
        ErrorKind::PolicyNotFound,
        format!("Resource-based policy not found for the provided ResourceArn: {arn}"),
    )
}

pub(super) async fn get_policy(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let (arn, name) = resource(request)?;
    let table = call.latest_table(name).await?;
    let policy = table.description.echoed.policy.as_ref().ok_or_else(|| no_policy(arn))?;
    Ok(json!({ "Policy": policy, "RevisionId": revision(policy) }))
}

pub(super) async fn put_policy(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let policy = checked_policy(request.text("Policy")?.unwrap_or_default())?;
    replace_policy(call, request, Some(policy)).await
}

pub(super) async fn replace_policy(call: Call<'_>, request: Members<'_>, policy: Option<&str>) -> Result<Json> {
    let (arn, name) = resource(request)?;
    let expected = request.text("ExpectedRevisionId")?;
    let change = |description: &mut Description| {
        let current = description.echoed.policy.as_deref().map_or("NO_POLICY".to_string(), revision);
        if expected.is_some_and(|expected| expected != current) {
            return Err(no_policy(arn));
        }
        description.echoed.policy = policy.map(str::to_string);
        Ok(())
    };
    let (before, _) = change_table(call, name, change).await?;
    if policy.is_some() {
        log(name, "ResourcePolicy");
    }
    let policy = policy.or(before.description.echoed.policy.as_deref());
    Ok(object([("RevisionId", policy.map(|policy| revision(policy).into()))]))
}
