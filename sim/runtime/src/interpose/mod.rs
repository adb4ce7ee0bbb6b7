//! Replaces functions of libc on the thread of a run, for code that was not written for the simulator.
//!
//! ```text
//!   simulated   clocks, entropy, the process id, the host's name, the number of processors
//!   refused     changes of real files; sockets, name lookups, threads and programs
//! ```
//!
//! The linker prefers a program's own definitions to those of a shared libc. On any other thread, each calls the original. System calls
//! in inline assembly are not seen.
#![allow(unsafe_code, reason = "these are C functions, and each has the contract of the one that it replaces")]

use std::cell::{Cell, RefCell};

use stormglass_world::Rng;

/// libc's own function. The address is cached without a lock, which a forked process could find taken.
macro_rules! original {
    ($name:ident: $signature:ty) => {{
        use std::sync::atomic::{AtomicPtr, Ordering};
        static ADDRESS: AtomicPtr<libc::c_void> = AtomicPtr::new(std::ptr::null_mut());
        let mut address = ADDRESS.load(Ordering::Relaxed);
        if address.is_null() {
            address = libc::dlsym(libc::RTLD_NEXT, concat!(stringify!($name), "\0").as_ptr().cast());
            assert!(!address.is_null(), concat!("no shared libc has `", stringify!($name), "`"));
            ADDRESS.store(address, Ordering::Relaxed);
        }
        std::mem::transmute::<*mut libc::c_void, $signature>(address)
    }};
}

/// Defines C functions. In a run, a body's `Some` is the result; otherwise the original is called.
///
/// Arguments after a semicolon are variadic in C. As in libc's own `syscall`, all are read, also those that the caller has left out.
macro_rules! replace {
    () => {};
    (fn $name:ident($($argument:ident: $kind:ty),*) -> $result:ty $body:block $($rest:tt)*) => {
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $kind),*) -> $result {
            // SAFETY: the caller keeps the contract of libc's function, which has this signature.
            unsafe {
                super::in_a_run(|| $body)
                    .unwrap_or_else(|| original!($name: unsafe extern "C" fn($($kind),*) -> $result)($($argument),*))
            }
        }
        replace!($($rest)*);
    };
    (fn $name:ident($($argument:ident: $kind:ty),*; $($more:ident: $other:ty),*) -> $result:ty $body:block $($rest:tt)*) => {
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $kind,)* mut variadic: ...) -> $result {
            // SAFETY: likewise. On Linux an absent integer comes from a saved register or the caller's stack, and is only passed on.
            unsafe {
                $(let $more: $other = variadic.next_arg();)*
                super::in_a_run(|| $body).unwrap_or_else(|| {
                    original!($name: unsafe extern "C" fn($($kind,)* ...) -> $result)($($argument,)* $($more),*)
                })
            }
        }
        replace!($($rest)*);
    };
}

#[cfg(target_os = "linux")]
mod refused;
mod simulated;

thread_local! {
    /// It has no destructor, so it can be read while a thread starts or ends.
    static IS_ACTIVE: Cell<bool> = const { Cell::new(false) };
    static ENTROPY: RefCell<Option<Rng>> = const { RefCell::new(None) };
}

/// Runs a replacement, whose own calls of libc reach the originals.
fn in_a_run<T>(replacement: impl FnOnce() -> Option<T>) -> Option<T> {
    if !IS_ACTIVE.replace(false) {
        return None;
    }
    let result = replacement();
    IS_ACTIVE.set(true);
    result
}

/// Runs `body` with the replacements.
pub(super) fn above(seed: u64, body: &mut dyn FnMut()) {
    struct Active;
    impl Drop for Active {
        fn drop(&mut self) {
            IS_ACTIVE.set(false);
        }
    }
    ENTROPY.set(Some(Rng::from_seed(seed).fork("entropy")));
    IS_ACTIVE.set(true);
    let _active = Active;
    body();
}
