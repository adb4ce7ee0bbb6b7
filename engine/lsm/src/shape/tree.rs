//! A persistent ordered map. Cloning is O(1); an edit copies the shared nodes on its path and updates unshared ones in place.
//!
//! ```text
//!            node: item, summary of its subtree
//!           ╱    ╲            a node's priority, a hash of its item, is above those of its children
//!       smaller   greater
//! ```
//!
//! It is a treap (Aragon and Seidel 1989) with hashed instead of random priorities. Its structure depends only on its contents, and its
//! depth is logarithmic unless table numbers are chosen adversarially. The subtree summaries give the size of a range, or the next table
//! due for compaction, without a full scan.

use std::sync::Arc;

/// An element of a tree.
pub(super) trait Item: Clone {
    /// The sort key, unique within a tree.
    type Key: Ord + ?Sized;
    /// The aggregate kept for each subtree.
    type Summary: Copy + std::fmt::Debug;

    fn key(&self) -> &Self::Key;
    fn priority(&self) -> u64;
    fn summary(&self) -> Self::Summary;
    fn combined(left: Self::Summary, right: Self::Summary) -> Self::Summary;
}

/// The splitmix64 finalizer.
pub(super) fn mixed(number: u64) -> u64 {
    let mut bits = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

#[derive(Debug, Clone)]
struct Node<I: Item> {
    left: Link<I>,
    right: Link<I>,
    item: I,
    summary: I::Summary,
}

type Link<I> = Option<Arc<Node<I>>>;

/// An ordered map of items.
#[derive(Debug)]
pub(super) struct Tree<I: Item> {
    root: Link<I>,
}

impl<I: Item> Clone for Tree<I> {
    fn clone(&self) -> Self {
        Self { root: self.root.clone() }
    }
}

impl<I: Item> Default for Tree<I> {
    fn default() -> Self {
        Self { root: None }
    }
}

impl<I: Item> Tree<I> {
    pub(super) fn is_empty(&self) -> bool {
        self.root.is_none()
    }

    /// The sum over all items; `None` when there are none.
    pub(super) fn summary(&self) -> Option<I::Summary> {
        self.root.as_ref().map(|node| node.summary)
    }

    /// Inserts an item. Its key must be absent.
    pub(super) fn insert(&mut self, item: I) {
        self.root = Some(with(self.root.take(), item));
    }

    /// Inserts sorted items. No existing key may lie within their range.
    pub(super) fn insert_together(&mut self, items: impl IntoIterator<Item = I>) {
        let single = |item: I| Some(Arc::new(Node { left: None, right: None, summary: item.summary(), item }));
        let middle = items.into_iter().fold(None, |tree, item| join(tree, single(item)));
        let Some(first) = smallest(&middle) else { return };
        let (left, right) = split(self.root.take(), first.key());
        self.root = join(join(left, middle), right);
    }

    /// Removes all items in `first..=last`.
    pub(super) fn remove_together(&mut self, first: &I::Key, last: &I::Key) {
        let (left, rest) = split(self.root.take(), first);
        let (_, right) = split(rest, last);
        self.root = join(left, without(right, last));
    }

    pub(super) fn get(&self, key: &I::Key) -> Option<&I> {
        self.at_or_before(key).filter(|item| item.key() == key)
    }

    /// The last item at or before a key.
    pub(super) fn at_or_before(&self, key: &I::Key) -> Option<&I> {
        let (mut link, mut found) = (&self.root, None);
        while let Some(node) = link {
            if node.item.key() <= key {
                found = Some(&node.item);
                link = &node.right;
            } else {
                link = &node.left;
            }
        }
        found
    }

    pub(super) fn last(&self) -> Option<&I> {
        let mut node = self.root.as_ref()?;
        while let Some(right) = &node.right {
            node = right;
        }
        Some(&node.item)
    }

    /// The sum over the items before a key.
    pub(super) fn summary_before(&self, key: &I::Key) -> Option<I::Summary> {
        let (mut link, mut sum) = (&self.root, None);
        while let Some(node) = link {
            if node.item.key() < key {
                sum = combined::<I>(sum, node.left.as_ref().map(|left| left.summary));
                sum = combined::<I>(sum, Some(node.item.summary()));
                link = &node.right;
            } else {
                link = &node.left;
            }
        }
        sum
    }

    /// The first item whose prefix sum satisfies `wants`. `wants` must be monotonic: true for all longer prefixes too.
    pub(super) fn reaching(&self, wants: impl Fn(&I::Summary) -> bool) -> Option<&I> {
        let (mut link, mut sum) = (&self.root, None);
        while let Some(node) = link {
            let before = combined::<I>(sum, node.left.as_ref().map(|left| left.summary));
            if before.as_ref().is_some_and(&wants) {
                link = &node.left;
                continue;
            }
            sum = combined::<I>(before, Some(node.item.summary()));
            if sum.as_ref().is_some_and(&wants) {
                return Some(&node.item);
            }
            link = &node.right;
        }
        None
    }

    /// The items in order, from the first at or after `key`.
    pub(super) fn from<'a>(&'a self, key: &I::Key) -> Items<'a, I> {
        let (mut link, mut waiting) = (&self.root, Vec::new());
        while let Some(node) = link {
            if node.item.key() >= key {
                waiting.push(node.as_ref());
                link = &node.left;
            } else {
                link = &node.right;
            }
        }
        Items { waiting }
    }

    /// All items in order.
    pub(super) fn iter(&self) -> Items<'_, I> {
        let mut items = Items { waiting: Vec::new() };
        items.descend(&self.root);
        items
    }

    /// The first `most` items, in order, whose summaries satisfy `wants`. `wants` must hold for a sum whenever it holds for a part.
    pub(super) fn wanted(&self, most: usize, wants: &impl Fn(&I::Summary) -> bool) -> Vec<&I> {
        let mut found = Vec::new();
        collect_wanted(&self.root, most, wants, &mut found);
        found
    }
}

