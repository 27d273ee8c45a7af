import Glibc
import KeyCrypto
import KeyModel
import Raft
import Storage

/// Values of the consensus formats, as running nodes make them.
enum ConsensusSamples {
    static let (one, two) = (ReplicaID(0x1_0001), ReplicaID(0x2_0001))
    static let hash = (0..<16).map { UInt8($0) }

    static let membership = Membership(
        voters: [one, two, ReplicaID(0x3_0001)], learners: [ReplicaID(0x4_0002)],
        votersOutgoing: [one], learnersNext: [ReplicaID(0x5_0001)], autoLeave: true)

    /// The second region is being replaced.
    static var membershipWithRegions: Membership {
        let three = ReplicaID(0x3_0001)
        var members = Membership(voters: [one, three], votersOutgoing: [one, two], autoLeave: true)
        members.regions = [RegionVoters("a", voters: [one]), RegionVoters("c", voters: [three])]
        members.regionsOutgoing = [RegionVoters("a", voters: [one]), RegionVoters("b", voters: [two])]
        return members
    }

    static let snapshot = Snapshot(
        metadata: SnapshotMetadata(position: LogPosition(term: Term(4), index: LogIndex(90)), membership: membership),
        data: [1, 2, 3])

    static let entries = [
        LogEntry(term: Term(6), index: LogIndex(42), payload: [0xAA, 0xBB]),
        LogEntry(term: Term(7), index: LogIndex(43)),
        LogEntry(
            term: Term(7), index: LogIndex(44), kind: .configurationChangeV2,
            payload: MembershipChange(changes: [.init(.addLearner, ReplicaID(0x6_0001))]).encoded()),
    ]

    static let append = Message(
        kind: .append, to: two, from: one, term: Term(7), logTerm: Term(6), index: LogIndex(41), entries: entries,
        commit: LogIndex(40))

    static let changes: [MembershipChange] = [
        .leaveJoint, MembershipChange(single: .init(.addVoter, one), context: [9]),
        MembershipChange(
            transition: .jointExplicit, changes: [.init(.addVoter, one), .init(.removeReplica, two)], context: [1, 2]),
        MembershipChange(changes: [.init(.addLearner, one), .init(.updateReplica, .none)]),
        MembershipChange(changes: [.init(.removeReplica, two)], regions: membershipWithRegions.regions),
        MembershipChange(changes: [.init(.addVoter, two)], regions: []),
    ]

    /// One of every kind that crosses the network.
    static var messages: [Message] {
        let kinds: [MessageKind] = [
            .propose, .appendResponse, .vote, .voteResponse, .heartbeat, .heartbeatResponse, .transferLeader,
            .timeoutNow, .readIndex, .readIndexResponse, .preVote, .preVoteResponse,
        ]
        let plain = kinds.map {
            Message(
                kind: $0, to: two, from: one, term: Term(7), index: LogIndex(3), reject: true, rejectHint: LogIndex(2),
                context: [4])
        }
        return plain + [append, Message(kind: .snapshot, to: two, from: one, term: Term(7), snapshot: snapshot)]
    }

    /// A group's rows as a snapshot's stream.
    static let rows: [TableRow] = [
        TableRow(key: [1], value: []), TableRow(key: [1, 0], value: [7, 7]),
        TableRow(key: [2], value: [UInt8](repeating: 3, count: 40)),
    ]

    static let descriptor = SnapshotDescriptor(
        metadata: snapshot.metadata, identifier: hash, totalBytes: 60, totalRows: 3, checksum: hash + hash)
}

/// Values of the key model, one of every form that stands in logs and tables.
struct KeySamples {
    let name: KeyName
    let key: Key
    let policy: Policy
    let tenant: Tenant
    let epoch: Epoch
    let placement: Placement

    static let regions = ["eu-west", "eu-central", "eu-north"].map {
        Region(name: $0, cloud: "aws", jurisdictions: ["EU"])
    }

