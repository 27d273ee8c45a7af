package import KeyModel

/// A change that takes access away.
package enum Withdrawal: Sendable {
    /// The state of the key rules out uses of one version. Nil stands for all that its row has ruled out.
    case keyState(Key, only: KeyVersionNumber?)
    /// Somebody has lost a right on the key.
    case keyRights(Key)
    /// The publication has ended, or has other terms.
    case publication(Key, partner: String)
    /// The placement has removed a partner.
    case partner(String)
    /// A caller may no longer come in.
    case caller
    /// A policy allows less.
    case policy
    /// A secret, or some of its versions, are deleted or destroyed.
    case secret
    /// A cache policy allows less, or a key has lost a name by which caches know it.
    case caching
    /// A setting that only the holders enforce is stricter.
    case setting
    /// Leases of database accounts have ended.
    case leases
    /// The directory has changed. `mayHitNode` says that the change may have revoked or removed a node.
    case federation(mayHitNode: Bool)
    /// These nodes were given up without their word.
    case abandonment([String])
    /// An authority has left a file of trusted ones.
    case authority
    /// These custodians have lost their role, or have another key. Nil if the former ones are not known.
    case custodians([String]?)
    /// The topology no longer names these operators.
    case operators([String])
    /// A node has a new root key, which its former seals do not open.
    case seals
}

