//! Names the first difference between the states of nodes, or between the events of two runs.
//!
//! Either may be large, so a message shows only the place that differs.

use serde_json::Value;

const SHOWN_CHARACTERS_MAX: usize = 120;

/// Where a node first differs from n1.
pub(crate) fn between_states(states: &[Value]) -> Option<String> {
    let (place, mut other) = states.iter().enumerate().find(|(_, state)| **state != states[0])?;
    let (mut first, mut path) = (&states[0], String::new());
    loop {
        let differing = match (first, other) {
            (Value::Object(one), Value::Object(two)) => {
                let key = one.keys().chain(two.keys()).find(|key| one.get(*key) != two.get(*key));
                key.map(|key| (key.clone(), &first[key], &other[key]))
            }
            (Value::Array(one), Value::Array(two)) => {
                let index = (0..one.len().max(two.len())).find(|index| one.get(*index) != two.get(*index));
                index.map(|index| (index.to_string(), &first[index], &other[index]))
            }
            _ => None,
        };
        let Some((step, one, two)) = differing.filter(|(_, one, two)| one != two) else { break };
        (path, first, other) = (format!("{path}/{step}"), one, two);
    }
    let at = if path.is_empty() { path } else { format!("at {path}, ") };
    Some(format!("{at}n1 has {} and n{} has {}", shown(first), place + 1, shown(other)))
}

fn shown(value: &Value) -> String {
    let text = value.to_string();
    text.char_indices().nth(SHOWN_CHARACTERS_MAX).map_or(text.clone(), |(end, _)| format!("{}...", &text[..end]))
}

/// The first event that two runs do not share.
pub(crate) fn between_events(one: &[String], other: &[String]) -> Option<String> {
    let place = (0..one.len().max(other.len())).find(|place| one.get(*place) != other.get(*place))?;
    let [one, other] = [one, other].map(|events| events.get(place).map_or("the end of the run", |event| event.trim()));
    Some(format!(
        "event {} (microseconds, host, kind, details) is `{one}` in one run and `{other}` in the other",
        place + 1
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_place_that_differs_is_shown() {
        let state = |last: u64| json!({ "a": 1, "keys": [1, last] });
        assert_eq!(between_states(&[state(2), state(2)]), None);
        assert_eq!(between_states(&[state(2), state(2), state(3)]).unwrap(), "at /keys/1, n1 has 2 and n3 has 3");
        assert_eq!(between_states(&[json!([]), json!([null])]).unwrap(), "n1 has [] and n2 has [null]");
        let events = ["a", "b"].map(String::from);
        assert!(between_events(&events, &events[..1]).unwrap().contains("`b` in one run and `the end of the run`"));
    }
}
