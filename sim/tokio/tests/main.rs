//! The runtime, sockets and files, each in a small simulation.
//! Files are also compared with tokio's own, on the real disk.

#![allow(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod fidelity;

use std::collections::BTreeSet;
use std::io::{ErrorKind, SeekFrom};
use std::time::{Duration, Instant};

use stormglass_harness::runtime::{NodeSettings, SimulatedNode, SimulatedTask, Simulator, Survival, run_sealed};
use stormglass_harness::world::TaskHandle as _;
use stormglass_harness::{
    Error, Executor, Host, Limits, Model, NodeId, Operation, Reply, Simulation, System, Workload,
};
use stormglass_tokio::net::{TcpListener, TcpStream, UdpSocket, lookup_host};
use stormglass_tokio::{EXECUTOR, fs};
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};
use tokio::time::sleep;

fn machine(simulator: &Simulator, number: u16) -> SimulatedNode {
    simulator.node(NodeId(number), NodeSettings::default())
}

fn start<T: Send + 'static>(
    simulator: &Simulator,
    machine: &SimulatedNode,
    work: impl Future<Output = T> + Send + 'static,
) -> SimulatedTask<T> {
    let simulator = simulator.clone();
    machine.start(async move |world| EXECUTOR.run(&simulator, &world, work).await.unwrap())
}

fn alone<T: Send + 'static>(seed: u64, work: impl Future<Output = T> + Send + 'static) -> T {
    run_sealed(seed, async |simulator: Simulator| {
        start(&simulator, &machine(&simulator, 1), work).join().await.unwrap()
    })
    .value
}

#[test]
fn a_day_passes_exactly_on_every_clock_and_without_polling() {
    let (began, day) = (Instant::now(), Duration::from_secs(86_400));
    let elapsed = alone(1, async move {
        let (standard, own) = (Instant::now(), tokio::time::Instant::now());
        tokio::spawn(sleep(day)).await.unwrap();
        [standard.elapsed(), own.elapsed()]
    });
    assert_eq!(elapsed, [day; 2]);
    assert!(began.elapsed() < Duration::from_secs(5));
}

#[test]
fn a_spinning_task_does_not_stop_time() {
    alone(1, async {
        let timer = tokio::spawn(sleep(Duration::from_secs(2)));
        let mut polls = 0;
        while !timer.is_finished() {
            tokio::task::yield_now().await;
            polls += 1;
        }
        assert!(polls < 150_000, "{polls}");
    });
}

#[test]
fn the_seed_decides_an_unbiased_select() {
    let choices = |seed| {
        alone(seed, async {
            let mut choices = Vec::new();
            for _ in 0..40 {
                choices.push(tokio::select! { () = async {} => 0, () = async {} => 1 });
            }
            choices
        })
    };
    assert!(choices(1) == choices(1) && choices(1) != choices(2));
}

#[test]
fn hosts_reach_each_other_by_name_and_learn_of_a_crash() {
    run_sealed(1, async |simulator: Simulator| {
        let server = machine(&simulator, 1);
        start(&simulator, &server, async {
            let (udp, listener) =
                (UdpSocket::bind("0.0.0.0:7").await.unwrap(), TcpListener::bind("n1:7").await.unwrap());
            assert_eq!(TcpListener::bind("n1:7").await.unwrap_err().kind(), ErrorKind::AddrInUse);
            let (length, from) = udp.recv_from(&mut [0; 9]).await.unwrap();
            udp.send_to(&[length as u8], from).await.unwrap();
            let (mut reader, mut writer) = listener.accept().await.unwrap().0.into_split();
            tokio::io::copy(&mut reader, &mut writer).await
        });
        let client = start(&simulator, &machine(&simulator, 2), async {
            assert_eq!(lookup_host("n1:7").await.unwrap().next().unwrap().to_string(), "10.0.0.1:7");
            assert!(TcpStream::connect("example.com:80").await.unwrap_err().to_string().contains("`example.com`"));
            assert_eq!(TcpStream::connect("n1:8").await.unwrap_err().kind(), ErrorKind::ConnectionRefused);
            let (udp, mut byte) = (UdpSocket::bind("0.0.0.0:0").await.unwrap(), [0]);
            udp.connect(("n1", 7)).await.unwrap();
            udp.send(b"four").await.unwrap();
            assert_eq!((udp.recv(&mut byte).await.unwrap(), byte), (1, [4]));
            let (mut stream, sent) = (
                TcpStream::connect("n1:7").await.unwrap(),
                (0..100_000).map(|it| (it % 251) as u8).collect::<Vec<_>>(),
            );
            stream.write_all(&sent).await.unwrap();
            let mut echoed = vec![0; sent.len()];
            assert_eq!((stream.peek(&mut byte).await.unwrap(), byte), (1, [0]));
            stream.read_exact(&mut echoed).await.unwrap();
            assert!(echoed == sent);
            stream.read_u8().await.unwrap_err().kind()
        });
        simulator.sleep_micros(5_000_000).await;
        server.kill();
        assert_eq!(client.join().await.unwrap(), ErrorKind::ConnectionReset);
    });
}

