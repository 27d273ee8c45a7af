import Bytes
import Crypto
import Logging
import Synchronization
import Telemetry

extension KMSPlugin {
    /// Looks at the key until it has been proved to work once; then the socket may be opened. The looks ask for what a
    /// quorum confirms, so that a restarted plugin never gives out the key_id of a holder that lags.
    package func prepare() async throws(CancellationError) {
        while !Task.isCancelled {
            await measuredCheck(confirmed: true)
            if case .good = condition.withLock({ $0.health }) { return }
            try? await Task.sleep(for: timing.patience)
        }
        throw CancellationError()
    }

    /// Keeps the condition true until cancelled.
    package func run() async {
        while !Task.isCancelled {
            try? await Task.sleep(for: timing.refresh)
            if !Task.isCancelled { await measuredCheck(confirmed: false) }
        }
    }

    /// An API server hardly ever calls Encrypt or Decrypt, so only these checks show early that the nodes are slow.
    private func measuredCheck(confirmed: Bool) async {
        let started = ContinuousClock.now
        await check(confirmed: confirmed)
        metrics.checkDuration.observe(.now - started)
    }

    /// Looks at the key, and proves it if it changed or if the last proof is old or failed.
    ///
    /// - Parameter caller: when the call that needs this stops waiting. That its time was short says nothing about the
    ///   key.
    package func check(confirmed: Bool, deadline caller: ContinuousClock.Instant? = nil) async {
        var before = condition.withLock { $0 }
        let own = ContinuousClock.now + timing.callTimeout
        let deadline = min(caller ?? own, own)
        do throws(UpstreamError) {
            let seen = try await upstream.describe(confirmed: confirmed, deadline: deadline)
            if !confirmed, before.requiresQuorum(for: seen) { return await check(confirmed: true, deadline: caller) }
            if before.isContradicted(by: seen) {
                settle { $0.replace(with: seen, askedAt: before) }
                before = condition.withLock { $0 }
                guard before.isInUse(seen) else { return }
            }
            guard seen.isEnabled else { throw UpstreamError(.disabled, "the key is disabled") }
            let isDue = before.verifiedAt.map { ContinuousClock.now - $0 >= timing.proof } ?? true
            var proof: ContinuousClock.Instant?
            if !before.isInUse(seen) || isDue || before.health != .good {
                try await upstream.prove(seen, sample: random(), deadline: deadline)
                proof = .now
            }
            settle { $0.found(seen, provedAt: proof, askedAt: before) }
        } catch {
            // The caller went away; that says nothing about the key.
            guard !Task.isCancelled, caller == nil || error.kind != .deadline else { return }
            guard error.kind == .versionRetired else { return settle { $0.failed(error) } }
            // Holders differ for a moment after a rotation, so a quorum is asked. If they still differ then, the next
            // look will tell, and until the last proof is too old the key counts as good.
            if !confirmed { return await check(confirmed: true, deadline: caller) }
            if before.health != .good { settle { $0.failed(error) } }
        }
    }

    func settle(_ change: (inout PluginCondition) -> Void) {
        let (before, after) = condition.withLock { condition in
            let before = condition
            change(&condition)
            return (before, condition)
        }
        if after.identifier != before.identifier, let key = after.key {
            if let former = before.key, !key.hasMaterial(of: former) { logLoss(of: former, successor: key) }
            if before.key == nil, let resolved = key.resolvedAlias {
                logger.notice(
                    "alias resolved", metadata: ["key.alias": "\(resolved.alias)", "key.name": "\(resolved.keyName)"])
            }
            logger.notice(
                "key in use",
                metadata: [
                    LogKey.keyID: "\(after.identifier)", LogKey.keyVersion: "\(key.version)",
                    "key.id.hash": "\(Self.hash(of: after.identifier))",
                ])
        }
        guard after.health != before.health else { return }
        switch after.health {
        case .starting: break
        case .good: logger.notice("the key works")
        case .troubled(let reason):
            logger.warning("the key cannot be checked", metadata: [LogKey.errorReason: "\(reason)"])
        case .unusable(let reason):
            logger.error("the key must not be used", metadata: [LogKey.errorReason: "\(reason)"])
        }
    }

    private func logLoss(of lost: UpstreamKey, successor: UpstreamKey) {
        let cause =
            if successor.key != lost.key {
                "the key was created again under the same name"
            } else if successor.creationTimes[lost.version] != nil {
                "the key was restored or recovered without version \(lost.version), and then rotated again"
            } else {
                "the key was restored or recovered without version \(lost.version), or that version was destroyed"
            }
        let nextStep =
            "do not restart any API server: wait until each one has called Encrypt for a new seed, "
            + "then rewrite all encrypted objects"
        let identifier = KeyIdentifier.make(lost)
        metrics.lostVersions.add()
        logger.error(
            "the key version in use is lost; objects written with it are readable only until their API server restarts",
            metadata: [
                LogKey.errorReason: "\(cause)", "next.step": "\(nextStep)", "lost.key.id": "\(identifier)",
                "lost.key.id.hash": "\(Self.hash(of: identifier))", "lost.key.version": "\(lost.version)",
            ])
    }

    /// As the API server shows a key_id in its logs and metrics.
    static func hash(of identifier: String) -> String {
        "sha256:" + Hexadecimal.encode(SHA256.hash(data: Array(identifier.utf8)))
    }
}
