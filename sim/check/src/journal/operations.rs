//! Imports operations from Porcupine and etcd's robustness tests. Each record is a complete call with start and end times.
//!
//! ```text
//!   {"ClientId":0, "Input":{"Op":"put","Key":"a","Value":"1"}, "Call":0, "Output":{}, "Return":10}          one call
//!   {"ClientId":1, "Input":{"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"put-operation",...}]}}, ...}   one per key
//! ```
//!
//! In Porcupine, each test defines its own input and output format. This parser accepts an operation name or the code used in
//! Porcupine's examples (0 get, 1 put, 2 append or cas), with `Key` and `Value`.
//!
//! For etcd, each key is checked as a register, because a transaction that is atomic across keys is also atomic on each key. Reads
//! of old revisions, lease operations and compactions are ignored. A key with a lease may be deleted at any later time.

use super::join::Joiner;
use super::{Call, Ending, Function, ModelName, NEVER, Times, Value};
use crate::events::{Event, Fault, Fields, FormKind, Unit, function_named, show, string};

/// An end time at or above this means that the client saw no response.
const NANOS_MAX: u64 = 1 << 62;

/// A call as the joiner takes it.
struct Whole {
    key: Value,
    function: Function,
    argument: Value,
    second: Value,
    ending: Ending,
}

impl Joiner {
    /// Adds an operation that combines invocation and completion.
    pub(super) fn whole(&mut self, text: &[u8], event: &Event, line: u32) -> Result<(), Fault> {
        let fields = Fields::of_event(text, event);
        let missing = |field| Fault::MissingField { field };
        let client = fields.number("ClientId").ok_or_else(|| missing("ClientId"))?;
        let begun = fields.number("Call").ok_or_else(|| missing("Call"))?;
        let ended = fields.number("Return").ok_or_else(|| missing("Return"))?;
        let process = self.numbered(client as i64);
        let (input, output) = (fields.map("Input"), fields.map("Output"));
        let calls = if input.get(&["Txn", "Range", "LeaseGrant", "LeaseRevoke", "Defragment", "Compact"]).kind
            == FormKind::Map
        {
            self.of_etcd(&input, &output)?
        } else {
            vec![self.of_porcupine(&fields, &input, &output)?]
        };
        self.order.event(process, Some(begun), Unit::Microseconds);
        for Whole { key, function, argument, second, ending } in calls {
            let ending = if ended >= NANOS_MAX && ending == Ending::Ok && function != Function::Read {
                Ending::Unknown
            } else {
                ending
            };
            let key = self.key_number(key)?;
            let completed = if ending == Ending::Unknown { NEVER } else { self.position + 1 };
            let (invoked, completed_line) = (self.position, line);
            self.journal.calls.push(Call {
                key,
                process,
                function,
                ending,
                argument,
                second,
                invoked,
                completed,
                line,
                completed_line,
            });
            self.journal.times.push(Times { invoked: begun, completed: ended });
            self.position += 2;
        }
        Ok(())
    }

    fn of_porcupine(&mut self, fields: &Fields<'_>, input: &Fields<'_>, output: &Fields<'_>) -> Result<Whole, Fault> {
        let text = fields.text;
        let model = self.journal.model;
        let named = input.get(&["Op", "Operation", "Type", "Kind", "Method", "F"]);
        let function = match (named.kind, named.begin) {
            (FormKind::Small, 0) => Function::Read,
            (FormKind::Small, 1) => Function::Write,
            (FormKind::Small, 2) if model == ModelName::CasRegister => Function::Cas,
            (FormKind::Small, 2) => Function::Append,
            _ => match function_named(&string(text, &named).to_ascii_lowercase()) {
                Some((function, _)) => function,
                None => {
                    let (field, found) = ("Input.Op", show(text, &named));
                    return Err(Fault::UnknownOperation { field, what: "get, put, append, delete or cas", found });
                }
            },
        };
        if !model.functions().contains(&function) {
            return Err(Fault::NoSuchFunction { model, function: function.to_string() });
        }
        let values = &mut self.journal.values;
        let key = values.of(text, &input.get(&["Key"]))?;
        let given = values.of(text, &input.get(&["Value", "Val", "Arg", "New", "Arg1", "To"]))?;
        let error = output.get(&["Err", "Error"]);
        let is_absent =
            output.is("Err", &["ErrNoKey"]) || output.is("Exists", &["false"]) || output.is("Found", &["false"]);
        let has_failed = !is_absent && !error.text(text).is_empty() && !output.is("Err", &["OK"]);
        let (argument, second) = match function {
            Function::Cas => {
                let old = values.of(text, &input.get(&["Old", "Expected", "From", "Arg1"]))?;
                (old, values.of(text, &input.get(&["New", "To", "Arg2", "Value"]))?)
            }
            Function::Read | Function::Dequeue => {
                // The output may be a bare value.
                let returned = fields.get(&["Output"]);
                let returned =
                    if returned.kind == FormKind::Map { output.get(&["Value", "Val", "Result"]) } else { returned };
                (Value::NIL, if is_absent { Value::NIL } else { values.of(text, &returned)? })
            }
            _ => (given, Value::NIL),
        };
        let ending = match function {
            _ if has_failed || output.is("Unknown", &["true"]) => Ending::Unknown,
            Function::Cas if output.is("Ok", &["false"]) => Ending::Fail,
            _ => Ending::Ok,
        };
        Ok(Whole { key, function, argument, second, ending })
    }