/// The results of the same calls on either file system.
macro_rules! file_calls {
    ($($fs:ident)::+, $root:expr) => {{
        use $($fs)::+ as files;
        let root: std::path::PathBuf = $root;
        let (one, two) = (root.join("a/b/one"), root.join("a/b/../two"));
        let mut seen = vec![format!("{:?}", files::read(&one).await.map_err(|error| error.kind()))];
        seen.push(format!("{:?}", files::File::open("").await.map(drop).map_err(|error| error.kind())));
        files::create_dir_all("").await.unwrap();
        files::create_dir_all(root.join("a/b")).await.unwrap();
        files::write(&one, "0123456789").await.unwrap();
        let mut file = files::OpenOptions::new().read(true).write(true).open(&one).await.unwrap();
        file.seek(SeekFrom::End(-4)).await.unwrap();
        file.write_all(b"abcdef").await.unwrap();
        file.flush().await.unwrap();
        files::rename(&one, &two).await.unwrap();
        file.set_len(14).await.unwrap();
        let mut appender = files::OpenOptions::new().append(true).open(&two).await.unwrap();
        appender.write_all(b"!").await.unwrap();
        appender.flush().await.unwrap();
        seen.push(format!("{:?}", files::read_to_string(&two).await.unwrap()));
        seen.push(format!("{:?}", files::File::create_new(&two).await.map(drop).map_err(|error| error.kind())));
        let (mut entries, mut names) = (files::read_dir(root.join("a")).await.unwrap(), BTreeSet::new());
        while let Some(entry) = entries.next_entry().await.unwrap() {
            names.insert((entry.file_name(), entry.file_type().await.unwrap().is_dir()));
        }
        files::remove_file(&two).await.unwrap();
        file.rewind().await.unwrap();
        let exists = files::try_exists(&two).await.unwrap();
        seen.push(format!("{names:?} {exists} {} {}", file.read_u8().await.unwrap(), file.metadata().await.unwrap().len()));
        seen
    }};
}

#[test]
fn files_behave_like_those_of_tokio() {
    let directory = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let real = runtime.block_on(async { file_calls!(tokio::fs, directory.path().into()) });
    assert_eq!(alone(1, async { file_calls!(stormglass_tokio::fs, "/".into()) }), real);
}

#[test]
fn a_power_loss_spares_only_a_synced_file_in_a_synced_directory() {
    let left = |syncs_file: bool, syncs_directory: bool| {
        let run = run_sealed(1, async move |simulator: Simulator| {
            let machine = machine(&simulator, 1);
            let write = async move {
                fs::write("file", "text").await.unwrap();
                for (path, _) in [("file", syncs_file), (".", syncs_directory)].into_iter().filter(|(_, syncs)| *syncs)
                {
                    fs::File::open(path).await.unwrap().sync_all().await.unwrap();
                }
            };
            start(&simulator, &machine, write).join().await.unwrap();
            machine.power_loss(Survival::Nothing);
            start(&simulator, &machine, fs::read_to_string("file")).join().await.unwrap().ok()
        });
        run.value
    };
    assert_eq!(
        [left(true, true), left(false, true), left(true, false)],
        [Some("text".into()), Some(String::new()), None]
    );
}

