import KeyModel
import KeyReplication

/// What the accepted entries of a placement say of its resources and grants.
/// It shares no code with the state machine.
struct ResourceHistory {
    /// A resource as its latest put left it.
    struct Known {
        var resource: Resource
        /// The true time from which it may expire; nil if it never may.
        var expirableFrom: UInt64?
        /// Whether an entry that may have deleted it has come since the rows were looked at.
        var mayHaveExpired = false
    }

    /// A data key that was deleted or replaced.
    struct Erasure {
        let key: SymbolicKey
        /// The last epoch whose key may lead to it.
        let epoch: EpochNumber
        /// Whether its kind starts a turnover for it.
        let isUrgent: Bool
    }

    /// Its bodies are in the store, and the next regular turnover erases its data keys.
    static let secret = ResourceKind(901, "secret", level: 5, [.backedUp, .blocksRemoval, .erasedWithNextEpoch])
    static let password = ResourceKind(902, "password", level: 5, [.backedUp, .inMemory])
    static let token = ResourceKind(903, "ticket", level: 5, [.inMemory, .deletedAtExpiry])
    static let kinds = [secret, password, token]
    /// One kind for each further set of traits that a shipped kind has, so that a new kind is played at once. They have
    /// numbers of their own, because the state machine reads the bodies of some shipped kinds.
    static let kindsOfShippedTraits: [ResourceKind] = ResourceKind.shipped.reduce(into: []) { found, shipped in
        let isKnown = (kinds + found).contains { $0.traits == shipped.traits }
        guard !isKnown, !shipped.has(.attachedToKey) else { return }
        found.append(ResourceKind(1000 + shipped.number.rawValue, "like-\(shipped.name)", level: 5, shipped.traits))
    }
    static let catalog = ResourceCatalog(ResourceKind.shipped + kinds + kindsOfShippedTraits)
    /// The shipped kinds `description`, `key-policy` and `object-id`.
    static let attachedKinds = [ResourceKindNumber(2), ResourceKindNumber(3), ResourceKindNumber(37)]
    static let certificate = ResourceKindNumber(38)
    static let credential = ResourceKindNumber(4)
    static let accessKey = ResourceKindNumber(5)
    /// Stands for the generation of a new key's attachment until rows show it, because the outcome does not.
    static let unseenGeneration = UInt64.max

    var known: [ResourceID: Known] = [:]
    var secrets = SecretHistory()
    var erasures: [Erasure] = []
    var highestGeneration: UInt64 = 0
    var currentEpoch = EpochNumber.first
    /// By payload: the true time at which a write was asked for.
    var askedAt: [[UInt8]: UInt64] = [:]
    /// By payload: whether a write that has an idempotency key was accepted.
    var wasAccepted: [[UInt8]: Bool] = [:]
    /// Whether an entry has changed resources since stored bodies were last read.
    var areBodiesUnchecked = false
    var createdKeys: Set<KeyID> = []
    /// Each key as the latest outcome has shown it, in runs with records of clusters.
    var keys: [KeyID: Key] = [:]
    /// The access keys of revoked credentials.
    var revoked: Set<Substring> = []
    /// By key, and then by their own ids.
    var grants: [KeyID: [String: KnownGrant]] = [:]

    /// Notes an accepted entry. True if it only got the answer of an earlier entry with its idempotency key.
    mutating func isRepeated(accepting payload: [UInt8]) -> Bool {
        guard let wasAcceptedBefore = wasAccepted[payload] else { return false }
        wasAccepted[payload] = true
        return wasAcceptedBefore
    }

    /// Notes that a resource is deleted, or gets `next` as its data key.
    mutating func dropDataKey(of id: ResourceID, for next: WrappedKeyMaterial? = nil) {
        guard let key = known[id]?.resource.dataKey?.inner, key != next?.inner else { return }
        erasures.append(Erasure(key: key, epoch: currentEpoch, isUrgent: !id.has(.erasedWithNextEpoch)))
    }

    /// Goes on from the rows that a restore or a recovery has left. Nothing is known of their deadlines.
    mutating func restart(from view: KeyView, epoch: EpochNumber) {
        let image = view.image()
        let resources = image.resources.filter { !$0.id.isOfSecret }
        secrets.restart(from: view)
        createdKeys = Set(image.keys.map(\.id))
        keys = Dictionary(uniqueKeysWithValues: image.keys.map { ($0.id, $0) })
        revoked = []
        grants = image.grants.mapValues { grants in
            grants.reduce(into: [:]) { $0[$1.id] = KnownGrant(grant: $1, createdAt: $1.createdAt...$1.createdAt) }
        }
        known = Dictionary(uniqueKeysWithValues: resources.map { ($0.id, Known(resource: $0, expirableFrom: 0)) })
        erasures = []
        highestGeneration = resources.map(\.generation).max() ?? 0
        currentEpoch = epoch
        areBodiesUnchecked = true
    }
}

extension ResourceID {
    /// Whether the resource's kind has the traits.
    func has(_ traits: ResourceKind.Traits) -> Bool { ResourceHistory.catalog.kind(kind)?.has(traits) == true }
}
