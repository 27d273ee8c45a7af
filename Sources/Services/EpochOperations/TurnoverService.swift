import Audit
package import KeyModel
import KeyReplication
package import RemnantOperations
package import ServiceCore

/// Where the epochs of a placement stand.
package struct TurnoverStatus: Sendable {
    package let record: LifecycleRecord
    /// Those whose key a holder may have.
    package let epochs: [Epoch]
    package let holders: [Holder]
    /// The minimum audit retention in force, in milliseconds.
    package let auditRetention: Int64
    /// The region that works without the other one. No epoch begins meanwhile.
    private let loneRegion: String?

    init(_ view: KeyView) {
        record = view.lifecycle
        epochs = view.openEpochs
        holders = view.holders
        auditRetention = view.auditRetention.minimum
        loneRegion = view.placement?.mode.aloneIn
    }

    /// Whether every holder has wiped all but the one key that is to stay.
    package var isComplete: Bool {
        epochs.count == 1 && epochs[0].state == .active && epochs[0].number > record.outgoingEpoch
    }

    /// The nodes that have yet to receive the epoch's key, confirm the rewrap, or confirm their wipe.
    package func awaited(by epoch: Epoch) -> [String] {
        if epoch.state == .retired { return epoch.wipes.filter { $0.confirmedAt == nil }.map(\.node) }
        if let loneRegion, epochs.count == 1, !isComplete {
            return holders.filter { $0.region != loneRegion }.map(\.node)
        }
        let done = epoch.isNeeded ? epoch.receipts.map(\.replica) : epoch.rewrapConfirmations
        let open = holders.filter { !done.contains($0.replica) }
        // The lost disk of a node that is back stays a holder until all voters are, and nobody can bring it back.
        let present = open.filter { old in !holders.contains { $0.node == old.node && $0.replica > old.replica } }
        return (present.isEmpty ? open : present).map(\.node)
    }
}

/// Shows and configures the turnover of a placement's epochs.
package struct TurnoverService: Sendable {
    let core: NodeCore
    private let remnants: RemnantKeeper

    package init(core: NodeCore, remnants: RemnantKeeper) {
        self.core = core
        self.remnants = remnants
    }

    /// As a quorum confirms it.
    package func turnoverStatus(of placement: String, in context: RequestContext) async throws(KMSError)
        -> TurnoverStatus
    {
        try await core.serve(.describeEpochs, in: context) { call in
            TurnoverStatus(try await core.admitToPlacement(placement, call: &call).view)
        }
    }

    /// Has the epoch key replaced now, and with it every tenant key if asked.
    package func requestTurnover(
        of placement: String, tenantKeys: Bool, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> TurnoverStatus {
        let effect = EpochEffect.turnover(withTenantKeys: tenantKeys)
        return try await manageEpochs(of: placement, effect: effect, idempotencyKey: idempotencyKey, in: context) { _ in
            .requestTurnover(tenantKeys: tenantKeys)
        }
    }

    /// Changes the settings that are given, in milliseconds.
    package func configureTurnover(
        of placement: String, epochPeriod: Int64?, backupRetention: Int64?, auditRetention: Int64? = nil,
        idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> TurnoverStatus {
        let effect = EpochEffect.configured(
            epochPeriod: epochPeriod, backupRetention: backupRetention, auditRetention: auditRetention)
        return try await manageEpochs(
            of: placement, effect: effect, idempotencyKey: idempotencyKey, in: context
        ) { view in
            // An older program could not read the entry, and would halt.
            if auditRetention != nil {
                try FeatureLevel.require(FeatureLevel.guardedEvidence, inForce: view.featureLevel)
            }
            return .configure(
                epochPeriod: epochPeriod, backupRetention: backupRetention, auditRetention: auditRetention)
        }
    }

    /// Records the caller's word that the disk of a former holder is destroyed.
    package func attestWipe(
        of node: String, incarnation: UInt32, in placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> TurnoverStatus {
        let effect = EpochEffect.diskAttested(node: node, incarnation: incarnation)
        return try await manageEpochs(of: placement, effect: effect, idempotencyKey: idempotencyKey, in: context) {
            view in
            let wipe = view.lifecycle.formerHolders.map(\.wipe).last {
                $0.node == node && $0.incarnation == incarnation
            }
            guard let wipe else {
                let advice =
                    view.holders.contains(where: { $0.node == node })
                    ? "; \(node) is still a holder: if it is permanently lost, first abandon it with "
                        + "`claviger node remove \(node)`" : ""
                throw KMSError(
                    reason: .notFound(.formerHolder),
                    "there is no such former holder: see `claviger placement epochs \(placement)`" + advice)
            }
            // A node that rejoined with its stores has a new incarnation, and the same disk.
            if let leftover = await remnants.leftover(at: node, of: try PlacementName(placement)) {
                throw Self.refusalToAttest(leftover, at: node, of: placement)
            }
            return .attestWipe(replica: wipe.replica, by: context.principal)
        }
    }

    private static func refusalToAttest(_ leftover: Leftover, at node: String, of placement: String) -> KMSError {
        let (what, advice) =
            switch leftover {
            case .remnant: ("a remnant", "see `claviger doctor`")
            case .epochKey: ("an epoch key", "try again once it serves the placement, or destroy its disk")
            }
        return KMSError(
            reason: .replicaStillNeeded,
            "node \(node) keeps \(what) of placement \(placement), which can open destroyed keys: \(advice)")
    }

    private func manageEpochs(
        of placement: String, effect: EpochEffect, idempotencyKey: [UInt8], in context: RequestContext,
        command: (KeyView) async throws -> LifecycleCommand
    ) async throws(KMSError) -> TurnoverStatus {
        try await core.serve(.manageEpochs, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            call.record.effect = .epoch(effect)
            try await core.proposer.propose(
                .lifecycle(command(runtime.view)), idempotencyKey: idempotencyKey, call: &call)
            return TurnoverStatus(runtime.view)
        }
    }
}
