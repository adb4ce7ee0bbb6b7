//! Turns bytes into UTF-8 without a byte order mark.
//! Nothing is replaced with U+FFFD: a malformed sequence comes out as invalid UTF-8, so that its line can be named.

use std::io::{self, BufRead, BufReader, Chain, Cursor, Read};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

/// Never occurs in UTF-8.
const MALFORMED: u8 = 0xff;

/// Enough for a byte order mark, and for the first characters after it.
const START_BYTES: u64 = 8;

/// A stream of UTF-8.
pub struct Decoded<R> {
    input: BufReader<Chain<Cursor<Vec<u8>>, R>>,
    encoding: &'static Encoding,
    mark_bytes: usize,
    /// `None` for UTF-8, which passes unchanged, and after the end of the input.
    decoder: Option<Decoder>,
    output: Cursor<Vec<u8>>,
}

impl<R: Read> Decoded<R> {
    /// Reads UTF-8, unless a byte order mark says otherwise.
    ///
    /// # Errors
    ///
    /// The input cannot be read, or does not begin as text does.
    pub fn open(input: R) -> io::Result<Self> {
        Self::open_as(input, UTF_8)
    }

    /// Like [`Decoded::open`], with the encoding of an input that has no byte order mark.
    ///
    /// # Errors
    ///
    /// As for [`Decoded::open`].
    pub fn open_as(mut input: R, unmarked: &'static Encoding) -> io::Result<Self> {
        let mut start = Vec::new();
        input.by_ref().take(START_BYTES).read_to_end(&mut start)?;
        let (encoding, mark_bytes) = Encoding::for_bom(&start).unwrap_or((unmarked, 0));
        let start = start.split_off(mark_bytes);
        if encoding.decode_without_bom_handling(&start).0.chars().take(4).any(|letter| letter == '\0') {
            let reason = "it begins with NUL bytes, so it is binary, UTF-32, or UTF-16 without a byte order mark; save it as UTF-8";
            return Err(io::Error::new(io::ErrorKind::InvalidData, reason));
        }
        let decoder = (encoding != UTF_8).then(|| encoding.new_decoder_without_bom_handling());
        Ok(Self {
            input: BufReader::new(Cursor::new(start).chain(input)),
            encoding,
            mark_bytes,
            decoder,
            output: Cursor::default(),
        })
    }

    /// The encoding of the input.
    pub fn encoding(&self) -> &'static Encoding {
        self.encoding
    }

    /// Where the text begins in the input, if the input is UTF-8 and can be read without this stream.
    pub fn offset_of_utf8(&self) -> Option<u64> {
        (self.encoding == UTF_8).then_some(self.mark_bytes as u64)
    }
}

impl<R: Read> Read for Decoded<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if self.encoding == UTF_8 {
            return self.input.read(into);
        }
        loop {
            let bytes = self.output.read(into)?;
            let Some(decoder) = self.decoder.as_mut().filter(|_| bytes == 0 && !into.is_empty()) else {
                return Ok(bytes);
            };
            let input = self.input.fill_buf()?;
            let mut output = vec![0; 4_096];
            let is_last = input.is_empty();
            let (result, read, written) = decoder.decode_to_utf8_without_replacement(input, &mut output, is_last);
            output.truncate(written);
            match result {
                DecoderResult::Malformed(..) => output.push(MALFORMED),
                DecoderResult::InputEmpty if is_last => self.decoder = None,
                DecoderResult::InputEmpty | DecoderResult::OutputFull => {}
            }
            self.input.consume(read);
            self.output = Cursor::new(output);
        }
    }
}

/// Decodes a whole file.
///
/// # Errors
///
/// The file is not text. The message names the cause and the fix.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    let mut text = Vec::with_capacity(bytes.len());
    let read = Decoded::open(&bytes[..]).and_then(|mut decoded| decoded.read_to_end(&mut text));
    read.map_err(|error| error.to_string())?;
    String::from_utf8(text).map_err(|error| {
        let good = error.utf8_error().valid_up_to();
        let line = error.as_bytes()[..good].iter().filter(|&&byte| byte == b'\n').count() + 1;
        format!("line {line} is not UTF-8 and may be in another encoding, such as Latin-1; save the file as UTF-8")
    })
}

/// Strips a leading byte order mark.
pub fn without_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_byte_order_mark_names_the_encoding() {
        let text = "node: n1\r\nname: M\u{fc}ller 😀\r\n".repeat(500);
        let marked = format!("\u{feff}{text}");
        let little = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [text.clone().into_bytes(), marked.clone().into_bytes(), little, big] {
            assert_eq!(decode(bytes).as_ref(), Ok(&text));
        }
        assert_eq!(decode(Vec::new()).as_deref(), Ok(""));
    }

    #[test]
    fn other_bytes_get_their_cause() {
        let unmarked = "node: n1".encode_utf16().flat_map(u16::to_le_bytes).collect();
        let utf_32 = "\u{feff}node".chars().flat_map(|letter| u32::from(letter).to_le_bytes()).collect();
        for bytes in [unmarked, utf_32] {
            assert!(decode(bytes).is_err_and(|why| why.contains("UTF-32, or UTF-16 without a byte order mark")));
        }
        let latin = decode(b"a: 1\nname: M\xfcller\n".to_vec()).expect_err("Latin-1");
        assert!(latin.contains("line 2") && latin.contains("save the file as UTF-8"), "{latin}");
    }
}
