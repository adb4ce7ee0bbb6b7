//! Standard output, as the table needs it.
//! Results go here, and progress goes to standard error.

pub(crate) fn print(line: &str) {
    println!("{line}");
}

/// Wraps text at 80 columns.
pub(crate) fn wrapped(text: &str) -> Vec<String> {
    stormglass_text::help::wrapped_at(text, 80)
}
