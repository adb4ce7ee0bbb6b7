//! redb's storage on a simulated file.
//!
//! The disk keeps redb's stated assumptions: syncs work, and a write never changes bytes outside its range.

use redb::StorageBackend;
use stormglass_harness::BlockingFile;

#[cfg(five)]
type Result<T> = std::result::Result<T, redb::BackendError>;
#[cfg(not(five))]
type Result<T> = std::io::Result<T>;

#[derive(Debug)]
pub struct Backend(pub BlockingFile);

#[allow(clippy::needless_question_mark, reason = "from 5.0 on, it converts the error")]
impl StorageBackend for Backend {
    fn len(&self) -> Result<u64> {
        Ok(self.0.length()?)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<()> {
        Ok(self.0.read_exact_at(out, offset)?)
    }

    fn set_len(&self, length: u64) -> Result<()> {
        Ok(self.0.set_len(length)?)
    }

    fn sync_data(&self) -> Result<()> {
        Ok(self.0.sync()?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<()> {
        Ok(self.0.write_all_at(data, offset)?)
    }
}
