//! Formats estimates for sentences and tables.
//! They are rounded, so that none looks more exact than it is.

/// A rate or a count with three significant digits: `12,300`.
pub(crate) fn rounded(value: f64) -> String {
    let whole = value.round() as u64;
    let step = 10_u64.pow(whole.max(1).ilog10().saturating_sub(2));
    reports::count(whole.saturating_add(step / 2) / step * step)
}

/// A share from 0 to 1. Only all is `100%`, and only nothing is `0%`.
pub(crate) fn percent(share: f64) -> String {
    match 100.0 * share {
        0.0 => "0%".to_string(),
        ..0.01 => "<0.01%".to_string(),
        value @ ..0.995 => format!("{value:.2}").trim_end_matches('0').to_string() + "%",
        value @ ..9.95 => format!("{value:.1}").trim_end_matches(".0").to_string() + "%",
        value @ 99.0..100.0 => format!("{:.1}%", (value * 10.0).floor() / 10.0),
        value => format!("{value:.0}%"),
    }
}

/// A size as a file would give it: `16 GiB` or `8.00 GB`.
pub(crate) fn size(bytes: u64) -> String {
    let units = [(1 << 40, "TiB"), (1 << 30, "GiB"), (1 << 20, "MiB")];
    match units.into_iter().find(|(unit, _)| bytes >= *unit && bytes.is_multiple_of(*unit)) {
        Some((unit, name)) => format!("{} {name}", bytes / unit),
        None => reports::advice::bytes(bytes as f64),
    }
}

/// A time that may be long: `7 days`, `90 minutes` or `500 ms`.
pub(crate) fn period(micros: u64) -> String {
    let units = [(86_400_000_000, "day"), (3_600_000_000, "hour"), (60_000_000, "minute")];
    let fits = |unit: u64| micros >= 10 * unit || (micros >= unit && micros.is_multiple_of(unit));
    match units.into_iter().find(|(unit, _)| fits(*unit)) {
        Some((unit, name)) => plural((micros as f64 / unit as f64).round() as usize, name),
        None => reports::advice::duration(micros),
    }
}

/// `1 node`, `2 nodes`.
pub(crate) fn plural(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_periods_keep_the_units_of_a_file() {
        assert_eq!([16 << 30, 1_536 << 20, 8_000_000_000].map(size), ["16 GiB", "1536 MiB", "8.00 GB"]);
        assert_eq!([500_000, 5_400_000_000, 604_800_000_000].map(period), ["500 ms", "90 minutes", "7 days"]);
    }

    #[test]
    fn estimates_are_rounded_but_never_to_all_or_nothing() {
        assert_eq!([0.0, 7.4, 999.0, 12_349.0].map(rounded), ["0", "7", "999", "12,300"]);
        let shares = [0.0, 1e-6, 0.001, 0.01, 0.025, 0.5, 0.99999, 1.0, 2.5];
        assert_eq!(shares.map(percent), ["0%", "<0.01%", "0.1%", "1%", "2.5%", "50%", "99.9%", "100%", "250%"]);
    }
}
