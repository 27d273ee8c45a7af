import KeyCrypto
import Logging
import Sealing
import ServiceCore
import Telemetry

/// The node's own secrets: the memory that they are in, and the seal that they are kept under.
enum NodeSecrets {
    /// Takes the memory that open keys need. Where it may reach swap or a dump a production node does not start, and
    /// one for development says so.
    static func takeMemory(_ settings: NodeSettings, logger: Logger) throws {
        SecretMemory.reserve(keys: KeyUnwrapper.openLimit)
        guard let exposure = SecretMemory.exposure else { return }
        if settings.isProduction {
            throw NodeFailure("\(exposure). The production profile refuses to start in this state")
        }
        logger.warning("keys are not protected from swap or dumps", metadata: [LogKey.errorReason: "\(exposure)"])
    }

    /// Opens what lies under the seal. Where that does not open, the error names both files: one of them is the wrong
    /// one.
    static func open<Value>(_ keyring: Keyring, _ body: () throws(CryptoError) -> Value) throws -> Value {
        do throws(CryptoError) {
            return try body()
        } catch {
            guard case .sealedFileRejected(let path) = error else { throw error }
            let settings = keyring.settings
            let key =
                keyring.hasRootKey
                ? "the root key in \(settings.directory)/\(KeyringFile.fileNames[0])"
                : settings.passphrasePath.map { "the passphrase in \($0)" }
                    ?? "the key in \(settings.developmentKeyPath)"
            throw NodeFailure(
                "\(path) cannot be opened with \(key): the file was sealed with a different one, or is damaged")
        }
    }
}
