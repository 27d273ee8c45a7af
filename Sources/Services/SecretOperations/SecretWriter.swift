import Audit
import Bytes
import KeyModel
import KeyReplication
import MountOperations
import ServiceCore

/// Brings the change that one admitted call asks for into the log, with at most one effect for its idempotency key.
struct SecretWriter {
    let service: SecretService
    let name: SecretName
    let runtime: PlacementRuntime
    let context: RequestContext
    private let idempotency: Idempotency
    private let hasCallersKey: Bool
    /// Set where the change is part of the removal of this mount.
    var removedMount: Mount?
    /// Set for a command that the state machine accepts only once by itself. Thousands of idempotency records for such
    /// commands would push those of callers out.
    var isRepeatable = false
    /// What the decision of the present attempt rests on, besides the mount.
    var conditions: [SecretCommand.Condition] = []
    /// The value whose parts are in the store, or on their way there, and that is no version yet.
    private var uploaded: SealedValue?

    /// `request` describes what the caller has asked for, and must not contain a value.
    init(
        for name: SecretName, request: String, idempotencyKey: [UInt8], at runtime: PlacementRuntime,
        of service: SecretService, in context: RequestContext
    ) throws(KMSError) {
        self.service = service
        self.name = name
        self.runtime = runtime
        self.context = context
        idempotency = try service.core.proposer.idempotency(idempotencyKey, request: "secret\0\(name)\0\(request)")
        hasCallersKey = !idempotencyKey.isEmpty
    }

    private var core: NodeCore { service.core }
    private var table: ResourceTable { ResourceTable(of: runtime, at: core) }

    // MARK: - Proposing

    /// Proposes the change that `decide` returns, and asks again if what it rested on has changed. If `decide` returns
    /// nil, there is nothing to change.
    mutating func propose(
        call: inout Call, _ decide: (inout SecretWriter, inout Call) async throws -> SecretCommand.Change?
    ) async throws -> Written<CommandOutcome> {
        var attempts = 0
        while true {
            attempts += 1
            do {
                let written = try await attempt(call: &call, decide)
                if written.value.secretVersion?.id != uploaded?.id { discardUpload() }
                return written
            } catch {
                guard let refused = error as? KMSError, Self.isOvertaken(refused), .now < context.deadline,
                    !Task.isCancelled
                else {
                    discardUpload()
                    throw error
                }
                call.requireOwnRecord()
                call.record.change = nil
                // Patches of one secret take turns, and the pause keeps the same writer from losing every time.
                if attempts > 1 {
                    try? await Task.sleep(for: .microseconds(Int.random(in: 0...min(attempts, 25) * 2000)))
                }
            }
        }
    }

    private mutating func attempt(
        call: inout Call, _ decide: (inout SecretWriter, inout Call) async throws -> SecretCommand.Change?
    ) async throws -> Written<CommandOutcome> {
        var transaction = ResourceTransaction(table)
        conditions = []
        let mount: Mount?
        let change: SecretCommand.Change?
        do {
            mount = try requireMount(in: &transaction)
            change = try await decide(&self, &call)
        } catch {
            // The call may be a retry, and its first attempt may have been followed by other changes.
            guard hasCallersKey, .now < context.deadline,
                let earlier = await table.earlierOutcome(of: idempotency, about: name.resourceID, in: context),
                earlier.refusal == nil
            else { throw error }
            call.record.effect = .call(.retry)
            return Written(earlier, token: runtime.appliedToken)
        }
        guard let mount else { throw KMSError.noMount(holding: name) }
        guard let change else { return Written(.accepted, token: runtime.appliedToken) }
        let required = transaction.conditions + conditions
        let command = SecretCommand(change, at: name.path, in: mount.path, of: name.tenant, if: required)
        let written = try await core.proposer.propose(
            .secret(command), idempotency: isRepeatable ? nil : idempotency, call: &call)
        if let version = written.value.secretVersion { call.record.keyVersion = UInt32(clamping: version.number) }
        return written
    }

