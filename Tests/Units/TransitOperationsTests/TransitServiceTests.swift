import KeyModel
import MountOperations
import ServiceCore
import ServiceHarness
import TestSupport
import Testing
import TransitOperations

extension TransitBinding {
    fileprivate static let unbound = TransitBinding(context: [], associatedData: [])
}

/// Calls about the key `orders` in the built-in mount of `eu/acme`, as `Federation.workload` at one node.
private struct Caller {
    let node: FederationNode
    let name: TransitKeyName
    let mount = Mount(path: TransitKeyName.defaultMount, engine: .transit)

    init(at node: FederationNode) throws {
        self.node = node
        name = try TransitKeyName("orders", in: mount.path, of: TenantName("acme"), placement: PlacementName("eu"))
    }

    var service: TransitService { TransitService(core: node.core, keys: node.services) }

    /// Returns whether the key is new.
    @discardableResult
    func create(_ type: TransitKeyType = .aes256, isDerived: Bool = false) async throws -> Bool {
        let key = try NewTransitKey(type, isDerived: isDerived)
        return try await service.create(name, in: mount, as: .success(key), context: node.context()).isNew
    }

    func configure(_ edit: (inout TransitCommand.Change) -> Void) async throws {
        var change = TransitCommand.Change()
        edit(&change)
        _ = try await service.configure(name, change, idempotencyKey: [], in: node.context())
    }

    func delete() async throws { try await service.delete(name, idempotencyKey: [], in: node.context()) }

    func list() async throws -> [String] {
        try await service.list(in: mount, of: name.key.tenant, placement: name.key.placement, context: node.context())
    }

    func encrypt(_ bytes: [UInt8], binding: TransitBinding = .unbound, version: UInt32 = 0) async throws
        -> VersionedBytes
    {
        let item = TransitPlaintext(bytes, binding: binding, version: version)
        let newKey = try NewTransitKey(.aes256, isDerived: false)
        let results = try await service.encrypt(
            [.success(item)], with: name, in: mount, newKey: .success(newKey), context: node.context())
        return try #require(results.first).get()
    }

    func decrypt(_ sealed: VersionedBytes, binding: TransitBinding = .unbound) async throws -> [UInt8] {
        let item = TransitCiphertext(sealed, binding: binding)
        let results = try await service.decrypt([.success(item)], with: name, in: node.context())
        return try #require(results.first).get()
    }

    func rewrap(_ sealed: VersionedBytes) async throws -> VersionedBytes {
        let item = TransitCiphertext(sealed, binding: .unbound)
        let results = try await service.rewrap([.success(item)], with: name, in: node.context())
        return try #require(results.first).get()
    }

    func sign(_ message: [UInt8]) async throws -> VersionedBytes {
        let results = try await service.sign(
            [.success(message)], options: SignatureOptions(), version: 0, with: name, in: node.context())
        return try #require(results.first).get()
    }

    func verify(_ message: [UInt8], signature: VersionedBytes) async throws -> Bool {
        let item = SignedMessage(message, proof: signature)
        let results = try await service.verify(
            signatures: [.success(item)], options: SignatureOptions(), with: name, in: node.context())
        return try #require(results.first).get()
    }
}

@Suite("The transit engine", .serialized, .timeLimit(.minutes(5)))
struct TransitServiceTests {
    private func run(_ body: (Federation, Caller) async throws -> Void) async throws {
        try await Federation.runAtHighestLevel { federation in
            try await body(federation, Caller(at: federation.nodes[0]))
        }
    }

