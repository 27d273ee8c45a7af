extension UInt128 {
    /// FNV-1a, 128 bit (IETF draft-eastlake-fnv). It spreads its input, and does not resist a wanted collision.
    @inlinable package init(fnv1a bytes: some Sequence<UInt8>) {
        self = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d
        for byte in bytes {
            self ^= UInt128(byte)
            self &*= 0x0000_0000_0100_0000_0000_0000_0000_013b
        }
    }
}
