//! Decompresses a layer. Like containerd, detects the format from magic bytes, because media types can be wrong.

use std::io::{self, BufRead, BufReader, Chain, Cursor, Read};

use flate2::read::MultiGzDecoder;
use ruzstd::decoding::FrameDecoder;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};

/// The largest supported zstd window. The encoders used for images need at most 32 MiB.
const LARGEST_WINDOW: u64 = 32 << 20;

type Input<R> = Chain<Cursor<Vec<u8>>, R>;

/// The decompressed bytes of a layer.
pub(super) enum Unpacked<R: Read> {
    Plain(Input<R>),
    Gzip(Box<MultiGzDecoder<Input<R>>>),
    Zstd(Box<Frames<Input<R>>>),
    /// The name of an unsupported format, and the remaining input.
    Unknown(&'static str, Input<R>),
}

impl<R: Read> Unpacked<R> {
    pub(super) fn new(mut input: R) -> io::Result<Self> {
        let mut first = Vec::with_capacity(6);
        input.by_ref().take(6).read_to_end(&mut first)?;
        let starts = |magic: &[u8]| first.starts_with(magic);
        let (gzip, bzip2) = (starts(&[0x1f, 0x8b]), starts(b"BZh"));
        let (xz, lz4) = (starts(b"\xfd7zXZ\0"), starts(&[4, 0x22, 0x4d, 0x18]));
        // RFC 8878, 3.1: a regular or a skippable frame.
        let zstd = starts(&[0x28, 0xb5, 0x2f, 0xfd])
            || (first.first().is_some_and(|it| it & 0xf0 == 0x50)
                && first.get(1..4) == Some(&[0x2a, 0x4d, 0x18]));
        let input = Cursor::new(first).chain(input);
        Ok(match (gzip, zstd, bzip2, xz, lz4) {
            (true, ..) => Self::Gzip(Box::new(MultiGzDecoder::new(input))),
            (_, true, ..) => Self::Zstd(Box::new(Frames::new(input))),
            (_, _, true, ..) => Self::Unknown("bzip2", input),
            (.., true, _) => Self::Unknown("xz", input),
            (.., true) => Self::Unknown("lz4", input),
            _ => Self::Plain(input),
        })
    }
}

impl<R: Read> Read for Unpacked<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Plain(input) | Self::Unknown(_, input) => input.read(buffer),
            Self::Gzip(input) => input.read(buffer),
            Self::Zstd(input) => input.read(buffer),
        }
    }
}

/// A reader for all frames of a zstd stream. The decoder handles one at a time, and zstd:chunked layers have many.
pub(super) struct Frames<R> {
    input: BufReader<R>,
    decoder: FrameDecoder,
}

impl<R: Read> Frames<R> {
    fn new(input: R) -> Self {
        let mut decoder = FrameDecoder::new();
        decoder.set_max_window_size(LARGEST_WINDOW);
        Self { input: BufReader::new(input), decoder }
    }

    /// Starts the next frame, and returns whether there is one.
    fn next(&mut self) -> io::Result<bool> {
        loop {
            if self.input.fill_buf()?.is_empty() {
                return Ok(false);
            }
            match self.decoder.reset(&mut self.input) {
                Ok(()) => return Ok(true),
                Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                    length,
                    ..
                })) => {
                    io::copy(&mut self.input.by_ref().take(length.into()), &mut io::sink())?;
                }
                Err(error) => return Err(io::Error::new(io::ErrorKind::InvalidData, error)),
            }
        }
    }
}

impl<R: Read> Read for Frames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        use ruzstd::decoding::BlockDecodingStrategy::UptoBlocks;
        while self.decoder.can_collect() == 0 {
            if !self.decoder.is_finished() {
                self.decoder
                    .decode_blocks(&mut self.input, UptoBlocks(1))
                    .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
                continue;
            }
            let stated = self.decoder.get_checksum_from_data();
            if stated.is_some() && stated != self.decoder.get_calculated_checksum() {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "zstd checksum mismatch"));
            }
            if !self.next()? {
                return Ok(0);
            }
        }
        self.decoder.read(buffer)
    }
}
