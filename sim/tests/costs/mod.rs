//! What requests cost, counted by the simulator's meters and summed over the nodes.
//!
//! ```text
//!   cluster      a cluster without faults or variation, and the cost of some work on it
//!   operations   the client's requests
//!   items        DynamoDB's requests
//!   table        each request alone and among 64 clients, compared with `table.txt`
//!   growth       one thing is multiplied by ten, and no cost grows without a stated reason
//!   feeds        the round trips of a feed with many shards
//!   cells        paging through a long column with a version limit
//! ```

mod cells;
mod cluster;
mod feeds;
mod growth;
mod items;
mod operations;
mod table;
