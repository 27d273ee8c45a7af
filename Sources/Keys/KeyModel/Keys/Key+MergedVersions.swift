/// After a merge, the number in a ciphertext, a signature or a MAC can stand for several versions. Every protocol
/// finds the right one in the same way: it tests the candidates, and goes on with the one that fits as if the caller
/// had named it. If none fits, it goes on with the named one.
extension Key {
    /// The versions that a merge has moved from this number to another one.
    package func versions(madeAs number: KeyVersionNumber) -> [KeyVersion] {
        // Every decryption asks, so this copies no version and allocates nothing unless it finds one.
        var found: [KeyVersion] = []
        for place in versions.indices where versions[place].madeAs == number && versions[place].number != number {
            found.append(versions[place])
        }
        return found
    }

    /// The versions against which an input that names this number is tested: the named one, and then those made as it.
    /// The list is empty if the number is unambiguous. `now` is in milliseconds since 1970.
    ///
    /// A version is tested in any state, so that a refusal can name it, unless its material is gone or has expired.
    package func candidates(for number: KeyVersionNumber, at now: Int64) -> [KeyVersion] {
        let merged = versions(madeAs: number)
        guard !merged.isEmpty else { return [] }
        return ((version(number).map { [$0] } ?? []) + merged).filter { $0.hasReadableMaterial(at: now) }
    }

    /// The number that the ciphertexts of this version name.
    package func originalNumber(of number: KeyVersionNumber) -> KeyVersionNumber {
        version(number)?.originalNumber ?? number
    }

    /// The last version that was added under its own number.
    package var newestOwnVersion: KeyVersion? { versions.last { $0.madeAs == nil } }
}

extension KeyVersion {
    /// Whether a node may open the material to see if this version has made an input.
    package func hasReadableMaterial(at now: Int64) -> Bool {
        wrapped != nil && expiry.map { now < $0.date } ?? true
    }
}
