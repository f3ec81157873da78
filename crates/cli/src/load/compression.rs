//! The compressions that `docker load` reads.
//!
//! niffler would choose the decoder too, but it sets no limit on memory, and reads neither pzstd's output nor padded streams.

use std::io::{self, BufRead, Read};

use bzip2::bufread::BzDecoder;
use flate2::bufread::GzDecoder;
use lzma_rust2::XzReader;

/// A decoder keeps this much of its output in memory: 512 MiB, eight times what `xz -9` needs.
const WINDOW_BITS: u32 = 29;
/// The limit of xz also counts its buffers.
const XZ_KIB: u32 = (1 << (WINDOW_BITS - 10)) + 1024;

type Source = Box<dyn BufRead + Send>;

#[derive(Clone, Copy)]
pub enum Compression {
    Gzip,
    Zstd,
    Xz,
    Bzip2,
}

impl Compression {
    /// The compression of the data that begins like this.
    pub fn of(start: &[u8]) -> Option<Self> {
        match start {
            [0x1f, 0x8b, ..] => Some(Self::Gzip),
            // pzstd begins with a frame that decoders skip.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Some(Self::Zstd),
            [0xfd, b'7', b'z', b'X', b'Z', ..] => Some(Self::Xz),
            [b'B', b'Z', b'h', ..] => Some(Self::Bzip2),
            _ => None,
        }
    }

    pub fn decode(self, source: Source) -> io::Result<impl Read + Send> {
        Ok(Streams { compression: self, current: Some(self.stream(source)?) })
    }

    fn stream(self, source: Source) -> io::Result<Stream> {
        Ok(match self {
            Self::Gzip => Stream::Gzip(Box::new(GzDecoder::new(source))),
            Self::Zstd => {
                let mut decoder = zstd::Decoder::with_buffer(source)?.single_frame();
                decoder.window_log_max(WINDOW_BITS)?;
                Stream::Zstd(decoder)
            }
            Self::Xz => Stream::Xz(Box::new(XzReader::new_mem_limit(source, false, XZ_KIB))),
            Self::Bzip2 => Stream::Bzip2(BzDecoder::new(source)),
        })
    }
}

enum Stream {
    Gzip(Box<GzDecoder<Source>>),
    Zstd(zstd::Decoder<'static, Source>),
    Xz(Box<XzReader<Source>>),
    Bzip2(BzDecoder<Source>),
}

/// Parallel compressors write many streams, and the tar of macOS fills its last block with zeros, which the libraries
/// would take for a damaged stream.
struct Streams {
    compression: Compression,
    current: Option<Stream>,
}

impl Read for Streams {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let length = match &mut self.current {
                Some(Stream::Gzip(it)) => it.read(buffer)?,
                Some(Stream::Zstd(it)) => it.read(buffer)?,
                Some(Stream::Xz(it)) => it.read(buffer)?,
                Some(Stream::Bzip2(it)) => it.read(buffer)?,
                None => 0,
            };
            let mut source = match self.current.take_if(|_| length == 0 && !buffer.is_empty()) {
                Some(Stream::Gzip(it)) => it.into_inner(),
                Some(Stream::Zstd(it)) => it.into_inner(),
                Some(Stream::Xz(it)) => it.into_inner(),
                Some(Stream::Bzip2(it)) => it.into_inner(),
                None => return Ok(length),
            };
            while source.fill_buf()?.first() == Some(&0) {
                source.consume(1);
            }
            if !source.fill_buf()?.is_empty() {
                self.current = Some(self.compression.stream(source)?);
            }
        }
    }
}
