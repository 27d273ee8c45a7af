import Audit
import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

/// Data keys, random bytes and ReEncrypt.
extension CryptoService {
    /// Random bytes and their ciphertext. With `isForCache`, the answer says how the caller may cache the bytes.
    package func dataKey(
        length: Int, withPlaintext: Bool, isForCache: Bool = false, key: KeyReference, in context: RequestContext
    ) async throws(KMSError) -> GeneratedSecret {
        let action: Action = withPlaintext ? .generateDataKey : .generateDataKeyWithoutPlaintext
        return try await uses.serve(action, of: key, in: context) { admitted, call in
            guard (1...1024).contains(length) else {
                throw KMSError(.invalidRequest, "a data key has 1 to 1024 bytes")
            }
            let version = try uses.unwrap(key.version, of: admitted, to: .protect, call: &call)
            let secret = SharedSecret(try SystemRandom().secret(length))
            var made = try seal(secret, revealing: withPlaintext, with: version, of: admitted, call: &call)
            if isForCache, withPlaintext { made.cache = uses.allowCaching(under: version, of: admitted, call: &call) }
            return made
        }
    }

    /// A key pair and the ciphertext of its private half.
    package func dataKeyPair(_ algorithm: Algorithm, withPlaintext: Bool, key: KeyReference, in context: RequestContext)
        async throws(KMSError) -> GeneratedSecret
    {
        let action: Action = withPlaintext ? .generateDataKeyPair : .generateDataKeyPairWithoutPlaintext
        return try await uses.serve(action, of: key, in: context) { admitted, call in
            let version = try uses.unwrap(key.version, of: admitted, to: .protect, call: &call)
            let secret = try await KeyMaterial.generate(algorithm, for: admitted.key.name)
            let publicKey = try await WorkerPool.operations.run(for: admitted.key.name) { _ in
                try algorithm.keyType.privateKey(secret).publicKey().encoded()
            }
            var pair = try seal(secret, revealing: withPlaintext, with: version, of: admitted, call: &call)
            pair.publicKey = publicKey
            return pair
        }
    }

    private func seal(
        _ secret: SharedSecret, revealing: Bool, with version: OpenVersion, of admitted: AdmittedKey,
        call: inout Call
    ) throws(KMSError) -> GeneratedSecret {
        var plaintext = secret.revealed()
        defer { plaintext.wipe() }
        let sealed = try uses.lanes.withLane { lane throws(KMSError) in
            try seal(plaintext, with: version, of: admitted, on: lane, call: &call)
        }
        return GeneratedSecret(
            plaintext: revealing ? secret.revealed() : [], ciphertext: sealed.ciphertext, version: sealed.version)
    }

    /// Random bytes. `scope` is a placement, a tenant in it or a key's name; the key need not exist.
    package func generateRandom(length: Int, scope: String, in context: RequestContext) async throws(KMSError)
        -> KeyOutput
    {
        try await core.serve(.generateRandom, in: context) { call in
            let parts = scope.split(separator: "/", maxSplits: 2).map(String.init)
            let placement = try PlacementName(parts.first ?? "")
            let runtime = try await core.enter(.placement(placement), reading: .withinMaximumStaleness, call: &call)
            let now = monotonicNow()
            call.record.freshnessMilliseconds = try core.requireFresh(runtime, now: now) / 1_000_000
            var target = AccessTarget(placement: placement, tenant: parts.count > 1 ? try TenantName(parts[1]) : nil)
            if parts.count > 2 {
                target = try core.authorizeName(KeyName(parsing: scope), call: &call).target
            } else {
                call.record.describe(target)
                try core.authorize(target, call: &call)
            }
            guard (1...65_536).contains(length) else {
                throw KMSError(.invalidRequest, "one call returns 1 to 65536 random bytes")
            }
            try core.throttle(tenant: target.tenant, key: nil, now: now, call: &call)
            return call.output(try mapCryptoErrors { try SystemRandom().bytes(length) })
        }
    }

    /// Makes the checks of a use, and uses nothing. It serves dry runs that have no ciphertext.
    package func checkUse(_ action: Action, of key: KeyReference, to use: KeyUse, in context: RequestContext)
        async throws(KMSError)
    {
        var context = context
        context.isDryRun = true
        try await uses.serve(action, of: key, in: context) { admitted, call in
            _ = try uses.unwrap(key.version, of: admitted, to: use, call: &call)
        }
    }

    /// Moves a ciphertext to `key`. Each side is decided by its own placement, which this node must hold, and gets its
    /// own record. Unless `source` is empty, a ciphertext of another key is refused. `sourceVersion` has opened it.
    package func reEncrypt(
        _ request: DecryptRequest, from source: String, to key: KeyReference, in context: RequestContext
    ) async throws(KMSError) -> (output: KeyOutput, sourceVersion: UInt32) {
        try await uses.serve([.reEncryptFrom, .reEncryptTo], in: context) { calls in
            var expecting = request
            expecting.expectedKey = source
            // A retry that the target asks for must have the source's placement confirmed, too.
            if case .ciphertext(let placement, _, _)? = try? address(of: expecting).address {
                calls[0].record.placement = placement.rawValue
            }
            let target = try await uses.admit(key, call: &calls[1])
            let version = try uses.unwrap(key.version, of: target, to: .protect, call: &calls[1])
            return try uses.lanes.withLane { lane throws(KMSError) in
                var opened = try open(expecting, on: lane, call: &calls[0])
                defer { opened.plaintext.wipe() }
                calls[0].record.bytesOut = 0
                let sealed = try seal(opened.plaintext, with: version, of: target, on: lane, call: &calls[1])
                return (KeyOutput(bytes: sealed.ciphertext, version: sealed.version), opened.version)
            }
        }
    }
}