/// Items in order.
pub(super) struct Items<'a, I: Item> {
    /// Stack of unvisited ancestors; the top is the next item.
    waiting: Vec<&'a Node<I>>,
}

impl<'a, I: Item> Items<'a, I> {
    fn descend(&mut self, mut link: &'a Link<I>) {
        while let Some(node) = link {
            self.waiting.push(node.as_ref());
            link = &node.left;
        }
    }
}

impl<'a, I: Item> Iterator for Items<'a, I> {
    type Item = &'a I;

    fn next(&mut self) -> Option<&'a I> {
        let node = self.waiting.pop()?;
        self.descend(&node.right);
        Some(&node.item)
    }
}

fn combined<I: Item>(left: Option<I::Summary>, right: Option<I::Summary>) -> Option<I::Summary> {
    match (left, right) {
        (Some(left), Some(right)) => Some(I::combined(left, right)),
        (left, right) => left.or(right),
    }
}

impl<I: Item> Node<I> {
    fn sum_up(&mut self) {
        let below = |link: &Link<I>| link.as_ref().map(|node| node.summary);
        let sum = combined::<I>(combined::<I>(below(&self.left), Some(self.item.summary())), below(&self.right));
        self.summary = sum.expect("the subtree contains the item");
    }
}

/// Inserts an item whose key is absent.
fn with<I: Item>(link: Link<I>, item: I) -> Arc<Node<I>> {
    match link {
        Some(mut top) if top.item.priority() >= item.priority() => {
            let node = Arc::make_mut(&mut top);
            let side = if item.key() < node.item.key() { &mut node.left } else { &mut node.right };
            *side = Some(with(side.take(), item));
            node.sum_up();
            top
        }
        link => {
            let (left, right) = split(link, item.key());
            let mut node = Node { left, right, summary: item.summary(), item };
            node.sum_up();
            Arc::new(node)
        }
    }
}

fn smallest<I: Item>(link: &Link<I>) -> Option<&I> {
    let mut node = link.as_ref()?;
    while let Some(left) = &node.left {
        node = left;
    }
    Some(&node.item)
}

/// Splits into the items before `key` and the items at or after it.
fn split<I: Item>(link: Link<I>, key: &I::Key) -> (Link<I>, Link<I>) {
    let Some(mut top) = link else { return (None, None) };
    let node = Arc::make_mut(&mut top);
    if node.item.key() < key {
        let (middle, right) = split(node.right.take(), key);
        node.right = middle;
        node.sum_up();
        (Some(top), right)
    } else {
        let (left, middle) = split(node.left.take(), key);
        node.left = middle;
        node.sum_up();
        (left, Some(top))
    }
}

/// Joins two trees. All keys in `left` must precede those in `right`.
fn join<I: Item>(left: Link<I>, right: Link<I>) -> Link<I> {
    match (left, right) {
        (None, link) | (link, None) => link,
        (Some(mut a), Some(b)) if a.item.priority() >= b.item.priority() => {
            let node = Arc::make_mut(&mut a);
            node.right = join(node.right.take(), Some(b));
            node.sum_up();
            Some(a)
        }
        (a, Some(mut b)) => {
            let node = Arc::make_mut(&mut b);
            node.left = join(a, node.left.take());
            node.sum_up();
            Some(b)
        }
    }
}

fn without<I: Item>(link: Link<I>, key: &I::Key) -> Link<I> {
    let mut top = link?;
    let order = key.cmp(top.item.key());
    if order.is_eq() {
        // Avoids cloning the removed item if its node is shared.
        return match Arc::try_unwrap(top) {
            Ok(node) => join(node.left, node.right),
            Err(shared) => join(shared.left.clone(), shared.right.clone()),
        };
    }
    let node = Arc::make_mut(&mut top);
    let side = if order.is_lt() { &mut node.left } else { &mut node.right };
    *side = without(side.take(), key);
    node.sum_up();
    Some(top)
}

fn collect_wanted<'a, I: Item>(
    link: &'a Link<I>,
    most: usize,
    wants: &impl Fn(&I::Summary) -> bool,
    found: &mut Vec<&'a I>,
) {
    let Some(node) = link else { return };
    if found.len() >= most || !wants(&node.summary) {
        return;
    }
    collect_wanted(&node.left, most, wants, found);
    if found.len() < most && wants(&node.item.summary()) {
        found.push(&node.item);
    }
    collect_wanted(&node.right, most, wants, found);
}
