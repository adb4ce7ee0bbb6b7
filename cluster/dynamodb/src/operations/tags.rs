//! TagResource, UntagResource and ListTagsOfResource.
//! Tags are part of a table's description.

use serde_json::{Value as Json, json};

use super::Call;
use super::definition::change_table;
use crate::error::{Error, ErrorKind, Result};
use crate::request::{Constraints, Members, table_of_arn};
use crate::table::{ACCOUNT, Description};

const TAGS_MAX: usize = 50;

/// The ARN, and its table's name.
pub(super) fn resource(request: Members<'_>) -> Result<(&str, &str)> {
    let arn =
        request.text("ResourceArn")?.filter(|arn| !arn.is_empty()).ok_or_else(|| Error::invalid("Invalid TableArn"))?;
    let invalid = || Error::invalid(format!("Invalid TableArn: Invalid ResourceArn provided as input {arn}"));
    Ok((arn, table_of_arn(arn).ok_or_else(invalid)?))
}

fn if_missing(error: Error, instead: Error) -> Error {
    if error.kind == ErrorKind::ResourceNotFound { instead } else { error }
}

pub(super) fn read(request: Members<'_>) -> Result<Vec<(&str, &str)>> {
    let mut tags = Vec::new();
    let mut constraints = Constraints::default();
    for (place, tag) in (1..).zip(request.objects("Tags")?.unwrap_or_default()) {
        constraints.required(&format!("tags.{place}.member.value"), tag.get("Value"));
        let key = tag.text("Key")?.unwrap_or_default();
        let value = tag.text("Value")?.unwrap_or_default();
        if !(1..=128).contains(&key.chars().count()) {
            return Err(Error::parameter("Tag key must be between 1 and 128 characters"));
        } else if key.starts_with("aws:") {
            return Err(Error::parameter("Tag keys with the prefix aws: are reserved"));
        } else if value.chars().count() > 256 {
            return Err(Error::parameter("Tag value must be between 0 and 256 characters"));
        }
        tags.push((key, value));
    }
    constraints.finish().map(|()| tags)
}

pub(super) fn add(description: &mut Description, tags: &[(&str, &str)]) -> Result<()> {
    description.tags.extend(tags.iter().map(|(key, value)| (key.to_string(), value.to_string())));
    match description.tags.len() {
        ..=TAGS_MAX => Ok(()),
        _ => Err(Error::parameter(format!(
            "Number of Tags exceed the current limit for the provided ResourceArn: {TAGS_MAX}"
        ))),
    }
}

pub(super) async fn tag(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let ((arn, name), tags) = (resource(request)?, read(request)?);
    if tags.is_empty() {
        return Err(Error::invalid("Atleast one Tag needs to be provided as Input."));
    }
    let changed = change_table(call, name, |description| add(description, &tags)).await;
    changed.map(|_| json!({})).map_err(|error| if_missing(error, Error::not_found(Some(format!("ResourcArn: {arn}")))))
}

pub(super) async fn untag(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let ((_, name), keys) = (resource(request)?, request.texts("TagKeys")?.unwrap_or_default());
    if keys.is_empty() {
        return Err(Error::invalid("Atleast one Tag Key needs to be provided as Input."));
    }
    let remove = |description: &mut Description| {
        description.tags.retain(|key, _| !keys.contains(&key.as_str()));
        Ok(())
    };
    change_table(call, name, remove).await.map(|_| json!({})).map_err(|error| if_missing(error, Error::not_found(None)))
}

pub(super) async fn list(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let (arn, name) = resource(request)?;
    // All tags fit one page, so no token is ever issued.
    if request.text("NextToken")?.is_some_and(|token| !token.is_empty()) {
        return Err(Error::invalid("Invalid NextToken"));
    }
    let denied = format!(
        "User: arn:aws:iam::{ACCOUNT}:root is not authorized to perform: dynamodb:ListTagsOfResource on resource: {arn}"
    );
    let table = call
        .latest_table(name)
        .await
        .map_err(|error| if_missing(error, Error::new(ErrorKind::AccessDenied, denied)))?;
    let tags = table.description.tags.iter().map(|(key, value)| json!({ "Key": key, "Value": value }));
    Ok(json!({ "Tags": Json::from_iter(tags) }))
}
