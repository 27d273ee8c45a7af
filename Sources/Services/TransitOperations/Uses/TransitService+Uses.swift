import Audit
import KeyCrypto
package import KeyModel
import KeyOperations
import ServiceCore

/// A result and the version that made it.
package struct VersionedBytes: Hashable, Sendable {
    package var version: UInt32
    package var bytes: [UInt8]

    package init(version: UInt32, bytes: [UInt8]) {
        self.version = version
        self.bytes = bytes
    }
}

/// The items of a request, or their results. A request without `batch_input` has one.
package typealias TransitBatch<Item> = [Result<Item, KMSError>]

/// The steps that all uses of a key share.
extension TransitService {
    package static let maximumBatchItems = 1000
    static let keyNotFound = "encryption key not found"
    /// More bytes than these would hold up the other calls of an event loop.
    private static let maximumInlineBytes = 64 << 10

    /// Checks the caller's right, the key's type and the rate limits.
    func admit(
        to name: TransitKeyName, context pairs: [(key: String, value: String)] = [], call: inout Call,
        requirement: @escaping KeyUses.Requirement
    ) async throws(KMSError) -> AdmittedKey {
        call.keyInMount = name.target
        let reference = KeyReference(name.key.description, context: pairs)
        do throws(KMSError) {
            return try await uses.admit(
                reference, requirement: { name.mismatch(with: $0) ?? requirement($0) }, call: &call)
        } catch {
            if case .accessDenied = error.reason { throw Self.denial(of: name, call: call) }
            guard error.reason == .notFound(.key) else { throw error }
            guard call.context.confirmation != .unconfirmed else {
                throw KMSError(.noLeader, "this node does not know the key, and no quorum confirms that it is missing")
            }
            throw KMSError(reason: .notFound(.key), Self.keyNotFound)
        }
    }

    /// The action of an RSA key would tell a caller without any right that there is such a key.
    private static func denial(of name: TransitKeyName, call: Call) -> KMSError {
        let action: Action =
            switch call.action {
            case .asymmetricEncrypt: .encrypt
            case .asymmetricDecrypt: .decrypt
            default: call.action
            }
        let detail = action == .encrypt || action == .decrypt ? "RSA keys require the asymmetric action instead" : ""
        return .denied(action, on: name.target, to: call.context.principal, isKeyNamed: true, detail: detail)
    }

    /// The primary version. A caller may name it, and no other.
    func openPrimary(_ asked: UInt32, of admitted: AdmittedKey, call: inout Call) throws(KMSError) -> OpenVersion {
        let primary = admitted.key.primary.rawValue
        guard asked == 0 || asked >= primary else {
            call.record.keyVersion = asked
            throw KMSError(
                reason: .versionNotPrimary,
                "requested version is less than the minimum encryption key version: only the latest version, "
                    + "\(primary), encrypts and signs")
        }
        do throws(KMSError) {
            return try uses.unwrap(asked, of: admitted, to: .protect, call: &call)
        } catch {
            guard asked > primary, error.code == .invalidKeyState else { throw error }
            throw KMSError(reason: .versionUnknown, "requested version is higher than the latest key version")
        }
    }

    /// The version that has made a ciphertext, a signature or an HMAC. `noun` says which of them.
    func open(
        _ number: UInt32, of admitted: AdmittedKey, part: VersionPart = .material, for noun: String, call: inout Call
    ) throws(KMSError) -> OpenVersion {
        guard admitted.key.originalNumber(of: KeyVersionNumber(number)) >= admitted.key.floor else {
            call.record.keyVersion = number
            throw KMSError(reason: .belowFloor, "\(noun) version is disallowed by policy (too old)")
        }
        do throws(KMSError) {
            return try uses.unwrap(number, of: admitted, to: .process, part: part, call: &call)
        } catch {
            guard error.reason == .versionUnknown else { throw error }
            throw KMSError(reason: .versionUnknown, "invalid \(noun): version is too new")
        }
    }

    /// Runs a primitive of this type on so many bytes. Only short symmetric work stays on the caller's thread.
    func compute<Value: Sendable>(
        _ type: KeyType, bytes: Int, for name: KeyName, _ work: @escaping @Sendable () throws -> Value
    ) async throws(KMSError) -> Value {
        guard type.isSymmetric, bytes <= Self.maximumInlineBytes else {
            return try await WorkerPool.operations.run(for: name, cost: type.cost(forBytes: bytes)) { _ in try work() }
        }
        do {
            return try work()
        } catch {
            throw KMSError(fromCrypto: error)
        }
    }
}
