import Bytes
import Files
import Glibc
import KeyCrypto
import Synchronization

/// A key in a PKCS #11 token. The module runs in another process, which keeps its session between uses and is replaced
/// after every failure: modules differ in what they need to find a device again, and all find it at their start.
final class PKCS11Provider: SealProvider {
    private struct State {
        /// With the versions of the PIN's file and of the module's that it began with.
        var session: (process: ModuleProcess, files: [String], since: ContinuousClock.Instant)?
        /// The version of the PIN's file.
        var refusedPIN: String?
        /// Whether a command has asked for one more attempt with the refused PIN.
        var mayRetryPIN = false
        /// The CKA_ID of the key that last opened the root key, or empty.
        var keyID: [UInt8]
    }

    /// A session outlives a change of the PIN in the token, which only a new login finds out about. So a token is
    /// logged in to as often as a key service.
    private static let sessionLife = SealPace.proofInterval

    private let key: PKCS11Key
    private let pin: CredentialFile
    private let host: ModuleHost
    /// A token locks itself after a few wrong PINs, so a refusal is remembered, also by a node that restarts in a loop.
    private let refusalPath: String
    /// The key's id is kept beside the keyring, which version 0.2 could not read with an id in it.
    private let keyIDPath: String
    private let state: Mutex<State>

    init(_ key: PKCS11Key, named name: String, settings: SealSettings) {
        self.key = key
        host = settings.host
        pin = CredentialFile(path: key.pinFile, data: settings.data, dropsMark: true)
        refusalPath = "\(settings.directory)/\(name).refused-pin"
        keyIDPath = "\(settings.directory)/\(name).key-id"
        let keyID = (try? TextFile.read(keyIDPath, limit: 2 * PKCS11Key.idLimit)).flatMap(Hexadecimal.decode)
        state = Mutex(State(refusedPIN: try? TextFile.read(refusalPath, limit: 256), keyID: keyID ?? []))
    }

    func wrap(_ root: SharedSecret, replacing former: WrappedRoot?) throws(SealError) -> [UInt8] {
        try pin.checkIsApart()
        return try withKeys { (keys) throws(SealError) in try keys.wrap(root, replacing: former) }
    }

    func unwrap(_ wrapped: WrappedRoot) throws(SealError) -> SharedSecret? {
        let opened = try withKeys { (keys) throws(SealError) -> (root: SharedSecret, id: [UInt8]) in
            let found = try keys.open(wrapped)
            return (found.root, try keys.id(of: found.key))
        }
        if wrapped.isStored { remember(keyID: opened.id) }
        return opened.root
    }

    /// The binding of an AES key's ciphertext is its IV. RSA has none.
    func isBound(_ wrapped: WrappedRoot) throws(SealError) -> Bool {
        let ciphertext = try TokenCiphertext(parsing: wrapped.bytes)
        guard let last = ciphertext.iv.last else { return true }
        let wrongIV = Array(ciphertext.iv.dropLast()) + [last ^ 1]
        let misbound = TokenCiphertext(mechanism: ciphertext.mechanism, iv: wrongIV, body: ciphertext.body)
        let opens = try withKeys { (keys) throws(SealError) -> Bool in
            let key = try keys.open(wrapped).key
            return (try? keys.decrypt(misbound.encoded, with: key)).map(wrapped.isRootKey) ?? false
        }
        guard !opens else { return false }
        // Tokens refuse with all kinds of results, so an error counts if the token serves right after it.
        _ = try unwrap(wrapped)
        return true
    }

    func reset() {
        state.withLock { state in
            state.session = nil
            state.mayRetryPIN = state.refusedPIN != nil
        }
    }

    private func remember(keyID: [UInt8]) {
        state.withLock { state in
            guard state.keyID != keyID, keyID.count <= PKCS11Key.idLimit else { return }
            do throws(LocatedError) {
                try PrivateFile.write(Hexadecimal.encode(keyID), to: keyIDPath, replacing: true)
            } catch {
                // The next proof writes it again. Until then the seal opens by asking every key with the label.
                return
            }
            state.keyID = keyID
        }
    }

    private func withKeys<Value: Sendable>(_ body: (TokenKeys) throws(SealError) -> Value) throws(SealError) -> Value {
        try state.withLock { (state) throws(SealError) -> Value in
            let version = pin.version
            let files = [version, CredentialFile.version(of: key.module)]
            // A kept session may have ended unseen, so its failure says nothing about the token.
            if let kept = state.session, kept.files == files, .now - kept.since < Self.sessionLife,
                let answer = try? body(TokenKeys(process: kept.process, definition: key, lastID: state.keyID))
            {
                return answer
            }
            state.session = nil
            let process = try logIn(pinVersion: version, &state)
            let answer = try body(TokenKeys(process: process, definition: key, lastID: state.keyID))
            state.session = (process, files, .now)
            return answer
        }
    }

    private func logIn(pinVersion: String, _ state: inout State) throws(SealError) -> ModuleProcess {
        let refusal =
            "the token refused the PIN in \(key.pinFile), and further attempts with it can lock the token; write the "
            + "correct PIN into that file, and the node retries automatically"
        let wasRefused = state.refusedPIN == pinVersion
        guard !wasRefused || state.mayRetryPIN else { throw SealError(.wrongPIN, refusal) }
        guard let secret = try pin.read() else { throw SealError(.unavailable, "\(key.pinFile) contains no PIN") }
        let process = try ModuleProcess(host, environment: key.environment)
        var fields = [Array(key.module.utf8), Array(key.token.utf8), [wasRefused ? 1 : 0], secret.revealed()]
        defer { fields[3].wipe() }
        do throws(SealError) {
            _ = try process.call(.logIn, fields)
        } catch {
            guard error.code == .wrongPIN else { throw error }
            state.refusedPIN = pinVersion
            state.mayRetryPIN = false
            do throws(LocatedError) {
                try PrivateFile.write(pinVersion, to: refusalPath, replacing: true)
            } catch {
                throw SealError(.wrongPIN, "\(refusal); the next start will try this PIN again, because \(error)")
            }
            throw SealError(.wrongPIN, refusal)
        }
        if state.refusedPIN != nil { unlink(refusalPath) }
        state.refusedPIN = nil
        state.mayRetryPIN = false
        return process
    }
}
