//! The direction of a scan, and the boundaries between its pages.
//!
//! ```text
//!   a b c │ d e f        the boundary `d` separates the positions before it from the others, whatever the direction
//!   ascending: the next page starts at d        descending: the next page ends before d
//! ```

use bytes::Bytes;

/// See the module.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Order {
    #[default]
    Ascending,
    Descending,
}

impl Order {
    pub fn descending_if(is_descending: bool) -> Self {
        if is_descending { Self::Descending } else { Self::Ascending }
    }

    /// The boundary that leaves `position` to the next page.
    pub fn boundary_before(self, position: &Bytes) -> Bytes {
        match self {
            Self::Ascending => position.clone(),
            Self::Descending => [position, &[0][..]].concat().into(),
        }
    }

    /// The boundary that leaves only what follows `position` to the next page.
    pub fn boundary_after(self, position: &Bytes) -> Bytes {
        Self::descending_if(self == Self::Ascending).boundary_before(position)
    }

    /// The bound of a range at which a scan starts.
    pub fn start<'r>(self, (from, until): (&'r Bytes, &'r Bytes)) -> &'r Bytes {
        if self == Self::Ascending { from } else { until }
    }

    /// Whether a page that ends at `boundary` reaches `position`.
    pub fn reaches(self, boundary: &Bytes, position: &Bytes) -> bool {
        (position < boundary) == (self == Self::Ascending)
    }

    /// The boundary at which a scan arrives first.
    pub fn nearer(self, one: Bytes, other: Bytes) -> Bytes {
        if self == Self::Ascending { one.min(other) } else { one.max(other) }
    }

    /// The part of a range that lies beyond `boundary`. An empty end is none, and so is an empty boundary.
    pub fn beyond(self, (from, until): (Bytes, Bytes), boundary: Bytes) -> (Bytes, Bytes) {
        match self {
            Self::Ascending => (from.max(boundary), until),
            Self::Descending if boundary.is_empty() || (!until.is_empty() && until < boundary) => (from, until),
            Self::Descending => (from, boundary),
        }
    }

    /// The part of a range up to `boundary`.
    pub fn up_to(self, range: (Bytes, Bytes), boundary: Option<&Bytes>) -> (Bytes, Bytes) {
        Self::descending_if(self == Self::Ascending).beyond(range, boundary.cloned().unwrap_or_default())
    }

    /// Puts ascending items in this order.
    pub fn arrange<T>(self, items: impl IntoIterator<Item = T>) -> Vec<T> {
        let mut items = Vec::from_iter(items);
        if self == Self::Descending {
            items.reverse();
        }
        items
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_boundary_leaves_its_position_and_all_later_ones_to_the_next_page() {
        for order in [Order::Ascending, Order::Descending] {
            let positions = order.arrange([&b"a"[..], b"a\0", b"a\0\0", b"ab", b"b"].map(Bytes::from_static));
            for (place, position) in positions.iter().enumerate() {
                let boundary = order.boundary_before(position);
                let within = |(from, until): (Bytes, Bytes)| {
                    Vec::from_iter(
                        positions.iter().filter(|it| from <= **it && (until.is_empty() || **it < until)).cloned(),
                    )
                };
                assert_eq!(positions.iter().filter(|it| order.reaches(&boundary, it)).count(), place);
                assert_eq!(within(order.up_to(Default::default(), Some(&boundary))), positions[..place]);
                assert_eq!(within(order.beyond(Default::default(), boundary)), positions[place..]);
            }
        }
    }
}
