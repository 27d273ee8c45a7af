import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Publishes keys to partners, ends publications, and takes operators' word for partners' wipes.
package struct PublicationService: Sendable {
    /// A page ends with the key that takes it to this many publications.
    private static let pageSize = 100

    let rotations: RotationService
    private var core: NodeCore { rotations.core }

    /// Publishes a key, or changes the terms. Throws `approvalRequired` until the approvers have signed.
    package func publish(
        _ text: String, to partner: String, under terms: PublicationTerms, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> Written<PublicationStatus> {
        try await core.serve(.publishKey, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            try runtime.view.check(partnerName: partner)
            try terms.check()
            if key.isExportable { try key.checkCopyWouldWork(under: terms) }
            let written = try await core.propose(
                .publish(key.name, partner: partner, terms), at: runtime, idempotencyKey: idempotencyKey, call: &call)
            return Written(try status(of: key.id, to: partner, at: runtime), token: written.token)
        }
    }

    /// Ends a publication, and rotates the key if the partner has the version that protects.
    package func revoke(_ text: String, from partner: String, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> Written<PublicationStatus>
    {
        let (runtime, id) = try await core.serve(.revokePublication, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            try runtime.view.check(partnerName: partner)
            _ = try await core.propose(
                .revoke(key.name, partner: partner), at: runtime, idempotencyKey: idempotencyKey, call: &call)
            return (runtime, key.id)
        }
        if let key = runtime.view.key(id)?.key, key.publication(to: partner) == nil {
            var error = KMSError(Refusal(.notPublished, .key(key.name), .name(partner)))
            error.message += ". The open requests to publish it are now closed"
            throw error
        }
        if let key = runtime.view.key(id)?.key, key.isDueAfterRevocation {
            var shorter = context
            shorter.deadline -= context.remaining / 4
            // The revocation stands. The answer shows a rotation that is missing, and the leader makes up for it.
            try? await rotations.rotateAfterRevocation(key, at: runtime, in: shorter)
        }
        return Written(try status(of: id, to: partner, at: runtime), token: runtime.appliedToken)
    }

    /// Vouches for a partner's wipes of one key, or of all keys if `keyText` is empty. Returns how many of their
    /// versions are attested.
    package func attestWipe(
        by partner: String, of keyText: String, in placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> Written<Int> {
        try await core.serve(.manageEpochs, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            try runtime.view.check(partnerName: partner)
            let name = keyText.isEmpty ? nil : try KeyName(parsing: keyText)
            if let name {
                guard name.placement == runtime.name else {
                    throw KMSError(.invalidRequest, "the key must be one of placement \(runtime.name)")
                }
                call.record.describe(name)
            }
            let written = try await core.propose(
                .attestWipe(partner: partner, key: name), at: runtime, idempotencyKey: idempotencyKey, call: &call)
            let versions = runtime.view.publishedKeys.filter { $0.name == name ?? $0.name }.flatMap(\.versions)
            let count = versions.count { $0.delivery(to: partner)?.attestedBy.isEmpty == false }
            return Written(count, token: written.token)
        }
    }

    /// The publications of the keys under a prefix that the caller may list, by key and partner.
    package func list(prefix: String, after token: String, in context: RequestContext) async throws(KMSError)
        -> NamedPage<PublicationStatus>
    {
        try await core.serve(.listKeys, in: context) { call in
            call.record.effect = .read(.listed(.publications))
            let scope = try KeyListScope(parsing: prefix)
            let runtime = try await core.enter(.placement(scope.placement), reading: .quorumIfAvailable, call: &call)
            let page = try core.page(
                of: runtime.view.publishedKeys, in: scope, after: token, size: Self.pageSize, at: runtime, call: &call
            ) { ListedName(name: $0.name, target: AccessTarget($0), weight: $0.publications.count) }
            let partners = Set(page.items.flatMap(\.publications).map(\.partner))
            let pulls = await PullSurvey.take(
                of: partners, at: runtime, by: core, within: min(.seconds(1), context.remaining / 2))
            let statuses = page.items.flatMap { key in
                key.publications.map {
                    PublicationStatus($0, of: key, in: runtime.view, lastPull: pulls[$0.partner].receivedAt)
                }
            }
            return NamedPage(items: statuses, next: page.next, isPartial: page.isPartial)
        }
    }

    private func status(of id: KeyID, to partner: String, at runtime: PlacementRuntime) throws(KMSError)
        -> PublicationStatus
    {
        guard let key = runtime.view.key(id)?.key, let publication = key.publication(to: partner) else {
            throw KMSError(.stale, "the placement was restored during the call: retry it")
        }
        return PublicationStatus(publication, of: key, in: runtime.view)
    }
}

extension NodeCore {
    /// Proposes a caller's command about a publication or a subscription. Older programs could not read it.
    func propose(
        _ command: PublicationCommand, at runtime: PlacementRuntime, idempotencyKey: [UInt8], call: inout Call
    ) async throws(KMSError) -> Written<CommandOutcome> {
        try await requireFeatureLevel(FeatureLevel.publications, at: runtime, in: call.context)
        return try await proposer.propose(.publication(command), idempotencyKey: idempotencyKey, call: &call)
    }
}

extension Key {
    /// Throws if a copy under these terms would be useless, or would open only a part of what the key protects.
    fileprivate func checkCopyWouldWork(under terms: PublicationTerms) throws(KMSError) {
        guard !transit.isDerived else {
            throw KMSError(
                reason: .wrongPurpose,
                "\(name) is a derived key of the transit engine, and a copy would not be: publish a key that is not "
                    + "derived")
        }
        guard !versions.contains(where: { $0.isFromVault && $0.state != .destroyed }) else {
            throw KMSError(
                reason: .wrongPurpose,
                "\(name) has versions from Vault, whose ciphertexts and HMACs a copy could not check: rotate it, "
                    + "rewrap its data, and destroy those versions first")
        }
        // Every copy shows its public key, and the transit engine makes HMACs with every key.
        let fitting = PublicationTerms.publishableActions.filter { $0.unmetRequirement(of: self) == nil }
        let isUseful =
            fitting.contains { $0 != .getPublicKey && terms.allows($0) }
            || terms.actions.contains { fitting.contains($0) || $0 == .generateMac || $0 == .verifyMac }
        guard isUseful else {
            throw KMSError(
                reason: .wrongPurpose,
                "none of these actions fits \(name), which is \(algorithm.rawValue) with purpose \(purpose.rawValue): "
                    + "choose from \(fitting.map(\.rawValue).joined(separator: ", "))")
        }
    }
}
