import Sovereignty

/// What a subscriber sends to one owner. The transport adds the public key for which material is sealed.
package struct PullRequest: Hashable, Sendable {
    /// The time between two pulls, in milliseconds.
    package static let interval: Int64 = 5000
    /// The most reports in one request. A subscriber with more subscriptions sends several requests.
    package static let maximumReports = 64

    /// The subscriber's placement.
    package var placement: PlacementName
    /// The present `servePlaintextAt` of that placement.
    package var servePlaintextAt: [String]
    package var reports: [SubscriptionReport]

    package init(placement: PlacementName, servePlaintextAt: [String], reports: [SubscriptionReport]) {
        self.placement = placement
        self.servePlaintextAt = servePlaintextAt
        self.reports = reports
    }

    /// Throws `invalidRequest` unless a subscriber can have made the request. The owner asks this first.
    package func check() throws(KMSError) {
        guard reports.count <= Self.maximumReports, reports.allSatisfy(\.isWellFormed),
            Jurisdictions.problem(servePlaintextAt) == nil
        else { throw KMSError(Refusal(.malformedPull)) }
    }
}

/// One state of a published key at its owner.
package struct KeyRevision: Hashable, Sendable {
    /// The serial of the publication.
    package var publication: UInt64
    /// The generation of the key.
    package var generation: UInt64

    package init(publication: UInt64, generation: UInt64) {
        self.publication = publication
        self.generation = generation
    }
}

/// What a subscriber says about one subscription. Its lists are in ascending order of their versions.
package struct SubscriptionReport: Hashable, Sendable {
    /// The last use of a version.
    package struct Use: Hashable, Sendable {
        package var version: KeyVersionNumber
        /// Milliseconds since 1970.
        package var lastUsed: Int64

        package init(version: KeyVersionNumber, lastUsed: Int64) {
            self.version = version
            self.lastUsed = lastUsed
        }
    }

    /// A version that the subscriber has destroyed.
    package struct VersionWipe: Hashable, Sendable {
        package var version: KeyVersionNumber
        package var dates: WipeDates

        package init(version: KeyVersionNumber, dates: WipeDates) {
            self.version = version
            self.dates = dates
        }
    }

    /// The name of the key at the owner.
    package var source: KeyName
    /// The serial of the subscription.
    package var subscription: UInt64
    /// Nil until an answer has named the key. From then on the name does not count.
    package var key: KeyID?
    /// False for a subscription that has halted or is wiped.
    package var wantsVersions = false
    package var wantsLease = false
    /// The versions whose material the subscriber has.
    package var held: [KeyVersionNumber] = []
    /// Set once every holder that can serve has `held`, and the states of this revision.
    package var confirmed: KeyRevision?
    package var uses: [Use] = []
    package var wipes: [VersionWipe] = []
    /// Set once the whole copy is destroyed, and no holder can serve from it.
    package var wholeWipe: WipeDates?

    package init(source: KeyName, subscription: UInt64) {
        self.source = source
        self.subscription = subscription
    }

    /// Only a subscription that has diverged keeps material and asks for no more.
    var hasDiverged: Bool { !wantsVersions && !held.isEmpty }

    var isWellFormed: Bool {
        let lists = [held, uses.map(\.version), wipes.map(\.version)]
        let dates = wipes.map(\.dates) + [wholeWipe ?? WipeDates()]
        let wantsNothing = !wantsVersions && !wantsLease && held.isEmpty
        return lists.allSatisfy(\.areAscendingVersions) && dates.allSatisfy(\.isWellFormed)
            && uses.allSatisfy { Milliseconds.isDate($0.lastUsed) } && (wholeWipe == nil || wantsNothing)
    }
}

/// What the owner says about one subscription. The transport adds the sealed material.
package struct PullAnswer: Hashable, Sendable {
    /// The numbers are in rows.
    package enum Status: UInt32, Hashable, Sendable, CaseIterable {
        case published = 1
        /// There is no such key, or it is not published to this partner.
        case unknown = 2
        /// The owner's rule no longer allows the partner's jurisdictions. The copy stops until it does again.
        case withheld = 3
        /// A restore or a recovery of the owner has ended the publication.
        case interrupted = 4
        case revoked = 5
        /// The owner has heard from a newer subscription of this partner.
        case superseded = 6
    }

    package var status: Status
    /// How far the owner's log was applied. A subscriber refuses an answer that is behind an earlier one.
    package var position: HistoryPosition
    /// Nil exactly for the status `unknown`.
    package var key: PublishedKey?
    /// Whether the owner has committed a lease of `key.terms.leaseLength` for this request.
    package var grantsLease = false
    /// Whether the owner has recorded the whole wipe with both of its dates, so that it needs no further report.
    package var acknowledgesWipe = false

    package init(status: Status, position: HistoryPosition, key: PublishedKey? = nil) {
        self.status = status
        self.position = position
        self.key = key
    }

    /// Throws `invalidRequest` unless an owner can have made the answer.
    package func check() throws(KMSError) {
        guard isWellFormed else { throw KMSError(Refusal(.malformedPull)) }
    }

    var isWellFormed: Bool {
        guard let key else { return status == .unknown && !grantsLease }
        let hasVersions = status != .revoked
        return status != .unknown && (status == .published || !grantsLease) && key.isWellFormed(hasVersions)
    }
}

