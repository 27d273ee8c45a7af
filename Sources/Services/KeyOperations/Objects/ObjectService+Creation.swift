import Audit
package import KeyCrypto
package import KeyModel
import KeyReplication
import ServiceCore

/// Makes objects. The serving holder wraps all material, so none reaches the leader or the log in the clear.
extension ObjectService {
    private static let rawAlgorithms = Algorithm.allCases.filter { $0.rawAESBits != nil }

    /// Generates a raw AES key.
    package func createKey(bits: Int, _ template: ObjectTemplate, for caller: ObjectCaller) async throws(KMSError)
        -> ManagedObject
    {
        try await create(ObjectRecord(template.part), from: template, material: nil, for: caller) { call in
            try KeySpecification(
                Self.rawAlgorithm(bits: bits), isReleasable: Self.isReleasable(template, for: caller, call: &call))
        }
    }

    /// Generates an RSA key, and returns its private half. That half's usage mask decides the purpose.
    package func createPair(
        bits: Int, private main: ObjectTemplate, public half: ObjectTemplate, for caller: ObjectCaller
    ) async throws(KMSError) -> ManagedObject {
        let record = ObjectRecord(main.part, publicHalf: half.part)
        var shared = main
        shared.isActive = main.isActive || half.isActive
        for (kind, date) in half.dates.all where main.dates[kind] == nil { shared.dates[kind] = date }
        return try await create(record, from: shared, material: nil, for: caller) { call in
            guard half.dates.all.allSatisfy({ shared.dates[$0.kind] == $0.date }) else {
                throw KMSError(.invalidRequest, "the halves of a pair share their dates: give both the same ones")
            }
            guard main.release != .required else { throw call.deny(by: "custody", Self.privateKeyStays) }
            guard let algorithm = Algorithm.allCases.first(where: { $0.rsaBits == bits }) else {
                throw KMSError(.invalidRequest, "an RSA key has 2048, 3072 or 4096 bits")
            }
            let signs = main.usageMask.contains(.sign)
            guard signs != main.usageMask.contains(.decrypt) else {
                throw KMSError(
                    .invalidRequest, "a key pair has one purpose: its private key must allow either Sign or Decrypt")
            }
            return KeySpecification(algorithm, purpose: signs ? .signVerify : .encryptDecrypt)
        }
    }

    /// Stores a raw AES key that has come in the clear.
    package func registerKey(_ material: SharedSecret, _ template: ObjectTemplate, for caller: ObjectCaller)
        async throws(KMSError) -> ManagedObject
    {
        let record = ObjectRecord(template.part)
        return try await create(record, from: template, material: material, for: caller) { call in
            try KeySpecification(
                Self.rawAlgorithm(bits: material.count * 8), isImported: true,
                isReleasable: Self.isReleasable(template, for: caller, call: &call))
        }
    }

    /// Stores a secret that has come in the clear.
    package func registerSecret(
        _ material: SharedSecret, format: SecretFormat, _ template: ObjectTemplate, for caller: ObjectCaller
    ) async throws(KMSError) -> ManagedObject {
        let record = ObjectRecord(template.part, secretFormat: format)
        return try await create(record, from: template, material: material, for: caller) { call in
            guard try Self.isReleasable(template, for: caller, call: &call) else {
                throw call.deny(
                    by: "custody",
                    "nobody could read this secret: it requires a releasable binding, and must be extractable")
            }
            _ = try KeyType.secret.validated(material)
            return KeySpecification(.secret, isImported: true, isReleasable: true)
        }
    }

    static let privateKeyStays = "the private half of a key pair never leaves Claviger"

    /// `specify` runs after the authorization, so that its refusals are in the call's record.
    private func create(
        _ parts: ObjectRecord, from template: ObjectTemplate, material given: SharedSecret?, for caller: ObjectCaller,
        specify: (inout Call) throws -> KeySpecification
    ) async throws(KMSError) -> ManagedObject {
        try await uses.serve([given == nil ? .createKey : .importKey], in: caller.context) { calls in
            let runtime = try await enter(for: caller, call: &calls[0])
            let (id, name) = try newIdentity(for: caller)
            calls[0].record.describe(name)
            if let given {
                calls[0].record.effect = .key(.receivedInTheClear)
                calls[0].record.bytesIn = UInt64(given.count)
            }
            let target = AccessTarget(name, tags: [])
            try core.authorize(target, call: &calls[0])
            try authorize(template.dates, on: target, call: &calls[0])
            var record = parts
            record.dates = template.dates
            try await core.requireFeatureLevel(record.featureLevel, at: runtime, in: caller.context)
            let specification = try specify(&calls[0])
            try record.check(for: specification)
            var key = KeyWriter.NewKey(
                name: name, specification: specification, tags: [], id: id, object: record,
                awaitsActivation: !template.isActive)
            let material =
                if let given { given } else { try await KeyMaterial.generate(specification.algorithm, for: name) }
            do {
                return try await write(key, of: material, at: runtime, call: &calls[0])
            } catch let error as KMSError where error.code == .alreadyExists {
                guard let defaultName = template.defaultName else { throw error }
                key.object?.main.attributes.removeAll { $0 == defaultName }
                calls[0].requireOwnRecord()
                return try await write(key, of: material, at: runtime, call: &calls[0])
            }
        }
    }

    /// Draws the id of a new object, from which its key's name follows.
    func newIdentity(for caller: ObjectCaller) throws(KMSError) -> (id: KeyID, name: KeyName) {
        let id = try KeyWriter(core: core).newKeyID().asRandomUUID
        return (id, try KeyName(placement: caller.placement, tenant: caller.tenant, key: "kmip-\(id)"))
    }

    /// Requires the rights of the changes that the dates of a new object will cause.
    func authorize(_ dates: ObjectDates, on target: AccessTarget, call: inout Call) throws(KMSError) {
        for (kind, _) in dates.all { try core.authorizeAlso(target, as: kind.action, call: &call) }
    }

    /// Stores a new key, and returns its main object.
    func write(_ key: KeyWriter.NewKey, of material: SharedSecret, at runtime: PlacementRuntime, call: inout Call)
        async throws(KMSError) -> ManagedObject
    {
        let written = try await KeyWriter(core: core).create(
            key, of: material, at: runtime, idempotencyKey: [], call: &call)
        return try written.value.managedObject(isPublicHalf: false)
    }

    static func rawAlgorithm(bits: Int) throws(KMSError) -> Algorithm {
        guard let algorithm = rawAlgorithms.first(where: { $0.rawAESBits == bits }) else {
            throw KMSError(.invalidRequest, "an AES key has 128, 192 or 256 bits")
        }
        return algorithm
    }

    static func isReleasable(
        _ template: ObjectTemplate, for caller: ObjectCaller, call: inout Call
    ) throws(KMSError) -> Bool {
        guard template.release != .required || caller.receivesMaterial else {
            throw call.deny(by: "custody", "the caller's binding is not releasable, so its keys cannot be extractable")
        }
        return caller.receivesMaterial && template.release != .refused
    }
}

extension Key {
    /// The object that a command has made or changed.
    func managedObject(isPublicHalf: Bool) throws(KMSError) -> ManagedObject {
        guard let object = ManagedObject(self, isPublicHalf: isPublicHalf) else {
            throw KMSError(.internalError, "the write had an unexpected outcome")
        }
        return object
    }
}
