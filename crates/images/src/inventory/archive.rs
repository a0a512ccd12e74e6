//! Iterates over the files in a layer's tar archive. The `tar` crate parses the headers, but its iterator is not used,
//! because it buffers names and extensions of unlimited length.

use std::io::{self, Read};

use tar::{EntryType, Header, PaxExtensions};

use super::refused::{LayerError, Limits};

const BLOCK: usize = 512;
/// The position of a header's checksum, whose bytes count as spaces in the sum.
const CHECKSUM: std::ops::Range<usize> = 148..156;
/// The size limit for a file's name or extended headers.
const LONGEST_EXTENSION: u64 = 1 << 20;

/// An archive entry.
pub(super) struct Entry {
    /// The raw name.
    pub(super) name: Vec<u8>,
    pub(super) kind: Kind,
}

pub(super) enum Kind {
    File {
        size: u64,
        /// Whether only the non-zero parts are stored.
        sparse: bool,
    },
    Folder,
    /// A hard link to an earlier file.
    Link(Vec<u8>),
    /// Symbolic links, devices and pipes.
    Other,
}

/// A tar archive. Reading it yields the content of the current entry.
pub(super) struct Archive<R> {
    input: R,
    limits: Limits,
    /// The number of bytes read.
    at: u64,
    entries: u64,
    /// The remaining bytes of the current file; `padding` follows, up to the next block.
    left: u64,
    padding: u64,
}

/// The extended headers for the next file.
#[derive(Default)]
struct Extensions {
    name: Option<Vec<u8>>,
    link: Option<Vec<u8>>,
    size: Option<u64>,
    sparse: bool,
}

impl<R: Read> Archive<R> {
    pub(super) fn new(input: R, limits: Limits) -> Self {
        Self { input, limits, at: 0, entries: 0, left: 0, padding: 0 }
    }

    /// Returns the next entry, or `None` at the end.
    pub(super) fn next(&mut self) -> Result<Option<Entry>, LayerError> {
        let mut extensions = Extensions::default();
        loop {
            io::copy(self, &mut io::sink())?;
            self.skip_padding()?;
            let Some(header) = self.header()? else { return Ok(None) };
            self.entries += 1;
            if self.entries > self.limits.entries {
                return Err(LayerError::TooManyFiles(self.limits.entries));
            }
            let size = header.entry_size().map_err(|_| self.damaged("invalid file size"))?;
            match header.entry_type() {
                EntryType::GNULongName => extensions.name = Some(self.text(size)?),
                EntryType::GNULongLink => extensions.link = Some(self.text(size)?),
                EntryType::XHeader => {
                    let text = self.extension(size)?;
                    extensions.read(&text);
                }
                EntryType::XGlobalHeader => self.begin(size),
                kind => return Ok(Some(self.entry(&header, kind, size, extensions)?)),
            }
        }
    }

    fn entry(
        &mut self,
        header: &Header,
        kind: EntryType,
        size: u64,
        extensions: Extensions,
    ) -> Result<Entry, LayerError> {
        let Extensions { name, link, size: larger, sparse } = extensions;
        let name = name.unwrap_or_else(|| header.path_bytes().into_owned());
        let size = larger.unwrap_or(size);
        let kind = match kind {
            // An entry without content may still declare a size (Go's archive/tar, `isHeaderOnly`).
            EntryType::Directory => Kind::Folder,
            EntryType::Link => Kind::Link(link.unwrap_or_else(|| {
                header.link_name_bytes().map(|it| it.into_owned()).unwrap_or_default()
            })),
            EntryType::Symlink | EntryType::Char | EntryType::Block | EntryType::Fifo => {
                Kind::Other
            }
            kind => {
                let old_sparse = kind == EntryType::GNUSparse;
                let mut more = old_sparse && header.as_gnu().is_some_and(|it| it.is_extended());
                while more {
                    // Skip the extended sparse map: 21 entries in a block, then a continuation flag.
                    let block = self.block()?.ok_or_else(|| self.damaged("truncated file"))?;
                    more = block.get(504).is_some_and(|it| *it != 0);
                }
                self.begin(size);
                // The oldest archives store directories as files with a trailing slash.
                match name.ends_with(b"/") {
                    true => Kind::Folder,
                    false => Kind::File { size, sparse: sparse || old_sparse },
                }
            }
        };
        Ok(Entry { name, kind })
    }