    @Test func `a ciphertext opens only with its associated data, and a refused item spares its batch`() async throws {
        try await run { _, caller in
            let areNew = try await [caller.create(), caller.create()]
            #expect(areNew == [true, false])
            let binding = TransitBinding(context: [], associatedData: [7])
            let sealed = try await caller.encrypt([1, 2, 3], binding: binding)
            #expect(sealed.version == 1)

            let batch: TransitBatch<TransitCiphertext> = [
                .success(TransitCiphertext(sealed, binding: .unbound)),
                .success(TransitCiphertext(sealed, binding: binding)),
            ]
            let results = try await caller.service.decrypt(batch, with: caller.name, in: caller.node.context())
            try #require(results.count == 2)
            let rejected = await refusal { try results[0].get() }
            #expect(rejected?.code == .ciphertextRejected)
            #expect(try results[1].get() == [1, 2, 3])
        }
    }

    @Test func `a derived key requires a context, and opens a ciphertext only with its own`() async throws {
        try await run { _, caller in
            try await caller.create(isDerived: true)
            let missing = await refusal { try await caller.encrypt([1]) }
            #expect(missing?.code == .invalidRequest)

            let own = TransitBinding(context: [1], associatedData: [])
            let other = TransitBinding(context: [2], associatedData: [])
            let sealed = try await caller.encrypt([1], binding: own)
            let opened = try await caller.decrypt(sealed, binding: own)
            #expect(opened == [1])
            let rejected = await refusal { try await caller.decrypt(sealed, binding: other) }
            #expect(rejected?.code == .ciphertextRejected)
        }
    }

    @Test func `an encryption creates its key only for a caller who may create keys`() async throws {
        try await run { federation, caller in
            try await federation.allow([.group(.use), .group(.read)])
            let denied = await refusal { try await caller.encrypt([1]) }
            #expect(denied?.code == .permissionDenied)
            let before = try await caller.list()
            #expect(before.isEmpty)

            try await federation.allow([.group(.use), .group(.read), .action(.createKey)])
            let opened = try await caller.decrypt(caller.encrypt([1]))
            #expect(opened == [1])
            let after = try await caller.list()
            #expect(after == ["orders"])
        }
    }

    @Test func `a rewrap moves a ciphertext to the new version, and a floor shuts out the old one`() async throws {
        try await run { _, caller in
            try await caller.create()
            let old = try await caller.encrypt([1])
            _ = try await caller.service.rotate(caller.name, idempotencyKey: [], in: caller.node.context())
            // The answer to a rotation does not wait long for the holders, so the version may still be pending.
            try await eventually("version 2 encrypts") { try await caller.encrypt([1]).version == 2 }
            let outdated = await refusal { try await caller.encrypt([1], version: 1) }
            #expect(outdated?.reason == .versionNotPrimary)
            let new = try await caller.rewrap(old)
            #expect(new.version == 2)

            try await caller.configure { $0.floor = KeyVersionNumber(2) }
            let belowFloor = await refusal { try await caller.decrypt(old) }
            #expect(belowFloor?.reason == .belowFloor)
            let opened = try await caller.decrypt(new)
            #expect(opened == [1])
        }
    }

    @Test func `a signature fits only its message, and a signing key does not encrypt`() async throws {
        try await run { _, caller in
            try await caller.create(.ed25519)
            let signature = try await caller.sign([1])
            let fits = try await [caller.verify([1], signature: signature), caller.verify([2], signature: signature)]
            #expect(fits == [true, false])
            let error = await refusal { try await caller.encrypt([1]) }
            #expect(error?.reason == .wrongPurpose)
        }
    }

    @Test func `a key is deleted only once its settings allow it, and its name is free then`() async throws {
        try await run { _, caller in
            try await caller.create()
            let sealed = try await caller.encrypt([1])
            let protected = await refusal { try await caller.delete() }
            #expect(protected?.code == .invalidKeyState)

            try await caller.configure { $0.allowsDeletion = true }
            try await caller.delete()
            let left = try await caller.list()
            #expect(left.isEmpty)

            let isNew = try await caller.create()
            #expect(isNew)
            let rejected = await refusal { try await caller.decrypt(sealed) }
            #expect(rejected?.code == .ciphertextRejected)
        }
    }
}
