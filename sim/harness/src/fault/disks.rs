//! Disk faults: faulty operations, full, slow or read-only disks, and data loss.
//!
//! ```text
//!   per operation      disk_error  short_read  misdirected_read  misdirected_write  lost_write  lying_sync  stale_block
//!   the whole disk     full_disk  throttled_disk  slow_disk  stalled_disk  read_only_disk
//!   stored data        bit_rot  wipe  restore_backup
//! ```
//!
//! The per-operation faults all use [`Fault::Disk`], and the simulated disk distinguishes them by [`DiskFault`].

use super::action::{Fault, ResolvedFault};
use super::declaration::{
    COUNT, Circumstances, DOWN, Damage, Declaration, Draw, Effects, Ends, FILE, Field, Form, HARMLESS, Label, Lasts,
    NODE, NTH, SHARE, in_turn, own,
};
use super::declared;
use super::given::Given;
use super::write::{file, hit, node, speed};
use crate::yaml::{Contradiction, field, map, time_text, units, word};
use stormglass_runtime::{DiskFault, FileKind, FileOperation};

const ROOM_BYTES_MAX: u64 = 1 << 40;
const ROTTEN_BYTES_MAX: u64 = 1_000_000;

const NO_OPERATION: Field = Field::elsewhere("operation", "this fault's name already determines the operation");

const DOWN_LASTS: Lasts = Lasts::OfItself("the duration is set by `down`");

/// Effects of a fault that corrupts files, whether or not a reader detects it.
const SPOILS_FILES: Effects = Effects { damage: of_file, ..HARMLESS };

/// Effects of a fault that replaces a disk.
const REPLACES: Effects = Effects {
    lasts: DOWN_LASTS,
    ends: Ends::Restarted,
    damage: |_, _| Some(Damage::Forgets),
    takes_power: |_| true,
    ..HARMLESS
};

/// Effects of a fault that leaves a node with an empty disk.
const LOSES_A_DISK: Effects = Effects { damage: |_, _| Some(Damage::Gone), ..REPLACES };