/// All that a subscriber learns of a key besides its material.
package struct PublishedKey: Hashable, Sendable {
    /// Dates are milliseconds since 1970.
    package struct Version: Hashable, Sendable {
        package var state: KeyState
        /// Tells a version from one that got the same number after a restore.
        package var createdAt: Int64
        package var activatedAt: Int64?
        /// The end of imported material.
        package var expiresAt: Int64?

        package init(state: KeyState, createdAt: Int64, activatedAt: Int64?, expiresAt: Int64?) {
            self.state = state
            self.createdAt = createdAt
            self.activatedAt = activatedAt
            self.expiresAt = expiresAt
        }
    }

    package var id: KeyID
    package var algorithm: Algorithm
    package var purpose: KeyPurpose
    package var terms: PublicationTerms
    package var revision: KeyRevision
    package var isEnabled = false
    package var primary = KeyVersionNumber.first
    package var floor = KeyVersionNumber.first
    /// The key's own policy. A tenant's default stays behind, because its change is no new revision of the key.
    package var caching = CachePolicy.off
    /// By number, from 1. A partner whose publication is revoked learns of none.
    package var versions: [Version] = []

    package init(id: KeyID, algorithm: Algorithm, purpose: KeyPurpose, terms: PublicationTerms, revision: KeyRevision) {
        self.id = id
        self.algorithm = algorithm
        self.purpose = purpose
        self.terms = terms
        self.revision = revision
    }

    /// The key as a partner may see it under this publication.
    package init(_ key: Key, under publication: Publication) {
        let isRevoked = publication.state == .revoked
        let revision = KeyRevision(publication: publication.serial, generation: isRevoked ? 0 : key.generation)
        self.init(
            id: key.id, algorithm: key.algorithm, purpose: key.purpose, terms: publication.terms, revision: revision)
        guard !isRevoked else { return }
        isEnabled = key.isEnabled
        primary = key.primary
        caching = key.caching.policy ?? .off
        // A partial restore can leave the floor above the primary version.
        floor = min(key.floor, KeyVersionNumber(UInt32(Key.maximumVersions)))
        versions = key.versions.map {
            Version(state: $0.state, createdAt: $0.createdAt, activatedAt: $0.activatedAt, expiresAt: $0.expiry?.date)
        }
    }

    /// The most versions whose material one answer has for one key, so that they fit into a log entry.
    package static func maximumDelivered(of algorithm: Algorithm) -> Int { algorithm == .aes256 ? 128 : 4 }

    fileprivate func isWellFormed(_ hasVersions: Bool) -> Bool {
        let isPublishable = algorithm.purposes.contains(purpose) && purpose != .keyImport && !algorithm.isRaw
        guard isPublishable, (try? terms.validate()) != nil, versions.count <= Key.maximumVersions,
            caching.isWellFormed
        else { return false }
        let hasPrimary = primary >= .first && primary.rawValue <= versions.count
        return (hasVersions ? hasPrimary : versions.isEmpty) && floor >= .first && versions.allSatisfy(\.isWellFormed)
    }
}

extension PublishedKey.Version {
    fileprivate var isWellFormed: Bool {
        var dates = [createdAt, activatedAt ?? 0, expiresAt ?? 0]
        if case .pendingDestruction(let deadline, _) = state { dates.append(deadline) }
        return dates.allSatisfy(Milliseconds.isDate)
    }
}

extension [KeyVersionNumber] {
    /// Whether a key can have these versions, and each stands before the next.
    var areAscendingVersions: Bool {
        let isInRange = allSatisfy { $0 >= .first && $0.rawValue <= Key.maximumVersions }
        return isInRange && zip(self, dropFirst()).allSatisfy { $0 < $1 }
    }
}
