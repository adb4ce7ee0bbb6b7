//! The functions of libc that the simulator answers: clocks, entropy, and facts about the machine.
//!
//! A task gets the answers of its own machine. Outside any process, the clocks show true time.

use std::time::Duration;

use libc::{c_char, c_int, c_long, c_void, clockid_t, pid_t, timespec, timeval};

use super::ENTROPY;
use crate::current;
use crate::escapes::{self, Escape};

/// Above every real process id, so that a signal for a simulated one reaches no process.
const FIRST_PID: pid_t = 5_000_000;

fn wall_time() -> Duration {
    escapes::report(Escape::WallClock);
    Duration::from_micros(current::clocks().1.micros)
}

fn time_of(clock: clockid_t) -> Duration {
    match clock {
        libc::CLOCK_REALTIME => wall_time(),
        #[cfg(target_os = "linux")]
        libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => wall_time(),
        _ => Duration::from_nanos(current::clocks().0.as_nanos()),
    }
}

/// `buffer` must have room for `length` bytes.
unsafe fn fill(buffer: *mut c_void, length: usize) -> Option<usize> {
    ENTROPY.with_borrow_mut(|rng| {
        let rng = rng.as_mut()?;
        for offset in (0..length).step_by(8) {
            let bytes = rng.next_u64().to_le_bytes();
            // SAFETY: the copy ends within `length`.
            unsafe { buffer.cast::<u8>().add(offset).copy_from(bytes.as_ptr(), bytes.len().min(length - offset)) };
        }
        Some(length)
    })
}

fn skip_sleep() -> Option<c_int> {
    escapes::report(Escape::Uncovered("`std::thread::sleep`, which took no time"));
    Some(0)
}

replace! {
    fn clock_gettime(clock: clockid_t, result: *mut timespec) -> c_int {
        let time = time_of(clock);
        result.write(timespec { tv_sec: time.as_secs() as _, tv_nsec: time.subsec_nanos() as _ });
        Some(0)
    }
    fn gettimeofday(result: *mut timeval, zone: *mut c_void) -> c_int {
        let time = wall_time();
        *result.as_mut()? = timeval { tv_sec: time.as_secs() as _, tv_usec: time.subsec_micros() as _ };
        Some(0)
    }
    fn nanosleep(time: *const timespec, left: *mut timespec) -> c_int { skip_sleep() }
    fn getentropy(buffer: *mut c_void, length: usize) -> c_int { fill(buffer, length).map(|_| 0) }
    fn getpid() -> pid_t { current::running().map(|process| FIRST_PID + process.0 as pid_t) }
    fn sysconf(name: c_int) -> c_long { matches!(name, libc::_SC_NPROCESSORS_ONLN).then_some(1) }
    fn gethostname(buffer: *mut c_char, length: usize) -> c_int {
        let name = format!("{}\0", crate::NodeWorld::current()?.identity().peer);
        buffer.copy_from(name.as_ptr().cast(), name.len().min(length));
        Some(0)
    }
}

#[cfg(target_os = "linux")]
replace! {
    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: *const timespec, left: *mut timespec) -> c_int { skip_sleep() }
    fn getrandom(buffer: *mut c_void, length: usize, flags: libc::c_uint) -> isize {
        fill(buffer, length).map(|filled| filled as isize)
    }
    // Version 0.2 of `getrandom`, which rand 0.8 and ring use, comes this way.
    fn syscall(number: c_long; first: usize, second: usize, third: usize, fourth: usize, fifth: usize, sixth: usize) -> c_long {
        if number == libc::SYS_getrandom { fill(first as *mut c_void, second).map(|filled| filled as c_long) } else { None }
    }
    fn sched_getaffinity(process: pid_t, length: usize, set: *mut u8) -> c_int {
        (0..length).for_each(|offset| set.add(offset).write(u8::from(offset == 0)));
        Some(0)
    }
}

#[cfg(target_os = "macos")]
replace! {
    fn CCRandomGenerateBytes(buffer: *mut c_void, length: usize) -> c_int { fill(buffer, length).map(|_| 0) }
}