    fn of_etcd(&mut self, input: &Fields<'_>, output: &Fields<'_>) -> Result<Vec<Whole>, Fault> {
        let text = input.text;
        let has_failed =
            !output.get(&["Error", "ClientError"]).text(text).is_empty() || output.is("Persisted", &["true"]);
        let ending = if has_failed { Ending::Unknown } else { Ending::Ok };
        let mut calls = Vec::new();
        if input.get(&["Range"]).kind == FormKind::Map {
            let range = input.map("Range");
            if !has_failed && range.number("Revision").unwrap_or(0) == 0 {
                self.read(&range, &output.map("Range"), &mut calls)?;
            }
            return Ok(calls);
        }
        let (txn, results) = (input.map("Txn"), output.map("Txn"));
        let is_refused = results.is("Failure", &["true"]);
        // After an error, either branch may have run.
        let branches: &[&str] = match (has_failed, is_refused) {
            (true, _) => &["OperationsOnSuccess", "OperationsOnFailure"],
            (_, true) => &["OperationsOnFailure"],
            _ => &["OperationsOnSuccess"],
        };
        for operations in branches.iter().map(|branch| txn.list(branch)) {
            let results = results.list("Results");
            for (place, operation) in operations.iter().enumerate() {
                if operation.is("Type", &["range-operation"]) {
                    if let (false, Some(result)) = (has_failed, results.get(place)) {
                        self.read(&operation.map("Range"), result, &mut calls)?;
                    }
                    continue;
                }
                let is_put = operation.is("Type", &["put-operation"]);
                let what = operation.map(if is_put { "Put" } else { "Delete" });
                let key = self.journal.values.of(text, &what.get(&["Key"]))?;
                let argument = if is_put { self.value(&what)? } else { Value::NIL };
                let function = if is_put { Function::Write } else { Function::Delete };
                calls.push(Whole { key, function, argument, second: Value::NIL, ending });
                if what.number("LeaseID").unwrap_or(0) != 0 {
                    let (function, argument, ending) = (Function::Delete, Value::NIL, Ending::Unknown);
                    calls.push(Whole { key, function, argument, second: Value::NIL, ending });
                }
            }
        }
        Ok(calls)
    }

    /// Converts a range response to one read per returned key, or to a nil read for a missing single key.
    fn read(&mut self, range: &Fields<'_>, returned: &Fields<'_>, calls: &mut Vec<Whole>) -> Result<(), Fault> {
        let found = returned.list("KVs");
        let mut add = |key, second| {
            calls.push(Whole { key, function: Function::Read, argument: Value::NIL, second, ending: Ending::Ok });
        };
        for row in &found {
            let key = self.journal.values.of(range.text, &row.get(&["Key"]))?;
            add(key, self.value(row)?);
        }
        let is_one_key = range.get(&["End"]).text(range.text).is_empty();
        if found.is_empty() && is_one_key {
            add(self.journal.values.of(range.text, &range.get(&["Start"]))?, Value::NIL);
        }
        Ok(())
    }

    /// A value, or the hash of one that is long.
    fn value(&mut self, row: &Fields<'_>) -> Result<Value, Fault> {
        let value = row.map("Value");
        let short = value.get(&["Value"]);
        let is_hashed = short.text(row.text).is_empty() && value.number("Hash").is_some_and(|hash| hash != 0);
        self.journal.values.of(row.text, &if is_hashed { value.get(&["Hash"]) } else { short })
    }
}
