import Addressing
import Audit
import Cluster
import Files
import FoundationEssentials
package import Identity
package import KeyModel
import KeyReplication
package import ServiceCore

/// Describes a placement to other federations, and adds, lists and removes its partners. Changes require `putPolicy`
/// for the whole placement, because a partner's authority decides who stands behind the principals that policies name.
package struct PartnerService: Sendable {
    /// What a partner says of itself.
    package struct Declaration: Sendable {
        package var trustDomain: String
        /// Certificates in DER.
        package var authorities: [[UInt8]]
        package var federation: Partner.Federation?

        package init(trustDomain: String, authorities: [[UInt8]], federation: Partner.Federation?) {
            self.trustDomain = trustDomain
            self.authorities = authorities
            self.federation = federation
        }
    }

    private let core: NodeCore
    private let trustDomain: String
    private let ownAuthorities: @Sendable () -> TrustBundle

    package init(core: NodeCore, trustDomain: String, ownAuthorities: @escaping @Sendable () -> TrustBundle) {
        self.core = core
        self.trustDomain = trustDomain
        self.ownAuthorities = ownAuthorities
    }

    /// The placement as another federation would store it.
    package func describe(_ placement: String, in context: RequestContext) async throws(KMSError) -> Partner {
        try await core.serve(.getPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            call.record.effect = .read(.shown(.descriptionForPartners))
            try core.requireDirectory()
            guard let rule = runtime.view.placement?.placement else {
                throw KMSError(.noLeader, "placement \(runtime.name) is being set up")
            }
            return try Partner(
                name: runtime.name.rawValue, trustDomain: trustDomain,
                authorities: Self.authorities(in: ownAuthorities().shownToPartners(of: trustDomain)),
                federation: federation(of: rule), operatedUnder: rule.allowedJurisdictions, issuer: context.principal)
        }
    }

    /// Adds or renews a partner, and tells whether that has changed anything. Asking for a partner that exists in the
    /// same form needs no approval. Unless `fingerprint` is empty, the declaration must have it.
    package func add(
        _ name: String, as declaration: Declaration, operatedUnder: [String], fingerprint: String, in placement: String,
        idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<(partner: Partner, isChanged: Bool)> {
        try await core.serve(.putPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            let asked = try partner(name, declaration, operatedUnder: operatedUnder, issuer: context.principal)
            let expected = fingerprint.lowercased()
            guard expected.isEmpty || [expected, "sha256:" + expected].contains(asked.fingerprint) else {
                throw KMSError(
                    .invalidRequest,
                    "the partner's file has the fingerprint \(asked.fingerprint), and not the expected one: get the "
                        + "file again from the partner")
            }
            let request = "partner\0\(name)\0\(asked.fingerprint)\0\(asked.operatedUnder.joined(separator: ","))"
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: request, idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                try Self.put(asked, in: &transaction)
            }
            guard let made = runtime.view.partner(named: name), made.trustDomain == asked.trustDomain else {
                throw KMSError(.generationConflict, "the partner was added, and has been removed since")
            }
            return Written((partner: made, isChanged: written.value != 0), token: written.token)
        }
    }

    /// All partners of a placement, by name.
    package func list(in placement: String, in context: RequestContext) async throws(KMSError) -> [Partner] {
        try await core.serve(.getPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            call.record.effect = .read(.listed(.partners))
            return runtime.view.partners
        }
    }

    /// Removes a partner. This never waits for approval.
    package func remove(
        _ name: String, from placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.putPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            try runtime.view.check(partnerName: name)
            return try await ResourceTable(of: runtime, at: core).write(
                request: "remove partner\0\(name)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                guard let edit = PartnerEdit.removing(name, read: { transaction.resource($0) }) else {
                    throw KMSError(
                        reason: .notFound(.resource(kind: Partner.kindName)),
                        "placement \(runtime.name) has no partner \(name)")
                }
                try transaction.stage(edit)
                transaction.summary = .named(.partnerRemoved, name)
            }.token
        }
    }

    // MARK: Steps

    private static func put(_ asked: Partner, in transaction: inout ResourceTransaction) throws(KMSError) {
        guard let edit = try PartnerEdit.adding(asked, read: { transaction.resource($0) }), let stored = edit.partner
        else {
            transaction.summary = .event(.partnerPresent)
            return
        }
        let isNew = transaction.resource(Partner.id(named: asked.name)) == nil
        guard !isNew || transaction.runtime.view.resourceCount(of: .partner) < Partner.maximumCount else {
            throw KMSError(.quotaExceeded, "a placement has at most \(Partner.maximumCount) partners")
        }
        try transaction.stage(edit)
        transaction.summary = .partnerStored(
            trustDomain: stored.trustDomain, fingerprint: stored.fingerprint, isNew: isNew)
    }

    private func partner(_ name: String, _ declaration: Declaration, operatedUnder: [String], issuer: String)
        throws(KMSError) -> Partner
    {
        guard declaration.trustDomain != trustDomain || declaration.federation?.clusterID != core.clusterID else {
            throw KMSError(
                .invalidRequest,
                "this is the federation's own file, with its trust domain \(trustDomain) and its ID: use the file that "
                    + "the partner has made, in a federation with another trustDomain and cluster name")
        }
        guard declaration.trustDomain != trustDomain else {
            throw KMSError(
                .invalidRequest,
                "\(trustDomain) is the trust domain of this federation, and a partner could issue every identity in "
                    + "it: a partner requires another trustDomain in its topology")
        }
        guard declaration.federation?.clusterID != core.clusterID else {
            throw KMSError(
                .invalidRequest, "the partner has the ID of this federation: it requires a cluster name of its own")
        }
        // Parsing a bundle takes time with the square of its size.
        guard declaration.authorities.count <= Partner.maximumAuthorities else {
            throw KMSError(.invalidRequest, "a partner has 1 to \(Partner.maximumAuthorities) authorities")
        }
        let bundle = try Self.checked { () throws(LocatedError) in try TrustBundle(der: declaration.authorities) }
        let partner = try Partner(
            name: name, trustDomain: declaration.trustDomain, authorities: Self.authorities(in: bundle),
            federation: declaration.federation, operatedUnder: operatedUnder, issuer: issuer)
        try Self.checked { () throws(LocatedError) in
            try bundle.checkAsPartner(of: partner.trustDomain, beside: ownAuthorities())
        }
        for endpoint in partner.federation?.endpoints ?? [] {
            guard let place = try? HostPort(parsing: endpoint), HostPort.isHost(place.host) else {
                throw KMSError(.invalidRequest, "the partner's endpoint \(endpoint) is not host:port")
            }
        }
        return partner
    }

    /// Replicas can move to every region that the rule permits, so all of them are declared. Holders come first.
    private func federation(of rule: Placement) -> Partner.Federation {
        let state = core.directory.state
        let regions = state.regions.filter { rule.permits(region: $0) }
        let holders = state.groups(of: rule.name).flatMap(\.replicas).compactMap { state.node(replica: $0)?.name }
        let nodes = state.nodes.filter { node in !node.isRemoved && regions.contains { $0.name == node.region } }
        let ordered = nodes.filter { holders.contains($0.name) } + nodes.filter { !holders.contains($0.name) }
        return Partner.Federation(
            clusterID: core.clusterID, placement: rule.name, allowedJurisdictions: rule.allowedJurisdictions,
            servePlaintextAt: rule.servePlaintextAt, regions: regions,
            endpoints: Array(ordered.map(\.apiEndpoint).filter { !$0.isEmpty }.prefix(Partner.maximumEndpoints)))
    }

    private static func authorities(in bundle: TrustBundle) throws(KMSError) -> [Partner.Authority] {
        var authorities: [Partner.Authority] = []
        for anchor in bundle.anchors {
            let end = Int64(anchor.ends.timeIntervalSince1970) * 1000
            let certificate = try checked { () throws(LocatedError) in try anchor.der() }
            authorities.append(Partner.Authority(certificate: certificate, key: anchor.key, expiresAt: max(0, end)))
        }
        return authorities
    }

    private static func checked<Value>(_ body: () throws(LocatedError) -> Value) throws(KMSError) -> Value {
        do { return try body() } catch { throw KMSError(.invalidRequest, error.problem) }
    }
}