    init() throws {
        name = try KeyName(parsing: "eu/acme/orders")
        let inTenant = Self.wrapped(.tenantKey(.first))
        let versions = [
            KeyVersion(number: .first, state: .active, wrapped: inTenant, createdAt: 1_000, activatedAt: 1_001),
            KeyVersion(
                number: KeyVersionNumber(2), state: .pendingDestruction(deadline: 9_000, compromised: true),
                wrapped: inTenant, createdAt: 2_000),
            KeyVersion(number: KeyVersionNumber(3), state: .destroyed, wrapped: nil, createdAt: 3_000),
        ]
        key = Key(
            id: KeyID(high: 1, low: 2), name: name, algorithm: .aes256, createdAt: 1_000, generation: 4,
            versions: versions, tags: [KeyTag(key: "team", value: "platform")])
        policy = Policy(
            name: "orders", version: 2,
            statements: [
                PolicyStatement(
                    id: "use", effect: .allow,
                    principals: [try PrincipalPattern(parsing: "spiffe://claviger.local/workload/*")],
                    actions: [.group(.use), .action(.tagKey)],
                    keys: KeySelector(
                        placement: name.placement, tenant: name.tenant, name: try NamePattern(parsing: "o*"),
                        tags: [KeyTag(key: "team", value: "platform")]),
                    conditions: [
                        ContextCondition(key: "k", test: .present), ContextCondition(key: "k", test: .equals("v")),
                        ContextCondition(key: "k", test: .prefix("")),
                    ])
            ], document: "# who may\n")
        tenant = Tenant(
            name: name.tenant,
            keys: [
                TenantKey(
                    number: .first, wrapped: Self.wrapped(.epoch(.first)), checkValue: ConsensusSamples.hash,
                    createdAt: 900)
            ])
        epoch = Epoch(
            number: .first, state: .active, keyCheckValue: ConsensusSamples.hash,
            receipts: [EpochReceipt(replica: 65537, region: "eu-west", digest: [1])], tenantKeys: 1, createdAt: 800,
            activatedAt: 850)
        placement = Placement(
            name: name.placement, allowedJurisdictions: ["EU"], leaderPreference: ["eu-west"], maxStaleness: 30_000)
    }

    static func wrapped(_ wrapping: WrappedKeyMaterial.Wrapping) -> WrappedKeyMaterial {
        WrappedKeyMaterial(bytes: [1, 2, 3, 4], wrapping: wrapping)
    }

    private static func holder(_ node: UInt16) -> Holder {
        Holder(
            replica: UInt64(node) << 16 | 1, node: "n\(node)", region: regions[Int(node - 1) % 3].name,
            jurisdictions: ["EU"], sealingKey: [1])
    }

    /// One of every kind, in an order in which they are accepted.
    var commands: [KeyCommand] {
        let create = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: 1), name: name, algorithm: .aes256, wrapped: Self.wrapped(.tenantKey(.first)),
            tags: [KeyTag(key: "a", value: "1")])
        let next = Placement(name: name.placement, version: 2, allowedJurisdictions: ["EU"], maxStaleness: 5_000)
        let bodies: [KeyCommand.Body] = [
            .initialize(placement: placement, regions: Self.regions, holders: [1, 2, 3].map(Self.holder)),
            .admitHolder(Self.holder(4)), .beginEpoch(.first, keyCheckValue: [9]),
            .recordReceipt(.first, replica: ReplicaID(node: 1).rawValue, digest: [1]),
            .recordReceipt(.first, replica: ReplicaID(node: 2).rawValue, digest: [1]),
            .recordReceipt(.first, replica: ReplicaID(node: 3).rawValue, digest: [1]), .activateEpoch(.first),
            .putTenantKey(
                KeyCommand.PutTenantKey(
                    tenant: name.tenant, number: .first, wrapped: Self.wrapped(.epoch(.first)), checkValue: [5])),
            .createKey(create), .rotateKey(name, expected: 1, wrapped: Self.wrapped(.tenantKey(.first))),
            .activateVersion(name, KeyVersionNumber(2)), .disableKey(name), .enableKey(name),
            .setTags(name, [KeyTag(key: "x", value: "")]), .putPolicy(policy), .deletePolicy(name: "gone"),
            .beginEpoch(EpochNumber(2), keyCheckValue: [9]), .retireEpoch(EpochNumber(2)),
            .updatePlacement(next, regions: Self.regions), .removeHolder(replica: ReplicaID(node: 4).rawValue),
            .raiseFeatureLevel(1),
        ]
        return bodies.enumerated().map { position, body in
            KeyCommand(
                body,
                header: CommandHeader(
                    proposedAt: 1_000 + Int64(position), principal: "spiffe://claviger.local/operator/ann",
                    idempotency: position % 2 == 0 ? Self.token(position) : nil))
        }
    }

    private static func token(_ position: Int) -> Idempotency {
        Idempotency(key: [UInt8(truncatingIfNeeded: position)], requestDigest: ConsensusSamples.hash)
    }

    /// One of every kind, in an order in which they are accepted.
    var directoryCommands: [DirectoryCommand] {
        let nodes = (1...3).map { number in
            DirectoryNode(
                name: "n\(number)", number: UInt16(number), incarnation: 1, region: Self.regions[number - 1].name,
                storeID: ConsensusSamples.hash, sealingKey: [1], peerEndpoint: "a:1", apiEndpoint: "a:2")
        }
        var renewed = nodes[0]
        renewed.incarnation = 2
        let bodies: [DirectoryCommand.Body] = [
            .bootstrap(
                cluster: ConsensusSamples.hash, regions: Self.regions, nodes: nodes,
                operators: ["spiffe://claviger.local/operator/*"]),
            .putRegion(Region(name: "us-east", cloud: "gcp", jurisdictions: ["US"])), .putPlacement(placement),
            .putGroup(DirectoryGroup(id: 2, placement: name.placement, replicas: [65537, 131_073, 196_609])),
            .setGroupReplicas(id: 2, replicas: [131_073, 196_609]), .renewNode(renewed),
            .registerNode(
                DirectoryNode(
                    name: "n9", number: 9, incarnation: 1, region: "us-east", storeID: ConsensusSamples.hash,
                    sealingKey: [], peerEndpoint: "b:1", apiEndpoint: "b:2")), .removeNode(number: 9),
            .raiseFeatureLevel(FeatureLevel.highest), .setOperators(["spiffe://claviger.local/operator/ann"]),
            .putPolicy(policy), .deletePolicy(name: policy.name),
        ]
        return bodies.map { DirectoryCommand($0, header: CommandHeader(proposedAt: 5, principal: "x")) }
    }
}

