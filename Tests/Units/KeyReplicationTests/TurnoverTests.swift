import KeyModel
import KeyReplication
import Raft
import Testing

@Suite struct TurnoverTests {
    /// Makes wraps of the largest size, and none for one key.
    private struct Wrapper: KeyWrapping {
        var damaged: KeyID?

        func makeTenantKey(_: TenantKeyNumber, of: TenantName, under epoch: EpochNumber) -> WrappedKeyMaterial {
            ReplicaFixture.wrap(.epoch(epoch))
        }
        func rewrap(_: TenantKey, of: TenantName, under epoch: EpochNumber) -> WrappedKeyMaterial {
            ReplicaFixture.wrap(.epoch(epoch))
        }
        func rewrap(_: KeyVersion, of key: Key, under number: TenantKeyNumber) throws(KMSError) -> WrappedKeyMaterial {
            guard key.id != damaged else { throw KMSError(.corruption, "damaged") }
            return WrappedKeyMaterial(bytes: .init(repeating: 1, count: 1024), wrapping: .tenantKey(number))
        }
        func rewrapDataKey(of: Resource, under number: TenantKeyNumber) -> WrappedKeyMaterial {
            ReplicaFixture.wrap(.tenantKey(number))
        }
    }

    private let group = ReplicaFixture()
    private var view: KeyView { group.replica.view }
    private let name = ReplicaFixture.name

    init() throws {
        try group.applyAll()
        try group.apply(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
    }

    @Test("A key with more versions than fit an entry moves in parts, and a damaged one keeps its tenant key")
    func planner() throws {
        for number in 3...80 as ClosedRange<UInt32> {
            let generation = try #require(view.key(named: name)).key.generation
            try group.apply(.rotateKey(name, expected: generation, wrapped: ReplicaFixture.wrap(.tenantKey(.first))))
            try group.apply(.activateVersion(name, KeyVersionNumber(number)))
        }
        for id in 2...150 as ClosedRange<UInt64> { try group.apply(ReplicaFixture.create("eu/acme/k\(id)", id: id)) }
        try group.apply(.lifecycle(.requestTurnover(tenantKeys: true)))
        let epoch = EpochNumber(3)
        try group.apply(.beginEpoch(epoch, keyCheckValue: [9]))
        for holder in view.holders { try group.apply(.recordReceipt(epoch, replica: holder.replica, digest: [1])) }
        try group.apply(.activateEpoch(epoch))

        var planner = RewrapPlanner()
        for (wrapper, left) in [(Wrapper(damaged: KeyID(high: 0, low: 7)), 1), (Wrapper(), 0)] {
            for _ in 0..<30 {
                let body = KeyCommand.Body.maintenance(.rewrap(planner.next(in: view, by: wrapper)))
                #expect(KeyCommandCodec.encode(ReplicaFixture.command(body)).count < 16 * 1024)
                try group.apply(body)
            }
            #expect(view.versionCount(under: .first, of: name.tenant) == left)
            #expect(view.versionCount(under: TenantKeyNumber(2), of: name.tenant) == 229 - left)
            #expect(view.epoch(.first)?.tenantKeys == UInt64(left))
            #expect((planner.failure != nil) == (left > 0))
        }
    }

    @Test("A node that slept brings no deadline nearer, and changes of leaders lose no time")
    func timers() throws {
        var timers = [DeadlineTimer(), DeadlineTimer()]
        for place in timers.indices { #expect(timers[place].due(in: view, monotonic: 0, now: .max).isEmpty) }
        try group.apply(
            .lifecycle(
                .changeState(name, version: .first, .scheduleDestruction(wait: Milliseconds.day, evenIfUsed: false))))
        var minutes: Int64 = -1
        while !view.keysWithDeadline.isEmpty, minutes < 2000 {
            minutes += 1
            for place in timers.indices {
                let due = timers[place].due(
                    in: view, monotonic: 400 * Milliseconds.day + minutes * Milliseconds.minute, now: .max)
                for command in due where minutes / 7 % 2 == place {
                    let header = CommandHeader(proposedAt: .max, principal: "node")
                    _ = group.apply(payload: KeyCommandCodec.encode(KeyCommand(.maintenance(command), header: header)))
                }
            }
        }
        #expect((1440...1455).contains(minutes))
    }

    @Test("The numbers of algorithms in rows are fixed for ever")
    func algorithms() {
        let names = """
            aes-256 ed25519 ecdsa-p256 ecdsa-p384 ecdsa-p521 ecdsa-secp256k1 rsa-2048 rsa-3072 rsa-4096 ml-dsa-65 \
            ml-dsa-87 hmac-sha256 hmac-sha384 hmac-sha512 ecdh-p256 ecdh-p384 ecdh-p521 x25519 ml-kem-768 ml-kem-1024 \
            x-wing raw-aes-128 raw-aes-192 raw-aes-256 secret
            """
        let numbers = names.split(separator: " ").compactMap { Algorithm(rawValue: String($0)) }.map {
            Key(id: KeyID(high: 0, low: 1), name: name, algorithm: $0, createdAt: 0, versions: []).proto.algorithm
        }
        #expect(numbers == Array(1...25))
    }
}
