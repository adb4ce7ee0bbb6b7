//! Confidence intervals for proportions and medians, where runs are independent but the operations within a run are correlated.
//!
//! ```text
//!   run 1   ok ok ok -- -- -- ok        one partition fails many operations of a run at once, so each run is one
//!   run 2   ok ok ok ok ok ok ok        sample, and the interval reflects the variance between runs
//!
//!   share        ratio estimator; variance between runs by linearization (Cochran 1977, section 6)
//!   interval     Wilson's (1927), with the effective sample size (Korn and Graubard 1998)
//!   median       of one value per run, bounded by two order statistics: distribution-free
//! ```
//!
//! All intervals are 95%. If the proportion is 0 or 1 in every run, there is no variance to estimate, and each run counts as one sample,
//! as if its operations were perfectly correlated. This is conservative: it gives the widest interval that the data allow.

/// The 97.5% quantile of the standard normal distribution.
const Z: f64 = 1.959_963_984_540_054;

/// The 97.5% quantiles of Student's t distribution for 1 to 30 degrees of freedom.
const STUDENT: [f64; 30] = [
    12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.160, 2.145, 2.131, 2.120,
    2.110, 2.101, 2.093, 2.086, 2.080, 2.074, 2.069, 2.064, 2.060, 2.056, 2.052, 2.048, 2.045, 2.042,
];

/// Above this many values, ranks use the normal approximation. Up to it, 0.5^n does not underflow.
const EXACT_RANKS_MOST: usize = 500;

/// A proportion with its 95% confidence interval.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Share {
    /// The numerator.
    pub part: u64,
    /// The denominator.
    pub whole: u64,
    /// The proportion. Strata have equal weight, so with several it can differ from `part / whole`.
    pub value: f64,
    /// The lower end of the interval.
    pub low: f64,
    /// The upper end of the interval.
    pub high: f64,
    /// Number of runs with a non-zero denominator.
    pub runs: u64,
}

/// The pooled proportion, from each run's (numerator, denominator); `None` if all denominators are 0.
pub fn share(runs: &[(u64, u64)]) -> Option<Share> {
    stratified_share(&[runs.to_vec()])
}

/// The unweighted mean of the strata's proportions. Each stratum lists (numerator, denominator) per run, in the same run order.
/// Strata whose denominators are all 0 are ignored.
///
/// # Panics
/// If strata differ in their number of runs, or a numerator exceeds its denominator.
pub fn stratified_share(strata: &[Vec<(u64, u64)>]) -> Option<Share> {
    let all = strata.iter().flatten();
    assert!(all.clone().all(|(part, whole)| part <= whole), "the part must not exceed the total");
    let (part, whole) = all.fold((0, 0), |(parts, wholes), (part, whole)| (parts + part, wholes + whole));
    let counted: Vec<&Vec<(u64, u64)>> =
        strata.iter().filter(|stratum| stratum.iter().any(|(_, whole)| *whole > 0)).collect();
    let weight = 1.0 / counted.len().max(1) as f64;
    let count = counted.first()?.len();
    let (mut means, mut residuals, mut seen) = (0.0, vec![0.0; count], vec![false; count]);
    for stratum in &counted {
        assert_eq!(stratum.len(), count, "every stratum has every run");
        let (parts, wholes) = stratum.iter().fold((0, 0), |sum, run| (sum.0 + run.0, sum.1 + run.1));
        let mean = parts as f64 / wholes as f64;
        means += mean;
        for (place, (part, whole)) in stratum.iter().enumerate() {
            residuals[place] += weight * (*part as f64 - mean * *whole as f64) / wholes as f64;
            seen[place] |= *whole > 0;
        }
    }
    // Divided at the end, so that the mean of ones is one.
    let value = means / counted.len() as f64;
    let runs = seen.iter().filter(|seen| **seen).count() as u64;
    let variance = variance_of_sum(&residuals, runs);
    let (low, high) = wilson(value, draws(value, variance, runs, whole));
    Some(Share { part, whole, value, low, high, runs })
}