/// Knows what a withdrawal does not stop at once. Commands, the console and reports all ask `remainders(after:)`.
///
/// The facts are those of the key, tenant or placement that the withdrawal is about. Dates are milliseconds since 1970.
package struct Reach: Sendable {
    package let now: Int64
    /// The nodes that should have the change, and have not confirmed it.
    package var silentNodes: [String] = []
    /// Those of them whose replicas a recovery has given up.
    package var fencedNodes: Set<String> = []
    /// The longest age that caches were ever allowed, in milliseconds.
    package var longestCacheAge: Int64 = 0
    /// The Kubernetes clusters that are on record for the keys.
    package var clusters: [KubernetesRecord] = []
    /// Further records, whose names the caller may not learn.
    package var hiddenClusters: [KubernetesRecord] = []
    package var publishedKeys: [Key] = []
    /// The copies of partners' keys.
    package var copies: [Key] = []
    package var grants: [Grant] = []
    package var leases: [AccountLease] = []
    package var hasSecrets = false
    package var hasReleasableKeys = false
    package var policies: [Policy] = []
    /// Those that may have something of the key or the secret, or else all.
    package var wrappedAnswers: [WrappedAnswer] = []
    /// In these three, nil stands for no end.
    package var secretIDEnds: [Int64?] = []
    package var appRoleTokenEnds: [Int64?] = []
    package var tokenEndsByMethod: [String: Int64?] = [:]
    package var legacies: [Legacy] = []
    /// The rights without which some kinds of legacies were left out.
    package var missingRights: [Action] = []

    let lifecycle: LifecycleRecord
    /// A holder that is cut off goes by the `maxStaleness` that it knows, which may be a former one.
    let staleness: Int64

    /// Without a rule, the facts are about the federation.
    package init(now: Int64, rule: Placement? = nil, lifecycle: LifecycleRecord = LifecycleRecord()) {
        self.now = now
        self.lifecycle = lifecycle
        staleness = max(rule?.maxStaleness ?? 0, lifecycle.settings.formerStaleness)
    }

    /// All that may still serve. The switch has no default, so that a new withdrawal needs an answer.
    package func remainders(after withdrawal: Withdrawal) -> [Remainder] {
        switch withdrawal {
        case .keyState(let key, let number):
            remainders(ofStateOf: key, only: number) + (number == nil ? endedPublications(of: key) : [])
        case .keyRights(let key):
            holders + cachesFromNow + wrapped() + clusterCaches(for: key.versions) + releases(of: key)
        case .publication(let key, let partner): holders + remainders(ofPublicationOf: key, to: partner)
        case .partner(let partner):
            holders + cachesFromNow + copies(at: partner, of: publishedKeys) + keptMaterial(partner, publishedKeys)
                + ownCopies(from: partner)
        case .caller: holders + keptByCallers + accounts(endWithCaller: true) + legaciesOfCallers
        case .policy:
            [holders, keptByCallers, wrapped(), accounts(endWithCaller: false), liveGrants, publications].flatMap(
                \.self)
        case .secret: holders + wrapped() + [Self.knownValues(of: "the secret")]
        case .caching: holders + cachesFromNow + publishedKeys.flatMap(copiesOfCachedKey)
        case .setting: holders + earlierLogins
        case .leases: accounts(endWithCaller: true)
        case .federation(let mayHitNode): nodes + (mayHitNode ? [Self.clients] : [])
        case .abandonment(let names): names.sorted().map(Self.abandoned)
        case .authority: [Self.formerAuthority]
        case .custodians(let names): (names?.sorted() ?? [""]).map(Self.formerCustodian)
        case .operators(let names): names.sorted().flatMap(rights(ofFormerOperator:))
        case .seals: [Self.formerSeals]
        }
    }

    // MARK: Nodes

    var holders: [Remainder] {
        silentNodes.sorted().map { node in
            // Fenced replicas that reach only each other confirm each other's state, so no staleness bounds them.
            guard !fencedNodes.contains(node) else {
                return Remainder(
                    .holder, node,
                    withoutEnd: "holder \(node) was given up by a recovery, and may serve the former state until it "
                        + "reaches a node that knows of that: keep it stopped, or let it reach one")
            }
            return Remainder(.holder, node, until: now + staleness) {
                "holder \(node) has not confirmed the change: if it is cut off, it may serve the former state until "
                    + "\($0), by the placement's maxStaleness"
            }
        }
    }

    /// Serving never requires the directory, so no staleness bounds this.
    private var nodes: [Remainder] {
        silentNodes.sorted().map { node in
            Remainder(
                .node, node,
                withoutEnd: "node \(node) has not confirmed the change, and may go on without it until it reaches the "
                    + "directory again: stop it, or take the rights away in its placements too")
        }
    }

    private static let clients = Remainder(
        .clients,
        withoutEnd:
            "clients do not learn that a node is shut out: they accept a node's certificate until it expires or "
            + "its authority is replaced")

    // MARK: What callers keep

    private var keptByCallers: [Remainder] { cachesFromNow + clusterCaches { _ in true } + fetched + secretIDs }

    private var cachesFromNow: [Remainder] {
        caches(until: CacheExposure(longestAge: longestCacheAge, staleness: staleness)?.end(after: now))
    }

    func caches(until end: Int64?) -> [Remainder] {
        guard let end, end > now else { return [] }
        let remainder = Remainder(.caches, until: end) {
            "callers' caches may go on sealing and opening until \($0): restart them to end that sooner"
        }
        return [remainder]
    }

    private var fetched: [Remainder] {
        let keys = Remainder(
            .released, withoutEnd: "KMIP clients keep the keys that they have fetched, without an end: replace those")
        return (hasReleasableKeys ? [keys] : []) + (hasSecrets ? [Self.knownValues(of: "a secret")] : [])
    }

    private static func knownValues(of secret: String) -> Remainder {
        Remainder(
            .secrets,
            withoutEnd: "whoever has read \(secret) keeps its value, without an end: change it where it is accepted")
    }

    /// A lease ends with the token that has made it, but no policy ends one.
    private func accounts(endWithCaller: Bool) -> [Remainder] {
        guard let end = leases.map(\.expiresAt).max() else { return [] }
        let remedy = endWithCaller ? "see `claviger lease list`" : "end them with `claviger lease revoke`"
        let text = "leased database accounts work until `claviger-database` has removed them"
        // Only a program that is down leaves an account beyond its lease, and nobody knows for how long.
        guard end > now else { return [Remainder(.accounts, withoutEnd: "\(text), which is overdue: \(remedy)")] }
        return [Remainder(.accounts, until: end) { "\(text), by \($0) if it is running: \(remedy)" }]
    }

    private var liveGrants: [Remainder] {
        let live = grants.filter { $0.expiresAt > now }
        guard let end = live.map(\.expiresAt).max() else { return [] }
        let remainder = Remainder(.grants, until: end) {
            "\(Report.counted(live.count, "grant")) may go on allowing what no policy forbids until \($0): see "
                + "`claviger grant list`"
        }
        return [remainder]
    }
}
