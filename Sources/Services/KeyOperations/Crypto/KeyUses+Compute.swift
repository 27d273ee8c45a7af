import Audit
import KeyCrypto
import KeyModel
import KeyReplication
import ServiceCore

/// Work with the material of one version.
typealias Primitive<Value> = @Sendable (KeyType, SharedSecret) throws -> Value

/// Runs primitives on the worker pool, with the versions that their state allows.
extension KeyUses {
    /// The named version, or else every usable one from the newest. Where none is, the primary one tells why.
    func candidates(for reference: KeyReference, of key: Key, at time: Int64) -> [UInt32] {
        let usable = key.versions.reversed().map(\.number).filter {
            key.obstacle(to: .process, version: $0, at: time, allowingCompromised: reference.allowsCompromised) == nil
        }
        return reference.version != 0 || usable.isEmpty ? [reference.version] : usable.map(\.rawValue)
    }

    /// Tries the named version and those made as it, or else every usable one from the newest, until one does not
    /// reject the input. Each try takes a turn of its own in the queue.
    func firstMatch<Value: Sendable>(
        _ key: KeyReference, of admitted: AdmittedKey, bytes: Int, call: inout Call,
        _ primitive: @escaping Primitive<Value>
    ) async throws(KMSError) -> (version: UInt32, value: Value)? {
        var tried = key
        let name = admitted.key.name
        let type = admitted.key.algorithm.keyType
        tried.version = try await maker(named: key.version, of: admitted, at: call.time) {
            version async throws(KMSError) in
            try await WorkerPool.operations.run(for: name, cost: type.cost(forBytes: bytes)) { _ in
                _ = try primitive(type, version.secret)
                return true
            }
        }
        for number in candidates(for: tried, of: admitted.key, at: call.time) {
            tried.version = number
            do {
                let (version, value) = try await compute(
                    tried, of: admitted, to: .process, bytes: bytes, call: &call, primitive)
                noteUse(of: version, in: admitted.key, bytes: bytes, call: &call)
                return (number, value)
            } catch {
                guard error.code == .ciphertextRejected else { throw error }
            }
        }
        call.record.keyVersion = key.version
        return nil
    }

    func compute<Value: Sendable>(
        _ key: KeyReference, of admitted: AdmittedKey, to use: KeyUse, bytes: Int, call: inout Call,
        _ primitive: @escaping Primitive<Value>
    ) async throws(KMSError) -> (OpenVersion, Value) {
        call.record.bytesIn = UInt64(bytes)
        // The key may have changed while an earlier version was tried.
        var admitted = admitted
        admitted.key = admitted.runtime.view.key(admitted.key.id)?.key ?? admitted.key
        let version = try unwrap(
            key.version, of: admitted, to: use, allowingCompromised: key.allowsCompromised, call: &call)
        let type = admitted.key.algorithm.keyType
        let value = try await WorkerPool.operations.run(for: admitted.key.name, cost: type.cost(forBytes: bytes)) { _ in
            try primitive(type, version.secret)
        }
        return (version, value)
    }
}

extension Call {
    /// The call's result, as made by the version in its record.
    mutating func output(_ bytes: [UInt8]) -> KeyOutput {
        record.bytesOut = UInt64(bytes.count)
        return KeyOutput(bytes: bytes, version: record.keyVersion)
    }
}