    fn begin(&mut self, size: u64) {
        self.left = size;
        self.padding = size.wrapping_neg() % BLOCK as u64;
    }

    fn header(&mut self) -> Result<Option<Header>, LayerError> {
        let Some(block) = self.block()? else { return Ok(None) };
        if block.iter().all(|it| *it == 0) {
            return Ok(None);
        }
        let mut header = Header::new_old();
        header.as_mut_bytes().copy_from_slice(&block);
        let sum = block.iter().enumerate().map(|(at, byte)| match CHECKSUM.contains(&at) {
            true => u32::from(b' '),
            false => u32::from(*byte),
        });
        match header.cksum() {
            Ok(stated) if stated == sum.sum::<u32>() => Ok(Some(header)),
            _ => Err(self.damaged("invalid file header")),
        }
    }

    /// Reads the next 512 bytes, or returns `None` at the end.
    fn block(&mut self) -> Result<Option<[u8; BLOCK]>, LayerError> {
        let mut block = [0; BLOCK];
        let mut filled = 0;
        while let Some(rest) = block.get_mut(filled..).filter(|it| !it.is_empty()) {
            match self.pull(rest)? {
                0 if filled == 0 => return Ok(None),
                0 => return Err(self.damaged("truncated header")),
                more => filled += more,
            }
        }
        Ok(Some(block))
    }

    fn extension(&mut self, size: u64) -> Result<Vec<u8>, LayerError> {
        if size > LONGEST_EXTENSION {
            return Err(self.damaged("a file's name or attributes exceed 1 MiB"));
        }
        self.begin(size);
        let mut text = Vec::new();
        self.read_to_end(&mut text)?;
        Ok(text)
    }

    /// Reads a NUL-terminated GNU long name.
    fn text(&mut self, size: u64) -> Result<Vec<u8>, LayerError> {
        let mut text = self.extension(size)?;
        text.truncate(text.iter().position(|it| *it == 0).unwrap_or(text.len()));
        Ok(text)
    }

    fn skip_padding(&mut self) -> Result<(), LayerError> {
        self.left = std::mem::take(&mut self.padding);
        io::copy(self, &mut io::sink())?;
        Ok(())
    }

    /// Drains the input after the archive, because only the last bytes show whether the layer is intact.
    pub(super) fn finish(mut self) -> Result<(), LayerError> {
        let mut buffer = vec![0; 1 << 16];
        while self.pull(&mut buffer)? > 0 {}
        Ok(())
    }

    fn pull(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let got = self.input.read(buffer)?;
        self.at += got as u64;
        if self.at > self.limits.unpacked {
            return Err(io::Error::other(LayerError::TooLarge(self.limits.unpacked)));
        }
        Ok(got)
    }

    fn damaged(&self, why: &'static str) -> LayerError {
        LayerError::Damaged { at: self.at, why }
    }
}

impl<R: Read> Read for Archive<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let most = usize::try_from(self.left).unwrap_or(usize::MAX).min(buffer.len());
        let Some(buffer) = buffer.get_mut(..most).filter(|it| !it.is_empty()) else {
            return Ok(0);
        };
        let got = self.pull(buffer)?;
        if got == 0 {
            return Err(io::Error::other(self.damaged("truncated file")));
        }
        self.left -= got as u64;
        Ok(got)
    }
}

impl Extensions {
    /// Parses POSIX pax headers, including GNU tar's additions for sparse files.
    fn read(&mut self, text: &[u8]) {
        for extension in PaxExtensions::new(text).flatten() {
            let value = extension.value_bytes();
            match extension.key_bytes() {
                b"path" => {
                    self.name.get_or_insert_with(|| value.to_vec());
                }
                b"linkpath" => self.link = Some(value.to_vec()),
                b"size" => {
                    self.size = std::str::from_utf8(value).ok().and_then(|it| it.parse().ok())
                }
                b"GNU.sparse.name" => self.name = Some(value.to_vec()),
                key if key.starts_with(b"GNU.sparse.") => self.sparse = true,
                _ => {}
            }
        }
    }
}