/// Holds connections in many tasks. It starts with the `CALL`, which in most cases is not simulated.
#[derive(Default)]
struct Server<const CALL: u8>;

impl<const CALL: u8> System for Server<CALL> {
    type Node = ();
    const NODES: std::ops::RangeInclusive<u16> = 1..=1;
    const FAULTS: &[&str] = &["crash"];
    const EXECUTOR: Executor = EXECUTOR;
    const ISOLATED: bool = !matches!(CALL, 0 | 6);

    async fn start(&self, _: Host) -> Result<(), Error> {
        match CALL {
            1 => drop(tokio::fs::read("file").await),
            2 => drop(tokio::net::UdpSocket::bind("127.0.0.1:0").await),
            3 => tokio::task::block_in_place(|| ()),
            4 => drop(std::thread::spawn(|| ())),
            5 => {
                fs::write("new", "text").await?;
                fs::File::open("new").await?.sync_all().await?;
                fs::File::open(".").await?.sync_all().await?;
                fs::rename("new", "file").await?;
            }
            6 | 7 => std::process::exit(0),
            _ => {}
        }
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                tokio::spawn(async move {
                    sleep(Duration::from_millis(300)).await;
                    stream.write_u8(1).await
                });
            }
        });
        Ok(())
    }
}

impl<const CALL: u8> Workload<Self> for Server<CALL> {
    const MODEL: Model = Model::Register;
    const LINEARIZABLE: bool = false;
    const REMOTE: bool = true;

    async fn request(&self, _: NodeId, operation: Operation) -> Result<Reply, Error> {
        TcpStream::connect("n1:80").await?.read_u8().await?;
        Ok(if operation.request == stormglass_harness::Request::Read { Reply::Value(None) } else { Reply::Done })
    }
}

#[test]
fn crashes_replay_although_task_ids_differ_between_runs() {
    let mut limits = Limits::seeds(1..=40);
    limits.repeats_all = true;
    let results = Simulation::<Server<0>>::fuzz(&limits);
    assert!(results.causes.is_empty() && results.hits["crash"] > 0, "{results:?}");
}

#[test]
fn what_is_not_simulated_is_named() {
    fn sentence<const CALL: u8>() -> String {
        Simulation::<Server<CALL>>::run(&Simulation::<Server<CALL>>::generate(1)).facts().anomalies[0].sentence.clone()
    }
    assert!(sentence::<1>().contains("`tokio::fs`"), "{}", sentence::<1>());
    assert!(sentence::<2>().contains("`tokio::net`"), "{}", sentence::<2>());
    assert!(sentence::<3>().starts_with("`block_in_place` is not"), "{}", sentence::<3>());
    assert!(sentence::<7>().contains("`std::process::exit`"), "{}", sentence::<7>());
    assert!(sentence::<4>().starts_with("threads are not"), "{}", sentence::<4>());
}

#[test]
fn notes_name_an_undone_rename_and_a_fault_that_never_started() {
    let notes = |seed: u64| {
        let faults = "[{ at: 1s, crash: { node: n1, power: lost, down: 1s } }, { when: { probe: typo }, crash: { node: n1, down: 1s } }]";
        let text = format!("seed: {seed}\nworkload: {{ duration: 3s }}\nfaults: {faults}");
        Simulation::<Server<5>>::run(&Simulation::<Server<5>>::parse(&text).unwrap()).notes()
    };
    let notes: BTreeSet<String> = (1..=10).flat_map(notes).collect();
    let expected = ["1.000 s: the power loss of n1 undid the rename of `new` to `file`", "faults[1] never started"];
    assert_eq!(Vec::from_iter(notes), expected);
}

#[test]
fn an_exit_is_no_success_without_isolation() {
    if std::env::var_os("EXITS").is_some() {
        Simulation::<Server<6>>::run(&Simulation::<Server<6>>::generate(1));
    }
    let mut again = std::process::Command::new(std::env::current_exe().unwrap());
    let output = again.arg("an_exit_is_no_success").env("EXITS", "1").output().unwrap();
    assert!(!output.status.success() && String::from_utf8_lossy(&output.stderr).contains("`std::process::exit`"));
}