/// Listed in the order used by error messages and random generation.
pub(super) const DECLARED: &[Declaration] = &[
    Declaration {
        key: "disk_error",
        about: "Matching disk operations fail. After a failed sync, the pages are marked clean and never written.",
        form: Form::Fields(&[
            NODE,
            Field::required("operation", "the operation that fails, e.g. sync"),
            FILE,
            SHARE,
            NTH,
            COUNT,
        ]),
        example: "{ node: n1, operation: sync, file: wal, nth: 3 }",
        read: |given| {
            let operations = [
                (FileOperation::Read.name(), DiskFault::ReadError),
                (FileOperation::Append.name(), DiskFault::AppendError),
                (FileOperation::Sync.name(), DiskFault::SyncError),
            ];
            let fault = given.value("operation", DiskFault::SyncError, |text| word(text, &operations));
            calls(given, fault)
        },
        write: own!(Fault::Disk { node: whose, fault, file: kind, hit: share } => {
            let operation = Some(field("operation", fault.operation()));
            map([Some(node(whose)), operation, file(kind), hit(share)].into_iter().flatten())
        }),
        label: |injection| {
            let name = match injection {
                ResolvedFault::Disk { fault: DiskFault::ReadError, .. } => "failing reads",
                ResolvedFault::Disk { fault: DiskFault::AppendError, .. } => "failing appends",
                _ => "failing syncs",
            };
            label_calls(name, injection)
        },
        draw: in_turn(|dice| {
            let fault = dice.one_of(&[DiskFault::ReadError, DiskFault::AppendError, DiskFault::SyncError]);
            dice.disk(fault)
        }),
        effects: Effects {
            // A failed write is not acknowledged, unless acknowledgements do not wait for syncs.
            damage: |action, circumstances| {
                let Circumstances { is_volatile, loses_power, .. } = circumstances;
                let of_syncs = matches!(action, Fault::Disk { fault: DiskFault::SyncError, .. });
                (of_syncs && is_volatile && loses_power).then_some(Damage::Forgets)
            },
            ..HARMLESS
        },
    },
    Declaration {
        key: "short_read",
        about: "Matching reads return fewer bytes than are available.",
        form: Form::Fields(&[NODE, FILE, SHARE, NTH, COUNT, NO_OPERATION]),
        example: "{ node: n1, file: table, share: 20% }",
        read: |given| calls(given, DiskFault::ShortRead),
        write: write_calls,
        label: |injection| label_calls("short reads", injection),
        draw: in_turn(|dice| dice.disk(DiskFault::ShortRead)),
        effects: HARMLESS,
    },
    Declaration {
        key: "misdirected_read",
        about: "Matching reads return data from another offset of the file.",
        form: Form::Fields(&[NODE, FILE, SHARE, NTH, COUNT, NO_OPERATION]),
        example: "{ node: n1, file: table, share: 20% }",
        read: |given| calls(given, DiskFault::MisdirectedRead),
        write: write_calls,
        label: |injection| label_calls("misdirected reads", injection),
        draw: in_turn(|dice| dice.disk(DiskFault::MisdirectedRead)),
        effects: HARMLESS,
    },
    Declaration {
        key: "misdirected_write",
        about: "Matching appends overwrite another file of the same type, and leave zeros at the intended position.",
        form: Form::Fields(&[NODE, FILE, SHARE, NTH, COUNT, NO_OPERATION]),
        example: "{ node: n1, file: table, count: 1 }",
        read: |given| calls(given, DiskFault::MisdirectedWrite),
        write: write_calls,
        label: |injection| label_calls("misdirected writes", injection),
        draw: in_turn(|dice| dice.disk(DiskFault::MisdirectedWrite)),
        effects: SPOILS_FILES,
    },
    Declaration {
        key: "lost_write",
        about: "Matching appends are acknowledged but dropped, and leave zeros.",
        form: Form::Fields(&[NODE, FILE, SHARE, NTH, COUNT, NO_OPERATION]),
        example: "{ node: n1, file: table, count: 1 }",
        read: |given| calls(given, DiskFault::LostWrite),
        write: write_calls,
        label: |injection| label_calls("lost writes", injection),
        draw: in_turn(|dice| dice.disk(DiskFault::LostWrite)),
        effects: SPOILS_FILES,
    },
    Declaration {
        key: "lying_sync",
        about: "Matching syncs report success but persist nothing, which a power loss exposes.",
        form: Form::Fields(&[
            NODE,
            Field::optional("file", "all files", "the sync target: wal, table, manifest, current or folders"),
            SHARE,
            NTH,
            COUNT,
            NO_OPERATION,
        ]),
        example: "{ node: n1, file: wal }",
        read: |given| {
            let mut kinds: Vec<(&'static str, (DiskFault, Option<FileKind>))> =
                FileKind::ALL.iter().map(|kind| (kind.name(), (DiskFault::LyingSync, Some(*kind)))).collect();
            kinds.push(("folders", (DiskFault::LyingSyncDir, None)));
            let (fault, file) = given.value("file", (DiskFault::LyingSync, None), |text| word(text, &kinds));
            Some(Fault::Disk { node: given.node(), fault, file, hit: given.hit() })
        },
        write: own!(Fault::Disk { node: whose, fault, file: kind, hit: share } => {
            let folders = (*fault == DiskFault::LyingSyncDir).then(|| field("file", "folders"));
            map([Some(node(whose)), folders.or(file(kind)), hit(share)].into_iter().flatten())
        }),
        label: |injection| {
            let of_folders = matches!(injection, ResolvedFault::Disk { fault: DiskFault::LyingSyncDir, .. });
            label_calls(if of_folders { "lying directory syncs" } else { "lying syncs" }, injection)
        },
        draw: in_turn(|dice| {
            let fault = dice.one_of(&[DiskFault::LyingSync, DiskFault::LyingSync, DiskFault::LyingSyncDir]);
            dice.disk(fault)
        }),
        effects: Effects {
            damage: |_, circumstances| circumstances.loses_power.then_some(Damage::Forgets),
            ..HARMLESS
        },
    },
    Declaration {
        key: "stale_block",
        about: "Matching syncs report success but skip one 4 KiB block. A power loss reverts that block and keeps \
            later ones.",
        form: Form::Fields(&[NODE, FILE, SHARE, NTH, COUNT, NO_OPERATION]),
        example: "{ node: n1, file: wal, count: 1 }",
        read: |given| calls(given, DiskFault::StaleBlock),
        write: write_calls,
        label: |injection| label_calls("stale blocks", injection),
        draw: Draw::By { stream: "stale_block", kind: |dice| dice.disk(DiskFault::StaleBlock) },
        // The block is missing from the medium immediately, whether or not this run loses power.
        effects: SPOILS_FILES,
    },
    Declaration {
        key: "full_disk",
        about: "The disk has only `room_bytes` of free space.",
        form: Form::Fields(&[
            NODE,
            Field::or("room_bytes", "0", "the free space in bytes when the fault starts, e.g. 4096"),
        ]),
        example: "{ node: n1, room_bytes: 100 }",
        read: |given| {
            let room_bytes = given.number("room_bytes", 0..=ROOM_BYTES_MAX);
            Some(Fault::FullDisk { node: given.node(), room_bytes })
        },
        write: own!(Fault::FullDisk { node: whose, room_bytes } => {
            map([node(whose), field("room_bytes", room_bytes)])
        }),
        label: |injection| Label::of_node("full disk", injection),
        draw: in_turn(|dice| Fault::FullDisk { node: dice.node(), room_bytes: dice.one_of(&[0, 1_000, 20_000]) }),
        effects: Effects { owns: Some("free space"), ..HARMLESS },
    },
    Declaration {
        key: "throttled_disk",
        about: "Limits the throughput of reads and appends.",
        form: Form::Fields(&[NODE, Field::required("bytes_per_second", "the limit in bytes per second, e.g. 100000")]),
        example: "{ node: n1, bytes_per_second: 50000 }",
        read: |given| {
            let bytes_per_second = given.speed();
            Some(Fault::ThrottledDisk { node: given.node(), bytes_per_second })
        },
        write: own!(Fault::ThrottledDisk { node: whose, bytes_per_second } => {
            map([node(whose), speed(bytes_per_second)])
        }),
        label: |injection| Label::of_node("throttled disk", injection),
        draw: in_turn(|dice| Fault::ThrottledDisk {
            node: dice.node(),
            bytes_per_second: dice.one_of(&[10_000, 100_000, 1_000_000]),
        }),
        effects: Effects { owns: Some("speed"), ..HARMLESS },
    },
    Declaration {
        key: "slow_disk",
        about: "Every disk operation takes `by` times as long.",
        form: Form::Fields(&[NODE, Field::required("by", "the slowdown factor, e.g. 50")]),
        example: "{ node: n1, by: 50 }",
        read: |given| Some(Fault::SlowDisk { node: given.node(), factor: given.factor() }),
        write: own!(Fault::SlowDisk { node: whose, factor } => map([node(whose), field("by", factor)])),
        label: own!(ResolvedFault::SlowDisk { node, factor } => {
            Label::of(format!("disk {factor} x slower"), node.to_string())
                .or(format!("slow disk {node} ({factor} times)"))
        }),
        draw: in_turn(|dice| Fault::SlowDisk { node: dice.node(), factor: dice.one_of(&[2, 10, 30]) }),
        effects: HARMLESS,
    },
    super::stalled_disk::DECLARATION,
    super::read_only_disk::DECLARATION,
    Declaration {
        key: "bit_rot",
        about: "Flips bits in files on disk.",
        form: Form::Fields(&[
            NODE,
            FILE,
            Field::or("bytes", "1", "the number of bytes to corrupt, one bit each, e.g. 3"),
        ]),
        example: "{ node: n1, file: wal, bytes: 5 }",
        read: |given| {
            let bytes = given.number("bytes", 1..=ROTTEN_BYTES_MAX);
            let file = given.file();
            Some(Fault::BitRot { node: given.node(), file, bytes })
        },
        write: own!(Fault::BitRot { node: whose, file: kind, bytes } => {
            map([Some(node(whose)), file(kind), Some(field("bytes", bytes))].into_iter().flatten())
        }),
        label: own!(ResolvedFault::BitRot { node, bytes, .. } => Label::of(format!("{bytes} bit flips"), node.to_string())),
        draw: in_turn(|dice| Fault::BitRot { node: dice.node(), file: dice.file(), bytes: dice.one_of(&[1, 1, 10]) }),
        effects: Effects { lasts: Lasts::AtOnce("bit rot is permanent"), ..SPOILS_FILES },
    },
    Declaration {
        key: "wipe",
        about: "A node loses power and restarts with an empty disk.",
        form: Form::Fields(&[NODE, DOWN]),
        example: "{ node: n1, down: 100ms }",
        read: |given| Some(Fault::Wipe { node: given.node(), down: given.range("down") }),
        write: own!(Fault::Wipe { node: whose, down } => map([node(whose), field("down", down)])),
        label: label_replacement,
        draw: in_turn(|dice| Fault::Wipe { node: dice.node(), down: dice.down() }),
        effects: LOSES_A_DISK,
    },
    Declaration {
        key: "unmount",
        about: "A node loses power and restarts with an empty disk, as if its own were not mounted. It gets its own \
            back when the fault ends.",
        form: Form::Fields(&[NODE]),
        example: "{ node: n1 }",
        read: |given| Some(Fault::Unmount { node: given.node() }),
        write: own!(Fault::Unmount { node: whose } => map([node(whose)])),
        label: |injection| Label::of_node("disk not mounted", injection),
        draw: Draw::By { stream: "unmount", kind: |dice| Fault::Unmount { node: dice.node() } },
        effects: Effects { lasts: Lasts::AsSaid, ..LOSES_A_DISK },
    },
    Declaration {
        key: "restore_backup",
        about: "A node loses power and restarts from an earlier copy of its disk.",
        form: Form::Fields(&[NODE, Field::required("taken", "the time at which the copy is taken, e.g. 2s"), DOWN]),
        example: "{ node: n1, taken: 500ms, down: 100ms }",
        read: |given| {
            let taken_micros = given.value("taken", 0, units::time);
            if let Some(first_micros) = given.first_micros.filter(|first| taken_micros >= *first) {
                let (taken, at) = (time_text(taken_micros), time_text(first_micros));
                given.checker.refuse(given.path.key("taken"), Contradiction::BackupFromTheFuture { taken, at });
            }
            let node = given.node();
            Some(Fault::RestoreBackup { node, taken_micros, down: given.range("down") })
        },
        write: own!(Fault::RestoreBackup { node: whose, taken_micros, down } => {
            map([node(whose), field("taken", time_text(*taken_micros)), field("down", down)])
        }),
        label: label_replacement,
        draw: in_turn(|dice| Fault::RestoreBackup {
            node: dice.node(),
            taken_micros: dice.rng.within(1..400_000),
            down: dice.down(),
        }),
        effects: REPLACES,
    },
];

/// The declaration for a per-operation disk fault.
pub(super) fn of_calls(fault: DiskFault) -> &'static Declaration {
    match fault {
        DiskFault::ReadError | DiskFault::AppendError | DiskFault::SyncError => const { declared("disk_error") },
        DiskFault::ShortRead => const { declared("short_read") },
        DiskFault::MisdirectedRead => const { declared("misdirected_read") },
        DiskFault::MisdirectedWrite => const { declared("misdirected_write") },
        DiskFault::LostWrite => const { declared("lost_write") },
        DiskFault::LyingSync | DiskFault::LyingSyncDir => const { declared("lying_sync") },
        DiskFault::StaleBlock => const { declared("stale_block") },
    }
}