    private func requireMount(in transaction: inout ResourceTransaction) throws(KMSError) -> Mount? {
        guard let removedMount else {
            let mount = try service.mounts.requireMount(holding: name.path, of: name.tenant, in: &transaction)
            return mount?.engine == .secrets ? mount : nil
        }
        try service.mounts.requireRemoval(of: removedMount, tenant: name.tenant, in: &transaction)
        return removedMount
    }

    private static func isOvertaken(_ error: KMSError) -> Bool {
        switch error.refusalReason {
        case .resourceChanged, .tenantKeyReplaced, .resourcePartsMissing, .tooManyUploads: true
        default: false
        }
    }

    // MARK: - Updates and values

    /// An update that changes nothing yet.
    func newUpdate() throws(KMSError) -> SecretCommand.Update {
        SecretCommand.Update(secretID: SecretID(high: try SecretID.tag(ofPath: name.path), low: try randomHalf()))
    }

    /// All attempts of one write share the high half, by which the state machine knows a version that it has made.
    func newVersionID() throws(KMSError) -> SecretID {
        let write = idempotency.requestDigest + Array(context.principal.utf8) + [0] + idempotency.key
        return SecretID(high: try SecretID.tag(of: write), low: try randomHalf())
    }

    func seal(_ plaintext: [UInt8]) async throws(KMSError) -> SealedValue {
        let id = try newVersionID()
        let dataKey = try table.newDataKey()
        let name = name
        return try await service.compute(bytes: plaintext.count, for: name) {
            try SealedValue(sealing: plaintext, as: id, of: name, under: dataKey)
        }
    }

    /// Uploads a value that does not fit into one entry beside `otherBytes`. The data key is wrapped last, so that no
    /// wrap waits through an upload.
    mutating func version(of sealed: SealedValue, besides otherBytes: Int = 0) async throws(KMSError)
        -> SecretCommand.NewVersion
    {
        let id = ResourceID(secretValue: sealed.id, of: name.tenant)
        let isInline = sealed.bytes.count + otherBytes <= ResourceLimits.partBytes
        if sealed.id != uploaded?.id { discardUpload() }
        if !isInline {
            uploaded = sealed
            let stored = runtime.view.uploads.first { $0.id == id }?.partCount ?? 0
            let missing = sealed.body.parts(of: sealed.bytes, for: id).filter { $0.number >= stored }
            try await table.upload(missing, in: context)
        }
        _ = try await core.tenantKeys.ensure(name.tenant, at: runtime, in: context)
        guard let tenantKey = runtime.view.tenant(name.tenant)?.current else {
            throw KMSError(.stale, "a restore has replaced the tenant during the call: retry")
        }
        let wrapper = KeyWrapper(core.materials, at: runtime)
        let value = SecretCommand.Value(
            dataKey: try wrapper.wrap(dataKey: sealed.dataKey, of: id, under: tenantKey.number),
            tenantKeyTag: tenantKey.wrapTag, body: sealed.body, bytes: isInline ? sealed.bytes : [])
        return SecretCommand.NewVersion(id: sealed.id, value: value)
    }

    /// Frees the upload's place, also when the caller has left. If that fails, the leader removes the parts after ten
    /// minutes. A last entry that is still on its way has either published the parts by then, or is refused.
    private mutating func discardUpload() {
        guard let sealed = exchange(&uploaded, with: nil) else { return }
        let change = SecretCommand.Change.discardUpload(value: sealed.id, sealed.body)
        let command = SecretCommand(change, at: name.path, in: "", of: name.tenant, if: [])
        Task { [core, runtime] in
            try? await core.proposer.proposeRepeatable(.secret(command), at: runtime, in: core.ownContext)
        }
    }

    private func randomHalf() throws(KMSError) -> UInt64 { try core.randomBytes(8).bigEndian(at: 0) }
}
