import Audit
import Cluster
package import KeyModel
import KeyReplication
import ServiceCore

/// Rotates the keys that still protect with a version that a revoked partner has. The call that revokes does so
/// itself, unless its node dies or the key is disabled at the time.
package struct RevocationRotator: Sendable {
    private let rotations: RotationService
    private let observe: @Sendable (any Error, PlacementName) -> Void

    package init(rotations: RotationService, observe: @escaping @Sendable (any Error, PlacementName) -> Void) {
        self.rotations = rotations
        self.observe = observe
    }

    /// Works for the placements that this node leads, until cancelled.
    package func run() async {
        await rotations.core.controlEach(pause: .seconds(2)) { runtime, _ in
            { await rotateDue(at: runtime) }
        }
    }

    private func rotateDue(at runtime: PlacementRuntime) async -> NextPass {
        guard runtime.status.isLeader, runtime.view.rules.stage == nil, runtime.view.damage == nil else {
            return .settled
        }
        var next = NextPass.settled
        for key in runtime.view.publishedKeys where key.isDueAfterRevocation && !Task.isCancelled {
            var context = rotations.core.ownContext
            // An RSA key takes seconds.
            context.deadline += .seconds(20)
            do throws(KMSError) {
                try await rotations.rotateAfterRevocation(key, at: runtime, in: context)
            } catch {
                observe(error, runtime.name)
                next = .soon
            }
        }
        return next
    }
}

extension RotationService {
    /// Asks no policy, because the rotation belongs to the revocation. `RotationController` activates a version that
    /// has to wait for more than a moment.
    func rotateAfterRevocation(_ key: Key, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError)
    {
        try core.recorder.requireWorking()
        try await core.serveOwnStep(.rotateKey, at: runtime, rule: "revocation", in: context) { call in
            call.record.describe(key.name)
            call.record.keyID = key.id.bytes
            call.record.effect = .key(.rotatedAfterRevocation)
            let cause: RotationCause = call.context.authentication == .ownStep ? .policy : .request
            let added = try await addVersion(
                to: key, expected: 0, cause: cause, at: runtime, idempotencyKey: [], call: &call)
            guard let number = added.value.pendingVersion?.number else { return }
            _ = try await complete(number, of: added, at: runtime, patience: .seconds(1), call: &call)
        }
    }
}

extension Key {
    /// Whether the key protects with a version that a revoked partner has, and a rotation could end that now.
    var isDueAfterRevocation: Bool {
        let takesVersion = isEnabled && (!isImported || isFromVault) && versions.count < Self.maximumVersions
        return protectsWithRevokedVersion && pendingVersion == nil && takesVersion
    }
}
