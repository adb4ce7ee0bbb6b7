//! An open file or directory.
//!
//! As in tokio, a write returns at once and is done in the background. The next call, or `flush`, waits for it. If it fails, the next
//! write or `flush` reports that; `sync_all` does not. A crash before it is done loses it, even if the power stays on.

use std::fmt;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Mutex;
use std::task::{Context, Poll, ready};

use stormglass_harness::BlockingFile;
use stormglass_harness::runtime::SimulatedFile;
use stormglass_harness::world::{Access, Disk as _, DiskErrorKind};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use super::{Metadata, absolute, disk, io_error};
use crate::current::locked;

/// The most that one call transfers, as in tokio.
const CALL_BYTES_MAX: usize = 2 << 20;

/// Like `tokio::fs::OpenOptions`.
#[derive(Debug, Clone, Default)]
pub struct OpenOptions {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

macro_rules! options {
    ($($name:ident),*) => {$(
        /// As in `std::fs::OpenOptions`.
        pub fn $name(&mut self, $name: bool) -> &mut Self {
            self.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    /// No option is set.
    pub fn new() -> Self {
        Self::default()
    }

    options!(read, write, append, truncate, create, create_new);

    fn writes(&self) -> bool {
        self.write || self.append
    }

    /// Opens a file, or a directory for reading.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let (path, disk) = (absolute(path)?, disk()?);
        let changes = self.truncate || self.create || self.create_new;
        if (!self.writes() && (changes || !self.read)) || (self.append && self.truncate && !self.create_new) {
            return Err(io::Error::new(ErrorKind::InvalidInput, "these options do not go together"));
        }
        let mut opened = if self.create_new { disk.create(&path).await } else { disk.open(&path, Access::Read).await };
        for (kind, creates) in [(DiskErrorKind::NotFound, true), (DiskErrorKind::AlreadyExists, false)] {
            if self.create && !self.create_new && opened.as_ref().is_err_and(|error| error.kind == kind) {
                opened = if creates { disk.create(&path).await } else { disk.open(&path, Access::Read).await };
            }
        }
        let target = match opened {
            Ok(name) => Target::File { contents: name.positional(), _name: name },
            Err(error) if error.kind == DiskErrorKind::IsADirectory && !self.writes() => Target::Directory(path),
            Err(error) => return Err(io_error(error)),
        };
        let (busy, write_error, read) = Default::default();
        let file = File { target, options: self.clone(), position: 0, busy, write_error, read };
        if self.truncate && file.contents()?.cached_length() > 0 {
            file.set_len(0).await?;
        }
        Ok(file)
    }
}

#[derive(Debug)]
enum Target {
    /// The open name keeps the contents of a removed file.
    File {
        contents: BlockingFile,
        _name: SimulatedFile,
    },
    Directory(PathBuf),
}

/// Like `tokio::fs::File`.
pub struct File {
    target: Target,
    options: OpenOptions,
    position: u64,
    /// Ends with the call in the background.
    busy: Mutex<Option<Pin<Box<dyn Future<Output = ()> + Send>>>>,
    write_error: Option<io::Error>,
    /// What a read in the background returns. `position` is before it.
    read: Option<io::Result<Vec<u8>>>,
}

impl fmt::Debug for File {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("File").field("position", &self.position).finish_non_exhaustive()
    }
}

impl File {
    /// Opens a file or directory for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).open(path).await
    }

    /// Creates or truncates a file, for writing.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().write(true).create(true).truncate(true).open(path).await
    }

    /// Creates a file that must not exist.
    pub async fn create_new(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).write(true).create_new(true).open(path).await
    }

    /// The same as `OpenOptions::new`.
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Makes the contents of a file durable, or the names in a directory.
    pub async fn sync_all(&self) -> io::Result<()> {
        match &self.target {
            Target::Directory(path) => disk()?.sync_dir(path).await.map_err(io_error),
            Target::File { contents, .. } => perform(contents, BlockingFile::sync).await,
        }
    }

    /// The same as `sync_all`.
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Truncates the file, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        perform(self.contents_for(self.options.writes(), "writing")?, |contents| contents.set_len(length)).await
    }

    /// Its length and kind.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        let Ok(contents) = self.contents() else { return Ok(Metadata { length: None }) };
        Ok(Metadata { length: Some(perform(contents, BlockingFile::length).await?) })
    }

    fn contents(&self) -> io::Result<&BlockingFile> {
        match &self.target {
            Target::File { contents, .. } => Ok(contents),
            Target::Directory(_) => Err(ErrorKind::IsADirectory.into()),
        }
    }

    fn contents_for(&self, is_allowed: bool, purpose: &str) -> io::Result<&BlockingFile> {
        if is_allowed { self.contents() } else { Err(io::Error::other(format!("the file is not open for {purpose}"))) }
    }

    /// Makes a call in the background.
    fn begin<T>(&self, contents: &BlockingFile, call: impl FnOnce(&BlockingFile) -> T) -> T {
        let result = call(contents);
        *locked(&self.busy) = Some(Box::pin(contents.idle()));
        result
    }

    fn poll_idle(&self, context: &mut Context<'_>) -> Poll<()> {
        let mut busy = locked(&self.busy);
        if let Some(call) = busy.as_mut() {
            ready!(call.as_mut().poll(context));
        }
        *busy = None;
        Poll::Ready(())
    }
}

/// Makes a call after those in the background, and waits for it.
async fn perform<T>(contents: &BlockingFile, call: impl FnOnce(&BlockingFile) -> io::Result<T>) -> io::Result<T> {
    contents.idle().await;
    let result = call(contents);
    contents.idle().await;
    result
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll_idle(context));
        if self.read.is_none() {
            let (contents, position) = (self.contents_for(self.options.read, "reading")?, self.position);
            let left = contents.cached_length().saturating_sub(position);
            let mut bytes = vec![0; left.min(buffer.remaining().min(CALL_BYTES_MAX) as u64) as usize];
            let offset = if left == 0 { 0 } else { position };
            self.read =
                Some(self.begin(contents, |contents| contents.read_exact_at(&mut bytes, offset)).map(|()| bytes));
            ready!(self.poll_idle(context));
        }
        let bytes = self.read.take().expect("a read has ended")?;
        let length = bytes.len().min(buffer.remaining());
        buffer.put_slice(&bytes[..length]);
        self.position += length as u64;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(context))?;
        let (contents, bytes) =
            (self.contents_for(self.options.writes(), "writing")?, &bytes[..bytes.len().min(CALL_BYTES_MAX)]);
        let offset = if self.options.append { contents.cached_length() } else { self.position };
        self.write_error = self.begin(contents, |contents| contents.write_all_at(bytes, offset)).err();
        self.position = offset.saturating_add(bytes.len() as u64);
        self.read = None;
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_idle(context));
        Poll::Ready(self.write_error.take().map_or(Ok(()), Err))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(context)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, position: SeekFrom) -> io::Result<()> {
        let position = match position {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::Current(by) => self.position.checked_add_signed(by),
            SeekFrom::End(by) => self.contents()?.cached_length().checked_add_signed(by),
        };
        self.position = position.ok_or(ErrorKind::InvalidInput)?;
        self.read = None;
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<u64>> {
        self.poll_idle(context).map(|()| Ok(self.position))
    }
}
