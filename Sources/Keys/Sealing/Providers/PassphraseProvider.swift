import KeyCrypto
import Synchronization

/// A passphrase in a file, which is read for each use: a proof then shows what the next start would find.
final class PassphraseProvider: SealProvider {
    static let label = "claviger/root key/1"

    let file: CredentialFile
    /// The seal keeps what scrypt derived, so it is kept while the file stays the same.
    private let last = Mutex<(passphrase: SharedSecret, seal: PassphraseSeal)?>(nil)

    init(_ file: CredentialFile) { self.file = file }

    /// The seal of the passphrase that is in the file now.
    func seal() throws(SealError) -> PassphraseSeal {
        guard let passphrase = try file.read() else {
            throw SealError(.unavailable, "\(file.path) contains no passphrase")
        }
        if let known = last.withLock({ $0 }), known.passphrase.bytes.constantTimeEquals(passphrase.bytes) {
            return known.seal
        }
        let seal = try SealError.catching {
            var bytes = passphrase.revealed()
            return try PassphraseSeal(passphrase: SecretBytes(wiping: &bytes))
        }
        last.withLock { $0 = (passphrase, seal) }
        return seal
    }

    func wrap(_ root: SharedSecret, replacing _: WrappedRoot?) throws(SealError) -> [UInt8] {
        try file.checkIsApart()
        return try SealError.catching { try seal().seal(root.bytes, label: Self.label) }
    }

    func unwrap(_ wrapped: WrappedRoot) throws(SealError) -> SharedSecret? { try open(wrapped.bytes) }

    /// The binding is the record's label, which keeps another secret under this passphrase from passing for a root key.
    func isBound(_ wrapped: WrappedRoot) throws(SealError) -> Bool {
        let seal = try seal()
        do throws(CryptoError) {
            return !wrapped.isRootKey(SharedSecret(try seal.unseal(wrapped.bytes, label: "\(Self.label)/wrong")))
        } catch {
            guard error == .sealRejected else { throw SealError(.unavailable, "\(error)") }
            return true
        }
    }

    /// Opens a sealed record with the passphrase that is in the file now.
    func open(_ wrapped: [UInt8]) throws(SealError) -> SharedSecret {
        let seal = try seal()
        do throws(CryptoError) {
            return SharedSecret(try seal.unseal(wrapped, label: Self.label))
        } catch {
            guard error == .sealRejected else { throw SealError(.unavailable, "\(error)") }
            throw rejection
        }
    }

    var rejection: SealError {
        SealError(.rejected, "the passphrase in \(file.path) is not the one that sealed the node")
    }
}