/// Wilson's score interval for a proportion observed in `draws` independent trials.
pub fn wilson(value: f64, draws: f64) -> (f64, f64) {
    let square = Z * Z / draws;
    let centre = (value + square / 2.0) / (1.0 + square);
    let reach = Z * (value * (1.0 - value) / draws + square / (4.0 * draws)).max(0.0).sqrt() / (1.0 + square);
    // Rounding must not push the end past the share itself where the share is 0 or 1.
    ((centre - reach).clamp(0.0, value), (centre + reach).clamp(value, 1.0))
}

/// The variance of a sum of independent residuals whose mean is 0 by construction.
fn variance_of_sum(residuals: &[f64], runs: u64) -> f64 {
    if runs < 2 {
        return 0.0;
    }
    let squares: f64 = residuals.iter().map(|residual| residual * residual).sum();
    squares * runs as f64 / (runs - 1) as f64
}

/// The effective sample size: at most the number of operations, and reduced when the variance is estimated from few runs.
fn draws(value: f64, variance: f64, runs: u64, whole: u64) -> f64 {
    let spread = value * (1.0 - value);
    if variance <= 0.0 || spread <= 0.0 {
        return runs.max(1) as f64;
    }
    let student = student(runs - 1);
    ((spread / variance).min(whole as f64) * (Z / student) * (Z / student)).max(1.0)
}

/// The 97.5% quantile of Student's t: from the table, or beyond it interpolated in 1/`freedom`.
fn student(freedom: u64) -> f64 {
    let last = STUDENT.len() as u64;
    match freedom {
        0 => f64::INFINITY,
        _ if freedom <= last => STUDENT[freedom as usize - 1],
        _ => Z + (STUDENT[STUDENT.len() - 1] - Z) * last as f64 / freedom as f64,
    }
}

/// The median of one value per run, with its 95% confidence interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Median {
    /// The median.
    pub value: u64,
    /// The interval, as two order statistics; `None` with fewer than six values, which cannot reach 95%.
    pub interval: Option<(u64, u64)>,
    /// Number of values.
    pub count: u64,
}

/// The median of the values; `None` if there are none.
pub fn median(mut figures: Vec<u64>) -> Option<Median> {
    figures.sort_unstable();
    let value = *figures.get(figures.len().checked_sub(1)? / 2)?;
    let interval = rank(figures.len()).map(|rank| (figures[rank - 1], figures[figures.len() - rank]));
    Some(Median { value, interval, count: figures.len() as u64 })
}

