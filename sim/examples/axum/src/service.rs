//! An ordinary axum service: a key-value store with a primary and backups, and one bug.
//!
//! The primary logs each write before it answers, and serves reads. Backups fetch its log on a timer.

use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::path::Path as FilePath;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Path, State};
use axum::http::{Method, Request, StatusCode};
use axum::routing::get;
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::Mutex;

use crate::{HttpConnector, fs, net};

pub type Failure = Box<dyn Error + Send + Sync>;
pub type Shared = Arc<Mutex<Store>>;

/// The log has one line for each write: `KEY VALUE`.
pub struct Store {
    file: fs::File,
    pub log: String,
    values: BTreeMap<u64, u64>,
}

fn parse(line: &str) -> Option<(u64, u64)> {
    let (key, value) = line.strip_suffix('\n')?.split_once(' ')?;
    key.parse().ok().zip(value.parse().ok())
}

impl Store {
    async fn open(directory: &FilePath) -> io::Result<Self> {
        let file = fs::OpenOptions::new().create(true).append(true).open(directory.join("log")).await?;
        fs::File::open(directory).await?.sync_all().await?;
        let stored = fs::read(directory.join("log")).await?;
        // A power loss may have torn the end.
        let log: String =
            String::from_utf8_lossy(&stored).split_inclusive('\n').take_while(|it| parse(it).is_some()).collect();
        file.set_len(log.len() as u64).await?;
        file.sync_all().await?;
        Ok(Self { file, values: log.split_inclusive('\n').filter_map(parse).collect(), log })
    }

    async fn append(&mut self, lines: &str) -> io::Result<()> {
        self.file.write_all(lines.as_bytes()).await?;
        self.file.flush().await?;
        self.values.extend(lines.split_inclusive('\n').filter_map(parse));
        self.log.push_str(lines);
        Ok(())
    }
}

async fn read(State(store): State<Shared>, Path(key): Path<u64>) -> String {
    store.lock().await.values.get(&key).map(u64::to_string).unwrap_or_default()
}

async fn write(State(store): State<Shared>, Path(key): Path<u64>, value: String) -> StatusCode {
    let Ok(value) = value.parse::<u64>() else { return StatusCode::BAD_REQUEST };
    // axum cancels a handler whose client has gone, so the write gets its own task.
    match tokio::spawn(async move { store.lock().await.append(&format!("{key} {value}\n")).await }).await {
        Ok(Ok(())) => StatusCode::OK,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

async fn log(State(store): State<Shared>, Path(offset): Path<usize>) -> String {
    store.lock().await.log.get(offset..).unwrap_or_default().to_string()
}

/// Sends a request, and returns the body of its response.
pub async fn call(method: Method, url: String, body: String) -> Result<String, Failure> {
    let client = Client::builder(TokioExecutor::new()).build(HttpConnector::new());
    let response = client.request(Request::builder().method(method).uri(url).body(body)?).await?;
    if response.status() != StatusCode::OK {
        return Err(response.status().to_string().into());
    }
    Ok(String::from_utf8(to_bytes(Body::new(response.into_body()), usize::MAX).await?.into())?)
}

async fn follow(store: Shared, primary: String) -> io::Result<()> {
    loop {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let fetch = call(Method::GET, format!("http://{primary}/log/{}", store.lock().await.log.len()), String::new());
        if let Ok(Ok(lines)) = tokio::time::timeout(Duration::from_secs(2), fetch).await {
            store.lock().await.append(&lines).await?;
        }
    }
}

/// Starts to serve at `address`, from the files in `directory`. A backup is given its primary's address.
pub async fn start(address: &str, directory: &str, primary: Option<String>) -> io::Result<Shared> {
    let store = Arc::new(Mutex::new(Store::open(directory.as_ref()).await?));
    let keys = if primary.is_none() { get(read).put(write) } else { get(read) };
    let routes = Router::new().route("/keys/{key}", keys).route("/log/{offset}", get(log)).with_state(store.clone());
    tokio::spawn(axum::serve(net::TcpListener::bind(address).await?, routes).into_future());
    if let Some(primary) = primary {
        tokio::spawn(follow(store.clone(), primary));
    }
    Ok(store)
}
