import Backup
package import ClientAPI
import FoundationEssentials
package import KeyModel
package import NIOCore
import SwiftProtobuf

/// Has one holder merge, discard or restore a source. What a person must bring first is thrown as a `SourceObstacle`.
package struct SourceTransfer {
    private let client: FailoverClient
    private let placement: String
    private let node: String
    /// The signatures of a remnant's own approvers.
    private let approvals: [Claviger_V1_RemnantApproval]
    private let timeout: TimeAmount

    package init(
        _ client: FailoverClient, placement: String, node: String, approvals: [Claviger_V1_RecoverRequest.Approval],
        timeout: TimeAmount
    ) {
        self.client = client
        self.placement = placement
        self.node = node
        self.approvals = approvals.map { given in
            .with {
                $0.publicKey = given.publicKey
                $0.signature = given.signature
            }
        }
        self.timeout = timeout
    }

    /// `takingSecrets` are names as `placement/tenant/path`.
    package func merge(_ files: SourceFiles, takingSecrets: [String], isRehearsal: Bool) async throws -> MergeReport {
        let name = try files.name()
        var request = request(for: name, files: files, isRehearsal: isRehearsal)
        request.takeSecrets = takingSecrets
        let begun: Claviger_V1_StartMergeResponse = try await opening(files) { shares in
            request.shares = try shares.map { Data(try $0.file()) }
            return try await call(.startMerge, request)
        }
        var report = MergeReport(of: name, isRehearsal: isRehearsal)
        report.missingApprovals =
            try begun.missingApprovals + begun.remnantRequest.missing(of: name, isRehearsal: isRehearsal)
        let manifest = try files.backupManifest()
        for number in 0..<begun.chunks {
            var part = Claviger_V1_MergeChunkRequest()
            part.session = begun.session
            part.number = number
            if case .backup(let archive, _, _) = files, let manifest, number < manifest.chunks.count {
                part.chunk = try await RestoreTransfer(client, archive, timeout: timeout).chunk(
                    Int(number), of: manifest)
            }
            report.take(try await call(.mergeChunk, part))
        }
        return report
    }

    /// The report lists what only the source has, as far as it can be read. `files` is nil for a source that is on the
    /// placement's record, and damaged or not at hand. Waiting for that one would take the whole time limit.
    package func discard(_ name: SourceName, files: SourceFiles?, isRehearsal: Bool) async throws -> MergeReport {
        var report = MergeReport(of: name, isRehearsal: isRehearsal)
        report.unreadable = "its files are damaged or not at hand"
        do {
            if let files { report = try await merge(files, takingSecrets: [], isRehearsal: true) }
        } catch  where !Task.isCancelled {
            // A source that nobody can open must still be discardable. The node checks the caller's rights again.
            report.unreadable = "\(error)"
        }
        report.isDiscard = true
        report.isRehearsal = isRehearsal
        let reply: Claviger_V1_DiscardSourceResponse = try await awaitingApprovers {
            try await call(.discardSource, request(for: name, files: files, isRehearsal: isRehearsal))
        }
        report.missingApprovals =
            try reply.missingApprovals + reply.remnantRequest.missing(of: name, isRehearsal: isRehearsal)
        return report
    }

    /// Restores the whole placement. With `replace`, from feature level 6 on, its present rows become a remnant first.
    @discardableResult
    package func restore(_ files: SourceFiles, as options: Claviger_V1_StartRestoreRequest) async throws
        -> RestoreTransfer.Findings
    {
        var request = options
        request.giveWay = options.replace
        return try await opening(files) { shares in
            switch files {
            case .backup(let archive, let manifest, _):
                try await RestoreTransfer(client, archive, timeout: timeout)
                    .restore(manifest, shares: shares, node: node, as: request)
            case .remnant(let name): try await restore(remnant: name, as: request)
            }
        }
    }

    private func restore(remnant name: SourceName, as options: Claviger_V1_StartRestoreRequest) async throws
        -> RestoreTransfer.Findings
    {
        var request = options
        request.remnant = name.description
        request.placement = placement
        request.approvals = approvals
        var begun: Claviger_V1_StartRestoreResponse = try await call(.startRestore, request)
        begun.missingApprovals += try begun.remnantRequest.missing(of: name, isRehearsal: options.rehearsal)
        guard !begun.session.isEmpty else { return RestoreTransfer.Findings(missingApprovals: begun.missingApprovals) }
        for number in 0..<begun.chunks {
            var part = Claviger_V1_ChunkRequest()
            part.session = begun.session
            part.number = number
            let _: Claviger_V1_ChunkResponse = try await call(.writeChunk, part)
        }
        let end = Claviger_V1_FinishBackupRequest.with { $0.session = begun.session }
        return RestoreTransfer.Findings(begun, try await call(.finishRestore, end))
    }

    private func request(for name: SourceName, files: SourceFiles?, isRehearsal: Bool) -> Claviger_V1_SourceRequest {
        var request = Claviger_V1_SourceRequest()
        request.placement = placement
        request.source = name.description
        if case .backup(_, let manifest, _) = files { request.manifest = Data(manifest) }
        request.approvals = approvals
        request.rehearsal = isRehearsal
        return request
    }

    /// Tries the shares of this backup. If they are too few, it lets the node try its own epoch keys.
    private func opening<Value>(_ files: SourceFiles, by open: ([EpochShare]) async throws -> Value) async throws
        -> Value
    {
        guard case .backup(_, _, let given) = files, let manifest = try files.backupManifest() else {
            return try await awaitingApprovers { try await open([]) }
        }
        let own = given.filter { manifest.epochs.contains($0.label.epoch) }
        for shares in own.isEmpty ? [[]] : [own, []] {
            do {
                return try await awaitingApprovers { try await open(shares) }
            } catch let error as ClientError where error.reason == "sharesRequired" {
                continue
            }
        }
        throw SourceObstacle.shares(required: manifest.required)
    }

    private func awaitingApprovers<Value>(_ body: () async throws -> Value) async throws -> Value {
        do {
            return try await body()
        } catch let error as ClientError where error.code == .approvalRequired {
            throw SourceObstacle.approvals(detail: error.message, request: nil)
        }
    }

    private func call<Response: Message>(_ method: MergeMethod, _ request: some Message) async throws -> Response {
        let watch = SessionWatch.start(of: node, client, timeout: timeout)
        defer { watch?.cancel() }
        return try await client.call(method, request, node: node, placement: placement, timeout: timeout)
    }

    private func call<Response: Message>(_ method: RestoreMethod, _ request: some Message) async throws -> Response {
        let watch = SessionWatch.start(of: node, client, timeout: timeout)
        defer { watch?.cancel() }
        return try await client.call(method, request, node: node, placement: placement, timeout: timeout)
    }
}

extension SourceFiles {
    fileprivate func backupManifest() throws -> BackupManifest? {
        if case .backup(_, let file, _) = self { try BackupManifest(file: file) } else { nil }
    }

    fileprivate func name() throws -> SourceName {
        switch self {
        case .backup(_, let file, _): SourceName(backup: try BackupManifest(file: file).id)
        case .remnant(let name): name
        }
    }
}

extension Claviger_V1_RemnantRequest {
    /// How many signatures of the remnant's own approvers are missing. Only a rehearsal goes on without them.
    fileprivate func missing(of name: SourceName, isRehearsal: Bool) throws(SourceObstacle) -> UInt32 {
        let count = required - min(approvals, required)
        guard count > 0, !isRehearsal else { return count }
        throw .approvals(
            detail: "\(name.phrase) has \(approvals) of \(required) approvals of its own approvers", request: text)
    }
}