fn calls(given: &mut Given<'_>, fault: DiskFault) -> Option<Fault> {
    let (file, hit) = (given.file(), given.hit());
    Some(Fault::Disk { node: given.node(), fault, file, hit })
}

fn write_calls(action: &Fault) -> String {
    let Fault::Disk { node: whose, file: kind, hit: share, .. } = action else { return map([]) };
    map([Some(node(whose)), file(kind), hit(share)].into_iter().flatten())
}

fn label_calls(name: &str, injection: &ResolvedFault) -> Label {
    let of_file = match injection {
        ResolvedFault::Disk { file: Some(file), .. } => format!(" of a {file}"),
        _ => String::new(),
    };
    Label::of_node(format!("{name}{of_file}"), injection)
}

fn label_replacement(injection: &ResolvedFault) -> Label {
    let name = match injection {
        ResolvedFault::ReplaceDisk { taken_micros: Some(taken), .. } => {
            format!("backup of {} restored", time_text(*taken))
        }
        _ => "disk wiped".to_string(),
    };
    Label::of_node(name, injection)
}

/// SSTable corruption fails a checksum and causes errors. Nothing records where a log ends, so corruption in its tail is
/// treated as a torn write and truncated.
fn of_file(action: &Fault, _: Circumstances) -> Option<Damage> {
    match action {
        Fault::Disk { file: Some(FileKind::Table), .. } | Fault::BitRot { file: Some(FileKind::Table), .. } => {
            Some(Damage::Refuses)
        }
        _ => Some(Damage::Forgets),
    }
}