/// Randomness that is none: the same bytes at every call, so that seeds are the same in every process.
struct FixedRandom: RandomSource {
    var seed: UInt64

    func fill(_ buffer: UnsafeMutableRawBufferPointer) throws(CryptoError) {
        var source = Randomness(seed: seed)
        for place in buffer.indices { buffer[place] = UInt8(truncatingIfNeeded: source.next()) }
    }
}

/// Keys that everybody knows, and what was sealed under them.
struct CryptoSamples {
    static let cluster = [UInt8](repeating: 7, count: 16)
    static let keyID = (0..<16).map { UInt8(0xA0 + $0) }
    static let secret = (0..<32).map { UInt8(0x40 + $0) }
    static let scope = WrapScope.keyVersion(placement: "eu", tenant: "acme", keyID: keyID, version: 3, tenantKey: 2)
    static let tenantScope = WrapScope.tenantKey(placement: "eu", tenant: "acme", tenantKey: 2, epoch: 1)
    static let sealLabel = "claviger/fuzz/1"
    static let replica: UInt64 = 0x1_0001
    static let plaintext = Array("a message".utf8)

    let hierarchy: KeyHierarchy
    let wrappingKey: SharedSecret
    let versionKey: SharedSecret
    let seal: DevFileSeal
    let keys: NodeKeys
    let associatedData: AssociatedData

    /// Made once: the seal and the node's keys want files, which are gone again when this returns.
    static let shared: Result<CryptoSamples, any Error> = Result { try CryptoSamples() }

    private init() throws {
        hierarchy = try KeyHierarchy(cluster: Self.cluster, random: FixedRandom(seed: 1))
        wrappingKey = try Self.key(2)
        versionKey = try Self.key(3)
        associatedData = try AssociatedData(
            cluster: Self.cluster, placement: "eu", tenant: "acme", keyID: Self.keyID, version: 3,
            context: EncryptionContext([(key: "purpose", value: "backup")]))
        var template = Array("/tmp/claviger-fuzz-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            throw CryptoError.fileFailure(operation: "mkdtemp", path: "/tmp", errno: errno)
        }
        let directory = template.withUnsafeBytes { String(decoding: $0.dropLast(), as: UTF8.self) }
        defer {
            for file in ["seal", NodeKeys.fileName] { unlink("\(directory)/\(file)") }
            rmdir(directory)
        }
        seal = try DevFileSeal(path: directory + "/seal", isProduction: false, random: FixedRandom(seed: 4))
        keys = try NodeKeys(directory: directory, seal: seal, random: FixedRandom(seed: 5))
    }

    private static func key(_ seed: UInt64) throws -> SharedSecret {
        SharedSecret(try FixedRandom(seed: seed).secret(KeyHierarchy.keySize))
    }

    static func secretBytes() throws(CryptoError) -> SecretBytes {
        var copy = secret
        return try SecretBytes(wiping: &copy)
    }

    /// A cipher of its own for each use: it is not thread-safe.
    static func cipher() throws -> MessageCipher { try MessageCipher(incarnation: 1, random: FixedRandom(seed: 6)) }

    var delivery: EpochDelivery {
        EpochDelivery(
            cluster: Self.cluster, placement: "eu", epoch: 1, sender: 0x2_0001, receiver: Self.replica,
            receiverPublicKey: keys.publicKey, senderCertificate: [1], receiverCertificate: [2])
    }
}
