extension Claviger_V1_KeyVersion {
    /// The number that its ciphertexts and signatures name.
    package var originalNumber: UInt32 { madeAs == 0 ? number : madeAs }
}

extension Claviger_V1_Key {
    /// The number that the ciphertexts of this version name.
    package func originalNumber(of number: UInt32) -> UInt32 {
        versions.first { $0.number == number }?.originalNumber ?? number
    }
}
