import KeyCrypto
package import KeyModel
package import ServiceCore

/// Finds the version that has made an input, where a merge has left several that were made as one number. The search
/// is no use of a version: the caller passes the result to `unwrap`, which applies that version's state.
extension KeyUses {
    /// The number of the first candidate that fits, or else the named number.
    package func maker(
        named: UInt32, of admitted: AdmittedKey, part: VersionPart = .material, at time: Int64,
        fits: (OpenVersion) async throws(KMSError) -> Bool
    ) async throws(KMSError) -> UInt32 {
        for version in try openCandidates(for: named, of: admitted, part: part, at: time) {
            do {
                if try await fits(version) { return version.number.rawValue }
            } catch {
                guard error.code == .ciphertextRejected else { throw error }
            }
        }
        return named
    }

    /// As above for a ciphertext in Claviger's format, without waiting.
    func maker(
        ofCiphertext ciphertext: [UInt8], named: UInt32, of admitted: AdmittedKey, on lane: CryptoLane, at time: Int64
    ) throws(KMSError) -> UInt32 {
        for version in try openCandidates(for: named, of: admitted, part: .material, at: time) {
            let bound = try mapCryptoErrors { try associatedData(for: admitted, version: version) }
            guard var plaintext = try? lane.cipher.decrypt(ciphertext, key: version.secret, associatedData: bound)
            else { continue }
            plaintext.wipe()
            return version.number.rawValue
        }
        return named
    }

    private func openCandidates(for named: UInt32, of admitted: AdmittedKey, part: VersionPart, at time: Int64)
        throws(KMSError) -> [OpenVersion]
    {
        var opened: [OpenVersion] = []
        for version in admitted.key.candidates(for: KeyVersionNumber(named), at: time) {
            opened.append(try open(version, of: admitted, to: .process, part: part))
        }
        return opened
    }
}
