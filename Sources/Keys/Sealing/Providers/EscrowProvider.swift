import Bytes
import Files
import KeyCrypto
import KeyFormats
import TextArmor

/// A public key whose private half is kept away from the node. It opens only when a person brings that.
struct EscrowProvider: SealProvider {
    let path: String

    func wrap(_ root: SharedSecret, replacing _: WrappedRoot?) throws(SealError) -> [UInt8] {
        let key = try publicKey()
        do throws(CryptoError) {
            var bytes: [UInt8] = []
            try bytes.append(field: key.encoded())
            return bytes + (try KeyTransport.wrap(root, to: key))
        } catch {
            throw SealError(.refused, "\(path): \(error)")
        }
    }

    /// Checks only that the file still has the key that the root key was wrapped to.
    func unwrap(_ wrapped: WrappedRoot) throws(SealError) -> SharedSecret? {
        let present = try SealError.catching { try publicKey().encoded() }
        guard EscrowWrap(wrapped.bytes)?.publicKey == present else {
            throw SealError(.rejected, "the key in \(path) is not the one that sealed the node")
        }
        return nil
    }

    /// The node passes nothing beside the wrapped key, and no other party takes part.
    func isBound(_: WrappedRoot) -> Bool { true }

    private func publicKey() throws(SealError) -> any PublicKey {
        let text = try SealError.catching { try TextFile.read(path, limit: 64 << 10, droppingMark: true) }
        // A private key beside it would be within the node's reach.
        guard PEMText(repairing: Array(text.utf8)).blocks.map(\.label).allSatisfy({ !$0.hasSuffix("PRIVATE KEY") }),
            let der = try? KeyFile(Array(text.utf8), path: path).publicKey().der,
            let key = try? KeyType.publicKey(parsing: der)
        else { throw SealError(.refused, "\(path) must contain one public key in PEM, and nothing else") }
        return key
    }
}

/// The root key as an escrow has it: of use only to the holder of the private key.
package struct EscrowWrap: Hashable, Sendable {
    /// The SubjectPublicKeyInfo in DER.
    package let publicKey: [UInt8]
    /// As `KeyTransport` wraps.
    package let rootKey: [UInt8]

    init?(_ bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard let publicKey = reader.field(), let rootKey = reader.take(reader.remaining) else { return nil }
        self.publicKey = publicKey
        self.rootKey = rootKey
    }
}
