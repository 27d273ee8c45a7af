import Files
import Foundation
import KeyCrypto
import Sealing
import TestSupport
import Testing

/// A node's secrets without the node: its files, and what a start opens of them.
final class SealedNode {
    /// What a start leaves in memory.
    struct Running {
        let keyring: Keyring
        let keys: NodeKeys
        let epochs: EpochStore

        var added: [String] { keyring.status.filter(\.isEnrolled).map(\.name) }
        var epochNumbers: [UInt32] { epochs.list().map(\.id.epoch) }

        func put(epoch: UInt32) throws { _ = try epochs.put(SystemRandom().secret(32), placement: "eu", epoch: epoch) }
        /// The regular proofs, which keep sessions.
        func watch() {
            keyring.beginProofs()
            while keyring.isProving { usleep(5000) }
        }

        func problem(of name: String) -> SealError? { keyring.status.first { $0.name == name }?.proof.problem }
    }

    static let daemon = "\(BuildFolder.path)/clavigerd"

    let folder: TemporaryFolder
    var hasPassphrase = true
    var timeout = Duration.seconds(30)
    var proofLife = Duration.seconds(3600)
    private var keyrings: [Keyring] = []

    var path: String { folder.path }
    var secrets: String { "\(path)/data/secrets" }

    init() throws {
        folder = try TemporaryFolder()
        try PrivateFile.makeDirectory(secrets)
        try write("first words\n", to: "passphrase")
        try configure([:])
    }

    deinit { for keyring in keyrings { keyring.close() } }

    func write(_ text: String, to name: String) throws {
        try PrivateFile.write(text, to: "\(path)/\(name)", replacing: true)
    }

    func configure(_ seals: KeyValuePairs<String, String>) throws {
        try write("seals: {\(seals.map { "\($0): \($1)" }.joined(separator: ", "))}\n", to: "seals.yaml")
    }

    /// A passphrase of its own, as a value of the seals file.
    func passphrase(_ name: String) throws -> String {
        try write("words of \(name)", to: name)
        return "{passphraseFile: \(path)/\(name)}"
    }

    func token(_ name: String, key: [String]? = nil) throws -> SoftHSM {
        let token = SoftHSM(at: "\(path)/\(name)")
        if let key { try token.make(key: key) } else { try token.make() }
        return token
    }

    /// The keyring when all its seals have answered.
    func keyring(salvaging: Bool = false) throws -> Keyring {
        var settings = SealSettings(
            data: "\(path)/data", passphrasePath: hasPassphrase ? "\(path)/passphrase" : nil,
            sealsPath: "\(path)/seals.yaml", isProduction: false)
        settings.host = ModuleHost(program: Self.daemon, timeout: timeout)
        settings.proofLife = proofLife
        let keyring = try Keyring(settings)
        keyrings.append(keyring)
        if salvaging { try keyring.beginSalvage() } else { try keyring.beginOpening() }
        while keyring.isProving { usleep(5000) }
        return keyring
    }

    /// `between` runs when the node key is sealed anew and the epoch keys are not yet.
    func start(_ given: Keyring? = nil, between: @escaping @Sendable () throws -> Void = {}) throws -> Running {
        let keyring = try given ?? keyring()
        guard keyring.isOpen else { throw TestFailure("sealed: \(keyring.status.compactMap(\.proof.problem))") }
        let keys = try NodeKeys(directory: secrets, seal: keyring)
        let epochs = try EpochStore(directory: secrets, cluster: [1], replica: 1, seal: keyring)
        try keyring.attach { [unowned keyring] in
            try keys.store(under: keyring)
            try between()
            try epochs.reseal()
        }
        return Running(keyring: keyring, keys: keys, epochs: epochs)
    }

    func keyringFiles() throws -> [[UInt8]] { try KeyringFile.fileNames.map { try folder.bytes("data/secrets/\($0)") } }

    func restore(_ files: [[UInt8]]) throws {
        for (name, bytes) in zip(KeyringFile.fileNames, files) { try folder.write(bytes, "data/secrets/\(name)") }
    }
}

/// The code of the refusal, or nil.
func refusal(_ body: () throws -> Void) -> SealError.Code? {
    do {
        try body()
        return nil
    } catch {
        #expect(error is SealError, "\(error)")
        return (error as? SealError)?.code
    }
}
