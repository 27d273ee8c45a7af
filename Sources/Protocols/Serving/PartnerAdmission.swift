import Cluster
import Identity
package import KeyModel
import KeyReplication
package import ServiceCore
import Synchronization
import Topology
package import Transport

/// Lets the callers of partners complete a handshake at the API port, and ends their connections when no placement of
/// this node knows their authority any more. It gives no rights: each call is checked against its own placement.
package final class PartnerAdmission: Sendable {
    /// A partner of one placement.
    private struct Known {
        let partner: Partner
        let bundle: TrustBundle
    }

    private struct Connections {
        var open: [UInt64: SecuredConnection] = [:]
        var nextNumber: UInt64 = 0
    }

    /// The longest time for which a connection outlives the removal of its partner. It serves no call meanwhile.
    private static let enforcementInterval = Duration.milliseconds(100)

    private let trustDomain: String
    private let placements: PlacementTable
    private let wallClock: @Sendable () -> Int64
    /// Saves parsing the same certificates for each handshake.
    private let parsed = Mutex<[PlacementName: (generations: [UInt64], partners: [Known])]>([:])
    private let connections = Mutex(Connections())

    /// - Parameter trustDomain: this federation's own, for which no partner's authority is ever asked.
    package init(trustDomain: String, core: NodeCore) {
        self.trustDomain = trustDomain
        placements = core.placements
        wallClock = core.wallClock
    }

    package var isInUse: Bool { placements.all.contains { $0.view.resourceCount(of: .partner) > 0 } }

    /// Asks only the authorities of the name's own trust domain, and those of each placement apart from the others.
    package func voucher(for leaf: [UInt8], named uri: String, through intermediates: [[UInt8]]) async
        -> ForeignVoucher?
    {
        guard let identity = try? SPIFFEID(uri), !identity.segments.isEmpty else { return nil }
        var asked: Set<[UInt8]> = []
        var keys: Set<String> = []
        var acceptances: Set<[UInt8]> = []
        var refusals: Set<[UInt8]> = []
        var jurisdictions: Set<String> = []
        for known in known() where known.partner.trustDomain == identity.trustDomain {
            guard asked.insert(known.partner.body).inserted else { continue }
            let region = known.partner.region(ofNode: identity.uri)
            guard let path = await known.bundle.path(ofClient: leaf, through: intermediates),
                path.scope.problem(vouchingFor: identity.uri, jurisdictions: { _ in region?.jurisdictions }) == nil
            else {
                guard let refusal = known.partner.rowDigest else { return nil }
                refusals.insert(refusal)
                continue
            }
            guard let acceptance = known.partner.digestOfCertificates(for: path.key) else { return nil }
            acceptances.insert(acceptance)
            // The revocation of an intermediate must reach its callers too.
            keys.formUnion([path.key] + path.intermediates)
            if let jurisdiction = path.scope.jurisdiction { jurisdictions.insert(jurisdiction) }
        }
        guard !keys.isEmpty, jurisdictions.count <= 1 else { return nil }
        return ForeignVoucher(
            trustDomain: identity.trustDomain, authorities: keys.sorted(), jurisdiction: jurisdictions.first,
            acceptances: acceptances, refusals: refusals)
    }

    package func admit(_ connection: SecuredConnection) throws(AdmissionRefusal) {
        // The connection is entered before it is judged, so that no removal falls between the two steps.
        let number = connections.withLock { connections in
            connections.nextNumber += 1
            connections.open[connections.nextNumber] = connection
            return connections.nextNumber
        }
        connection.onClose { self.connections.withLock { $0.open[number] = nil } }
        guard isVouchedFor(connection, by: known()) else {
            throw AdmissionRefusal("no placement of this node knows the authority of \(connection.uri)", isFinal: false)
        }
    }

    /// Ends the connections that have lost their partner or their authority's certificate, until cancelled.
    package func run(at core: NodeCore) async {
        let trigger = Trigger()
        core.cluster.watch { [self] _ in
            if connections.withLock({ !$0.open.isEmpty }) { trigger.fire() }
        }
        await trigger.run(pause: Self.enforcementInterval) { _ in
            let open = connections.withLock { Array($0.open.values) }
            let partners = known()
            for connection in open where !isVouchedFor(connection, by: partners) { connection.abort() }
            return .settled
        }
    }

    // MARK: Steps

    /// An outdated verdict would shut the connection out of that placement for good, so it ends the connection too.
    private func isVouchedFor(_ connection: SecuredConnection, by partners: [Known]) -> Bool {
        guard let voucher = connection.voucher else { return false }
        let caller = ForeignCaller(voucher)
        let now = wallClock()
        let verdicts = partners.map { caller.verdict(of: $0.partner, at: now) }
        return verdicts.contains(.accepted) && !verdicts.contains(.outdated)
    }

    /// The partners of all placements of this node. A backup of another federation can bring one with our own trust
    /// domain, and such a partner is left out.
    private func known() -> [Known] {
        let runtimes = placements.all
        return parsed.withLock { parsed in
            let former = exchange(&parsed, with: [:])
            for runtime in runtimes {
                let generations = runtime.view.partnerGenerations
                if let kept = former[runtime.name], kept.generations == generations {
                    parsed[runtime.name] = kept
                    continue
                }
                let partners = runtime.view.partners.filter { $0.trustDomain != trustDomain }.compactMap { partner in
                    let bundle = try? TrustBundle(der: partner.authorities.map(\.certificate))
                    return bundle.map { Known(partner: partner, bundle: $0) }
                }
                parsed[runtime.name] = (generations, partners)
            }
            return parsed.values.flatMap(\.partners)
        }
    }
}

extension ForeignCaller {
    /// The caller for whom a handshake has vouched.
    package init(_ voucher: ForeignVoucher) {
        self.init(
            trustDomain: voucher.trustDomain, authorities: voucher.authorities, acceptances: voucher.acceptances,
            refusals: voucher.refusals)
    }
}
