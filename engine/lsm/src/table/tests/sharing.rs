//! Concurrent reads of one block.

use futures_util::FutureExt;

use super::*;
use crate::cost::ReadCost;
use crate::format::seal::Handle;
use crate::table::shared_reads::SharedReads;

fn slow_file() -> MemoryFile {
    let file = MemoryFile::of(b"abcdef");
    file.slow_down();
    file
}

async fn read(reads: &SharedReads, file: &MemoryFile, offset: u64, length_bytes: u32) -> Option<Bytes> {
    reads.read(Arc::new(file.clone()), Handle { offset, length_bytes }, &mut ReadCost::default()).await.ok()
}

#[test]
fn only_concurrent_reads_of_the_same_bytes_are_shared() {
    run(async {
        let reads = SharedReads::default();
        let file = slow_file();
        let read = |offset, length| read(&reads, &file, offset, length);
        let found: [_; 4] = tokio::join!(read(0, 2), read(0, 2), read(0, 3), read(2, 2)).into();
        assert_eq!(found, ["ab", "ab", "abc", "cd"].map(|text| Some(Bytes::from(text))));
        assert_eq!(file.reads(), 3);
        assert!(read(0, 2).await.is_some());
        assert_eq!(file.reads(), 4);
        file.fail();
        assert_eq!(tokio::join!(read(0, 2), read(0, 2)), (None, None));
    });
}

#[test]
fn a_reader_that_is_no_longer_polled_or_is_dropped_holds_up_nobody() {
    for is_dropped in [false, true] {
        run(async {
            let reads = SharedReads::default();
            let file = slow_file();
            let mut first = Box::pin(read(&reads, &file, 0, 2));
            let mut second = Box::pin(read(&reads, &file, 0, 2));
            assert_eq!((first.as_mut().now_or_never(), second.as_mut().now_or_never()), (None, None));
            let _kept = (!is_dropped).then_some(first);
            assert_eq!(second.await, Some(Bytes::from("ab")));
            assert_eq!(file.reads(), 1);
        });
    }
}
