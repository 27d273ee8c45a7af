package import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations

// Both sides of a pull read what another federation has written. The initializers here throw for what has no value in
// the model, and `check()` of the model judges the rest.

private var malformed: KMSError { KMSError(Refusal(.malformedPull)) }

extension SealedPull {
    package init(_ message: Claviger_V1_PullRequest) throws(KMSError) {
        guard message.reports.count <= PullRequest.maximumReports else { throw malformed }
        let request = PullRequest(
            placement: try PlacementName(message.subscriberPlacement), servePlaintextAt: message.servePlaintextAt,
            reports: try message.reports.map(SubscriptionReport.init))
        self.init(
            ownerPlacement: try PlacementName(message.placement), ownerCluster: Array(message.clusterID),
            subscriberCluster: Array(message.subscriberClusterID), recipient: Array(message.recipient),
            request: request)
    }

    package var message: Claviger_V1_PullRequest {
        var message = Claviger_V1_PullRequest()
        message.placement = ownerPlacement.rawValue
        message.clusterID = Data(ownerCluster)
        message.subscriberPlacement = request.placement.rawValue
        message.subscriberClusterID = Data(subscriberCluster)
        message.servePlaintextAt = request.servePlaintextAt
        message.recipient = Data(recipient)
        message.reports = request.reports.map(\.message)
        return message
    }
}

extension SubscriptionReport {
    fileprivate init(_ message: Claviger_V1_PullRequest.Report) throws(KMSError) {
        self.init(source: try KeyName(parsing: message.source), subscription: message.subscription)
        key = KeyID(message.keyID)
        guard key != nil || message.keyID.isEmpty else { throw malformed }
        wantsVersions = message.wantsVersions
        wantsLease = message.wantsLease
        held = message.held.map { KeyVersionNumber($0) }
        confirmed = message.hasConfirmed ? KeyRevision(message.confirmed) : nil
        uses = message.uses.map { Use(version: KeyVersionNumber($0.version), lastUsed: $0.lastUsed) }
        wipes = message.wipes.map { VersionWipe(version: KeyVersionNumber($0.version), dates: WipeDates($0)) }
        wholeWipe = message.hasWholeWipe ? WipeDates(message.wholeWipe) : nil
    }

    fileprivate var message: Claviger_V1_PullRequest.Report {
        var message = Claviger_V1_PullRequest.Report()
        message.source = source.description
        message.keyID = Data(key?.bytes ?? [])
        message.subscription = subscription
        message.wantsVersions = wantsVersions
        message.wantsLease = wantsLease
        message.held = held.map(\.rawValue)
        if let confirmed { message.confirmed = confirmed.message }
        message.uses = uses.map { use in
            var row = Claviger_V1_PullRequest.Use()
            row.version = use.version.rawValue
            row.lastUsed = use.lastUsed
            return row
        }
        message.wipes = wipes.map { $0.dates.message(version: $0.version.rawValue) }
        if let wholeWipe { message.wholeWipe = wholeWipe.message(version: 0) }
        return message
    }
}

extension WipeDates {
    fileprivate init(_ message: Claviger_V1_PullRequest.Wipe) {
        self.init(
            goneFromStores: message.hasGoneFromStores ? message.goneFromStores : nil,
            goneFromBackups: message.hasGoneFromBackups ? message.goneFromBackups : nil)
    }

    fileprivate func message(version: UInt32) -> Claviger_V1_PullRequest.Wipe {
        var message = Claviger_V1_PullRequest.Wipe()
        message.version = version
        if let goneFromStores { message.goneFromStores = goneFromStores }
        if let goneFromBackups { message.goneFromBackups = goneFromBackups }
        return message
    }
}

extension KeyRevision {
    fileprivate init(_ message: Claviger_V1_PullRevision) {
        self.init(publication: message.publication, generation: message.generation)
    }

    fileprivate var message: Claviger_V1_PullRevision {
        var message = Claviger_V1_PullRevision()
        message.publication = publication
        message.generation = generation
        return message
    }
}

extension SealedAnswer {
    package init(_ message: Claviger_V1_PullResponse.Answer) throws(KMSError) {
        guard let status = UInt32(exactly: message.status.rawValue).flatMap(PullAnswer.Status.init(rawValue:)) else {
            throw malformed
        }
        let position = HistoryPosition(generation: message.restoreGeneration, term: message.term, index: message.index)
        self.init(PullAnswer(status: status, position: position))
        if message.hasKey { answer.key = try PublishedKey(message.key) }
        answer.grantsLease = message.grantsLease
        answer.acknowledgesWipe = message.acknowledgesWipe
        material = message.material.map { Version(number: KeyVersionNumber($0.version), sealed: Array($0.sealed)) }
        if !message.failure.isEmpty { failure = KMSError.Code(rawValue: message.failure) ?? .internalError }
    }

