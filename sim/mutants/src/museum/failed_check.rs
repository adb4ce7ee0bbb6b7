//! Finds the check that a campaign has failed.
//! The JSON of a campaign names it only in the text of `why`.

/// The check that a campaign's failure reason refers to.
pub(super) fn check_of_campaign(why: &str) -> String {
    // Failures of the database itself, as opposed to anomalies in its history, carry no check name.
    let is_of_a_life = why.starts_with("in process lifetime ");
    if why.starts_with("opening at the end: ") || is_of_a_life && why.contains("opening: ") {
        return "opens again".to_string();
    }
    if is_of_a_life || why.starts_with("at the end: ") {
        return "reads".to_string();
    }
    // The name is an anomaly or assertion before a colon, or an expectation before its observed value.
    let why = why.strip_prefix("it panicked: ").unwrap_or(why);
    if ![" instead of ", " examined nothing"].iter().any(|sign| why.contains(sign)) {
        return why.split(": ").next().unwrap_or_default().to_string();
    }
    let is_of_name = |word: &&str| {
        !word.starts_with(|first: char| first.is_ascii_digit())
            && !["true", "false", "yes", "no", "instead", "examined"].contains(word)
    };
    let words: Vec<&str> = why.split(' ').take_while(is_of_name).collect();
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_names_its_check() {
        for (why, check) in [
            ("lost update: T31 and T34 both read key 1", "lost update"),
            ("in process lifetime 3: opening: /node/CURRENT: corrupt at offset 0", "opens again"),
            ("in process lifetime 1: process 3 found: key 1 is in 2 places (1/a, 1/b)", "reads"),
            ("converged no instead of yes (n1: behind)", "converged"),
            ("lost_writes examined nothing; comes to rest n1 is stuck instead of readable", "lost_writes"),
            ("files are sound 1 nodes are not instead of where undamaged (n2: /data/CURRENT)", "files are sound"),
        ] {
            assert_eq!(check_of_campaign(why), check);
        }
    }
}
