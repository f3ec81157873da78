//! How deep and how large a JSON text is, found out without decoding it.

#[derive(Default)]
pub(crate) struct Size {
    pub(crate) depth: usize,
    pub(crate) values: usize,
    /// Items or fields of the outermost value.
    pub(crate) items: usize,
}

impl Size {
    pub(crate) fn of(json: &str) -> Self {
        let (mut size, mut level, mut in_string) = (Self::default(), 0_usize, false);
        let mut bytes = json.bytes();
        while let Some(byte) = bytes.next() {
            match byte {
                b'"' => in_string = !in_string,
                b'\\' => drop(bytes.next()),
                _ if in_string => {}
                b'{' | b'[' => {
                    level += 1;
                    size.depth = size.depth.max(level);
                    size.count(level);
                }
                b'}' | b']' => level = level.saturating_sub(1),
                b',' => size.count(level),
                _ => {}
            }
        }
        size
    }

    fn count(&mut self, level: usize) {
        self.values += 1;
        self.items += usize::from(level == 1);
    }
}