/// The largest rank, counted from 1, such that the values of that rank from below and from above enclose the median of the
/// distribution in at least 95% of all samples.
fn rank(count: usize) -> Option<usize> {
    if count > EXACT_RANKS_MOST {
        let count = count as f64;
        return Some((count / 2.0 - Z * count.sqrt() / 2.0).floor() as usize);
    }
    // The probability that exactly `below` values lie below the median, summed while both tails stay under 5%.
    let mut probability = (0..count).fold(1.0, |product: f64, _| product / 2.0);
    let (mut tail, mut rank) = (0.0, 0);
    for below in 0..count {
        tail += probability;
        if 2.0 * tail > 0.05 {
            break;
        }
        rank = below + 1;
        probability *= (count - below) as f64 / (below + 1) as f64;
    }
    (rank > 0).then_some(rank)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn near(found: f64, expected: f64) -> bool {
        (found - expected).abs() < 5e-4
    }

    #[test]
    fn wilsons_interval_has_its_published_values() {
        for (part, draws, low, high) in [
            (0.0, 10.0, 0.0, 0.2775),
            (10.0, 100.0, 0.0552, 0.1744),
            (50.0, 100.0, 0.4038, 0.5962),
            (81.0, 263.0, 0.2553, 0.3662),
        ] {
            let found = wilson(part / draws, draws);
            assert!(near(found.0, low) && near(found.1, high), "{part} of {draws}: {found:?}");
        }
        assert_eq!(wilson(1.0, 10.0).1, 1.0);
    }

    #[test]
    fn runs_that_are_alike_give_the_interval_of_their_operations() {
        // 40 runs of 50 operations, with parts that vary as independent draws of 0.5 do: variance 12.5 a run.
        let runs: Vec<(u64, u64)> =
            (0..40).map(|run| (if run % 2 == 0 { 25 - 4 } else { 25 + 3 } + run % 4 / 2, 50)).collect();
        let found = share(&runs).expect("there is a whole");
        let independent = wilson(found.value, 2_000.0);
        let wider = (found.high - found.low) / (independent.1 - independent.0);
        assert!((0.9..1.15).contains(&wider), "{wider} times as wide: {found:?}");
    }

    #[test]
    fn operations_that_fail_together_count_as_one() {
        // Half of the runs fail completely, so their thousand operations count as one sample each.
        let runs: Vec<(u64, u64)> = (0..100).map(|run| (if run % 2 == 0 { 1_000 } else { 0 }, 1_000)).collect();
        let found = share(&runs).expect("there is a whole");
        let (low, high) = wilson(0.5, 100.0);
        assert!((found.low - low).abs() < 0.01 && (found.high - high).abs() < 0.01, "{found:?}");
        assert_eq!((found.part, found.whole, found.runs), (50_000, 100_000, 100));
    }

    #[test]
    fn nothing_seen_in_any_run_is_bounded_by_the_number_of_runs_alone() {
        let found = share(&vec![(0, 5_000); 100]).expect("there is a whole");
        assert_eq!((found.value, found.low), (0.0, 0.0));
        assert!(near(found.high, wilson(0.0, 100.0).1) && near(found.high, 0.0370), "{found:?}");
        let all = share(&[(7, 7), (9, 9)]).expect("there is a whole");
        assert!(all.value == 1.0 && all.high == 1.0 && all.low < 0.5, "{all:?}");
    }

    #[test]
    fn strata_weigh_the_same_however_much_was_asked_of_them() {
        let found = stratified_share(&[vec![(900, 900), (900, 900)], vec![(0, 10), (0, 20)], vec![(0, 0), (0, 0)]]);
        let found = found.expect("there is a whole");
        assert_eq!((found.value, found.part, found.whole), (0.5, 1_800, 1_830));
        assert_eq!(share(&[(0, 0), (0, 0)]), None);
        assert_eq!(share(&[]), None);
    }

    #[test]
    fn few_runs_make_a_wide_interval() {
        let few = share(&[(40, 100), (60, 100), (50, 100)]).expect("there is a whole");
        let many: Vec<(u64, u64)> = [(40, 100), (60, 100), (50, 100)].repeat(30);
        let many = share(&many).expect("there is a whole");
        assert!(few.high - few.low > 5.0 * (many.high - many.low), "{few:?} {many:?}");
        assert!(near(student(1), 12.706) && (student(60) - 2.0003).abs() < 1e-3 && near(student(1_000_000), Z));
    }

    #[test]
    fn the_median_lies_between_the_order_statistics_of_the_tables() {
        // Conover, Practical Nonparametric Statistics: ranks for a 95% interval of the median.
        for (count, expected) in
            [(5, None), (6, Some(1)), (10, Some(2)), (20, Some(6)), (50, Some(18)), (100, Some(40))]
        {
            assert_eq!(rank(count), expected, "of {count}");
        }
        assert_eq!(rank(500), Some(228));
        assert_eq!(rank(501), Some(228));
        let found = median((1..=100).rev().collect()).expect("there are figures");
        assert_eq!(found, Median { value: 50, interval: Some((40, 61)), count: 100 });
        assert_eq!(median(vec![7, 3, 5]), Some(Median { value: 5, interval: None, count: 3 }));
        assert_eq!(median(Vec::new()), None);
    }
}
