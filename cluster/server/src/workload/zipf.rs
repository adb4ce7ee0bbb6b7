//! Skewed popularity for generated load, as in YCSB: the key of rank r has the weight 1 / (r + 1)^0.99.
//! `bench`, the experiments and `cargo peers` share it.

use engine::world::Rng;

const EXPONENT: f64 = 0.99;

/// A distribution of ranks.
#[derive(Clone)]
pub struct Zipf(rand_distr::Zipf<f64>);

impl Zipf {
    /// For the ranks below `count`. Without any, every draw is 0.
    pub fn new(count: u64) -> Self {
        Self(rand_distr::Zipf::new(count.max(1) as f64, EXPONENT).expect("the count and the exponent are positive"))
    }

    /// Draws a rank; 0 is the most popular.
    pub fn rank(&self, random: &mut Rng) -> u64 {
        random.sample(&self.0) as u64 - 1
    }
}
