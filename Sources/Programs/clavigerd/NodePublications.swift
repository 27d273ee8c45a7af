import KeyModel
import KeyOperations
import KeyReplication
import Logging
import NodeEndpoints
import Raft
import ServiceCore
import Telemetry
import Transport

/// What a node does for published keys and copies without a caller.
struct NodePublications: Sendable {
    let links: PartnerLinks
    private let puller: SubscriptionPuller
    private let rotator: RevocationRotator

    init(core: NodeCore, keys: KeyServices, identity: TLSCredentials, metrics: MetricsRegistry, logger: Logger) {
        links = PartnerLinks(credentials: identity)
        puller = SubscriptionPuller(rotations: keys.rotations, transport: links) { problem, partner, placement in
            var metadata: Logger.Metadata = [LogKey.placement: "\(placement)", "partner": "\(partner)"]
            guard let problem else { return logger.notice("pulls from a partner succeed again", metadata: metadata) }
            metadata[LogKey.errorReason] = "\(problem)"
            logger.warning("pulls from a partner fail", metadata: metadata)
        }
        rotator = RevocationRotator(
            rotations: keys.rotations,
            observe: NodeControllers.reporter("rotation after a revocation", to: logger, core.failures))
        Self.registerOwnerMetrics(of: core.placements, in: metrics)
        Self.registerSubscriberMetrics(of: core.placements, in: metrics)
    }

    /// Works until cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await puller.run() }
            group.addTask { await rotator.run() }
            group.addTask { await links.run() }
        }
    }

    private static func registerOwnerMetrics(of placements: PlacementTable, in metrics: MetricsRegistry) {
        metrics.observe(MetricName.publications, help: "Active publications of keys to partners.") {
            placements.all.map { runtime in
                let publications = runtime.view.publishedKeys.filter { !$0.isDestroyed }.flatMap(\.publications)
                return MetricSample(Double(publications.count { $0.state == .active }), ["group": runtime.label])
            }
        }
        metrics.observe(MetricName.deliveredVersions, help: "Key versions sealed for partners.", isCounter: true) {
            placements.all.map { MetricSample(Double($0.pulls.counts.deliveredVersions), ["group": $0.label]) }
        }
    }

    private static func registerSubscriberMetrics(of placements: PlacementTable, in metrics: MetricsRegistry) {
        metrics.observe(MetricName.subscriptions, help: "Subscriptions to the keys of partners.") {
            let now = Node.wallClock()
            return placements.all.flatMap { runtime in
                let states = runtime.copies.map { $0.subscription.state(of: $0.copy, at: now) }
                return (states.isEmpty ? [] : Subscription.State.allCases).map { state in
                    MetricSample(
                        Double(states.count { $0 == state }), ["group": runtime.label, "state": state.rawValue])
                }
            }
        }
        metrics.observe(MetricName.leaseLeft, help: "The least share of a lease that is left among the copies.") {
            let now = Node.wallClock()
            return placements.all.map { runtime in
                let shares = runtime.copies.compactMap { $0.copy?.origin?.shareOfLeaseLeft(at: now) }
                return MetricSample(shares.reduce(1, min), ["group": runtime.label])
            }
        }
        metrics.observe(MetricName.pulls, help: "Pulls from partners that this node has sent.", isCounter: true) {
            placements.all.flatMap { runtime in
                let counts = runtime.pulls.counts
                return [("ok", counts.succeeded), ("failed", counts.failed)].map { result, count in
                    MetricSample(Double(count), ["group": runtime.label, "result": result])
                }
            }
        }
    }
}

extension PlacementRuntime {
    fileprivate var label: String { "\(group.rawValue)" }

    fileprivate var copies: [(subscription: Subscription, copy: Key?)] {
        view.subscriptions.compactMap { view.subscription(named: $0.name) }
    }
}

extension KeyOrigin {
    /// Nil before the first lease, and after the copy was wiped.
    fileprivate func shareOfLeaseLeft(at now: Int64) -> Double? {
        lease.map { isLeaseOver(at: now) ? 0 : Double($0.date - now) / Double(terms.leaseLength) }
    }
}