    package var message: Claviger_V1_PullResponse.Answer {
        var message = Claviger_V1_PullResponse.Answer()
        message.status = .init(rawValue: Int(answer.status.rawValue)) ?? .unspecified
        message.restoreGeneration = answer.position.generation
        message.term = answer.position.term
        message.index = answer.position.index
        if let key = answer.key { message.key = key.message }
        message.grantsLease = answer.grantsLease
        message.acknowledgesWipe = answer.acknowledgesWipe
        message.material = material.map { version in
            var row = Claviger_V1_PullResponse.Material()
            row.version = version.number.rawValue
            row.sealed = Data(version.sealed)
            return row
        }
        message.failure = failure?.rawValue ?? ""
        return message
    }
}

extension PublishedKey {
    /// An action of a later release is left out, because nobody can ask for it here.
    fileprivate init(_ message: Claviger_V1_PullResponse.PublishedKey) throws(KMSError) {
        guard let id = KeyID(message.id), message.versions.count <= Key.maximumVersions else { throw malformed }
        guard let algorithm = Algorithm(rawValue: message.algorithm),
            let purpose = KeyPurpose(rawValue: message.purpose)
        else {
            throw KMSError(.invalidRequest, "the partner has published a kind of key that this release lacks: upgrade")
        }
        let actions = Set(message.actions.compactMap(Action.init(rawValue:)))
        self.init(
            id: id, algorithm: algorithm, purpose: purpose,
            terms: PublicationTerms(actions: Array(actions), leaseLength: message.leaseMs),
            revision: KeyRevision(message.revision))
        isEnabled = message.enabled
        primary = KeyVersionNumber(message.primaryVersion)
        floor = KeyVersionNumber(message.floor)
        caching = CachePolicy(maxAge: message.cache.maxAgeMs, maxMessages: message.cache.maxMessages)
        versions = try message.versions.map(Version.init)
    }

    fileprivate var message: Claviger_V1_PullResponse.PublishedKey {
        var message = Claviger_V1_PullResponse.PublishedKey()
        message.id = Data(id.bytes)
        message.algorithm = algorithm.rawValue
        message.purpose = purpose.rawValue
        message.actions = terms.actions.map(\.rawValue)
        message.leaseMs = terms.leaseLength
        message.revision = revision.message
        message.enabled = isEnabled
        message.primaryVersion = primary.rawValue
        message.floor = floor.rawValue
        if caching != .off { message.cache = caching.bounds }
        message.versions = versions.map(\.message)
        return message
    }
}

extension PublishedKey.Version {
    fileprivate init(_ message: Claviger_V1_PullResponse.Version) throws(KMSError) {
        let state: KeyState =
            switch message.state {
            case .pending: .preActive
            case .active: .active
            case .disabled: .suspended
            case .deactivated: .deactivated
            case .compromised: .compromised
            case .pendingDestruction:
                .pendingDestruction(deadline: message.destroyAfter, compromised: message.compromised)
            case .destroyed: .destroyed
            case .preActive: .awaitingActivation
            case .unspecified, .archived, .expired, .UNRECOGNIZED: throw malformed
            }
        self.init(
            state: state, createdAt: message.created, activatedAt: message.hasActivated ? message.activated : nil,
            expiresAt: message.hasExpires ? message.expires : nil)
    }

    fileprivate var message: Claviger_V1_PullResponse.Version {
        var message = Claviger_V1_PullResponse.Version()
        switch state {
        case .preActive: message.state = .pending
        case .active: message.state = .active
        case .suspended: message.state = .disabled
        case .deactivated: message.state = .deactivated
        case .compromised: message.state = .compromised
        case .destroyed: message.state = .destroyed
        case .awaitingActivation: message.state = .preActive
        case .pendingDestruction(let deadline, let isCompromised):
            message.state = .pendingDestruction
            message.destroyAfter = deadline
            message.compromised = isCompromised
        }
        message.created = createdAt
        if let activatedAt { message.activated = activatedAt }
        if let expiresAt { message.expires = expiresAt }
        return message
    }
}
