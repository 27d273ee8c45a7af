import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft

extension KeyService {
    /// Makes a key with its first version. Everything random happens here, before the log.
    package func createKey(
        _ text: String, algorithm: Algorithm, purpose: KeyModel.KeyPurpose? = nil, isExportable: Bool = false,
        tags: [KeyTag], idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await audited(.createKey, in: context) { record in
            let name = try KeyName(parsing: text)
            let runtime = try self.runtime(for: name, record: &record)
            try await self.waitUntilCurrent(context)
            try self.authorize(.createKey, AccessTarget(name, tags: tags), at: runtime, in: context, record: &record)
            let specification = KeySpecification(algorithm, purpose: purpose, isExportable: isExportable)
            try specification.check(featureLevel: runtime.view.featureLevel)
            return try await self.create(
                specification, name: name, material: try await self.generateMaterial(for: algorithm, of: name),
                tags: tags, at: runtime, idempotencyKey: idempotencyKey, in: context, record: &record)
        }
    }

    /// Writes a key of given material for a caller who may do so. `detail` is what else tells requests apart.
    func create(
        _ specification: KeySpecification, name: KeyName, material: SharedSecret, tags: [KeyTag],
        expiresAt: Int64? = nil, detail: String = "", at runtime: PlacementRuntime, idempotencyKey: [UInt8],
        in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> Written<Key> {
        try specification.check(featureLevel: runtime.view.featureLevel)
        let id = try newKeyID()
        let request = Self.request(toCreate: name, as: specification, tags: tags, expiresAt: expiresAt, detail: detail)
        let wrapGuard = runtime.view.wrapGuard
        return try await wrapping(material, as: .first, of: id, name, at: runtime, in: context) {
            wrapped throws(KMSError) in
            let body = try Self.command(
                toCreate: id, name, as: specification, wrapped: wrapped, tags: tags, expiresAt: expiresAt, at: runtime)
            return try await write(
                body, at: runtime, request: request, idempotencyKey: idempotencyKey, expectedGeneration: wrapGuard,
                in: context, record: &record)
        }
    }

    @inline(never)
    func newKeyID() throws(KMSError) -> KeyID {
        guard let id = KeyID(try randomBytes(16)) else { throw KMSError(.internalError, "no key id could be made") }
        return id
    }

    /// What the idempotency key of a creation stands for.
    static func request(
        toCreate name: KeyName, as specification: KeySpecification, tags: [KeyTag], expiresAt: Int64? = nil,
        detail: String = ""
    ) -> String {
        let request = "create\0\(name)\0\(specification.algorithm.rawValue)\0\(text(of: tags))"
        guard specification != KeySpecification(specification.algorithm) else { return request }
        return request + "\0\(specification.purpose.rawValue) \(specification.isExportable) \(expiresAt ?? 0) \(detail)"
    }

    @inline(never)
    static func command(
        toCreate id: KeyID, _ name: KeyName, as specification: KeySpecification, wrapped: WrappedKeyMaterial,
        tags: [KeyTag], expiresAt: Int64? = nil, at runtime: PlacementRuntime
    ) throws(KMSError) -> KeyCommand.Body {
        // An import that is repeated must not bring destroyed material back into the log.
        guard runtime.view.key(named: name)?.key.version(.first)?.state != .destroyed else {
            throw KMSError(.alreadyExists, "the key \(name) exists already; destroyed keys keep their names")
        }
        var command = KeyCommand.CreateKey(
            id: id, name: name, algorithm: specification.algorithm, wrapped: wrapped, tags: tags)
        (command.specification, command.expiresAt) = (specification, expiresAt)
        return .createKey(command)
    }

    /// Wraps a new version and writes it; once more where a turnover has replaced the tenant's key in between.
    func wrapping(
        _ material: SharedSecret, as number: KeyVersionNumber, of id: KeyID, _ name: KeyName,
        at runtime: PlacementRuntime, in context: RequestContext,
        write: (WrappedKeyMaterial) async throws(KMSError) -> Written<Key>
    ) async throws(KMSError) -> Written<Key> {
        let wrapper = KeyWrapper(materials, at: runtime)
        while true {
            let tenantKey = try await ensureTenant(name.tenant, at: runtime, in: context)
            do throws(KMSError) {
                return try await write(
                    wrapper.wrap(material, as: number, of: id, tenant: name.tenant, under: tenantKey))
            } catch {
                guard error.code == .stale, runtime.view.tenant(name.tenant)?.current?.number != tenantKey
                else { throw error }
            }
        }
    }

    /// The key as it is here, or with `confirmed` as a quorum has it now.
    package func describeKey(_ text: String, confirmed: Bool, in context: RequestContext) async throws(KMSError) -> Key
    {
        try await audited(.describeKey, in: context) { record in
            let name = try KeyName(parsing: text)
            let runtime = try self.runtime(for: name, record: &record)
            try await self.waitUntilCurrent(context)
            if confirmed { try await self.confirm(runtime, in: context) }
            let found = await self.find(name, at: runtime, in: context)
            try self.authorize(
                .describeKey, AccessTarget(name, tags: found?.tags ?? []), at: runtime, in: context, record: &record)
            guard let key = found else { throw KMSError(.keyNotFound, "there is no key \(name)") }
            record.keyID = key.id.bytes
            return key
        }
    }

    /// Keys of a placement in the order of their names, those whose full name begins with `prefix`.
    package func listKeys(prefix: String, after: String?, limit: Int, in context: RequestContext) async throws(KMSError)
        -> KeyPage
    {
        try await audited(.listKeys, in: context) { record in
            let scope = try KeyListScope(parsing: prefix)
            record.placement = scope.placement.rawValue
            let runtime = try self.runtime(of: scope.placement)
            try self.checkJurisdiction(of: context, in: scope.placement, record: &record)
            try await self.waitUntilCurrent(context)
            try self.checkOpen(runtime, in: runtime.view.rules.stage, to: context, record: &record)
            let page = try KeyPage(
                of: runtime.view, prefix: scope.prefix, after: after, limit: min(max(limit, 1), 1000),
                isVisible: self.listFilter(at: runtime, in: context))
            // Who may see a part is not refused the whole; who may see nothing learns that, and not that there is
            // nothing.
            if page.keys.isEmpty, page.next == nil, after == nil {
                try self.authorize(.listKeys, scope.target, at: runtime, in: context, record: &record)
            }
            record.decision = .allow
            return page
        }
    }

    /// Whether the caller may see a key in a list: each is decided by itself.
    private func listFilter(at runtime: PlacementRuntime, in context: RequestContext) -> (KeyEntry) -> Bool {
        let visibility = visibility(.listKeys, at: runtime, in: context)
        return { visibility.shows($0.target) }
    }

    /// Stops all use of a key, or allows it again.
    package func setEnabled(
        _ isEnabled: Bool, key text: String, expected: UInt64 = 0, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        let action: Action = isEnabled ? .enableKey : .disableKey
        return try await audited(action, in: context) { record in
            let (runtime, key) = try await self.changeable(text, action, in: context, record: &record)
            let written = try await self.write(
                isEnabled ? .enableKey(key.name) : .disableKey(key.name), at: runtime,
                request: "\(action.rawValue)\0\(key.name)", idempotencyKey: idempotencyKey,
                expectedGeneration: try await self.guarded(expected, key, at: runtime, in: context) {
                    $0.isEnabled == isEnabled
                }, in: context, record: &record)
            self.materials.forget(key.id)
            return written
        }
    }

    /// Replaces all tags of a key.
    package func setTags(
        _ tags: [KeyTag], key text: String, expected: UInt64 = 0, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await audited(.tagKey, in: context) { record in
            let (runtime, key) = try await self.changeable(text, .tagKey, in: context, record: &record)
            let request = "tags\0\(key.name)\0\(Self.text(of: tags))"
            return try await self.write(
                .setTags(key.name, tags), at: runtime, request: request, idempotencyKey: idempotencyKey,
                expectedGeneration: try await self.guarded(expected, key, at: runtime, in: context) {
                    $0.tags == tags.sorted()
                }, in: context, record: &record)
        }
    }

    // MARK: Steps

    private static func text(of tags: [KeyTag]) -> String {
        tags.map { "\($0.key)=\($0.value)" }.joined(separator: "\0")
    }

    func changeable(_ text: String, _ action: Action, in context: RequestContext, record: inout AuditRecord)
        async throws(KMSError) -> (PlacementRuntime, Key)
    {
        let name = try KeyName(parsing: text)
        let runtime = try runtime(for: name, record: &record)
        try await waitUntilCurrent(context)
        let found = try await findForChange(name, at: runtime, in: context)
        try authorize(action, AccessTarget(name, tags: found?.tags ?? []), at: runtime, in: context, record: &record)
        guard let key = found else { throw KMSError(.keyNotFound, "there is no key \(name)") }
        record.keyID = key.id.bytes
        return (runtime, key)
    }

    /// The generation as the command is to carry it. Below the level that has a place for it in the log it is compared
    /// here, with what a quorum confirms now, and the command carries none. A repetition finds the key as it wants it,
    /// one generation on from the one that its caller saw.
    private func guarded(
        _ expected: UInt64, _ key: Key, at runtime: PlacementRuntime, in context: RequestContext,
        isAsWanted: (Key) -> Bool
    ) async throws(KMSError) -> UInt64 {
        guard expected != 0, runtime.view.featureLevel < FeatureLevel.guardedCommands else { return expected }
        try await confirm(runtime, in: context)
        let present = runtime.view.key(key.id)?.key ?? key
        guard present.generation == expected || present.generation == expected &+ 1 && isAsWanted(present) else {
            throw KMSError(.generationConflict, "the key changed meanwhile: its generation is \(present.generation)")
        }
        return 0
    }

    func write(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, request: String, idempotencyKey: [UInt8],
        expectedGeneration: UInt64 = 0, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> Written<Key> {
        let written = try await propose(
            body, at: runtime,
            idempotency: try idempotency(idempotencyKey, request: request.utf8), expected: expectedGeneration,
            in: context, record: &record)
        return try Self.key(of: written, record: &record)
    }

    @inline(never)
    static func key(of written: Written<CommandOutcome>, record: inout AuditRecord) throws(KMSError) -> Written<Key> {
        guard let key = written.value.key else { throw KMSError(.internalError, "the write had an unexpected outcome") }
        record.keyID = key.id.bytes
        return Written(key, token: written.token)
    }

    /// The entry that gives a tenant its first key, and the epoch under which that is wrapped.
    @inline(never)
    func firstKey(
        of name: TenantName, at runtime: PlacementRuntime, in context: RequestContext
    ) throws(KMSError) -> (payload: [UInt8], epoch: EpochNumber) {
        guard let epoch = runtime.view.epochStatus.current else {
            throw KMSError(.sealed, "placement \(runtime.name) has no active epoch key yet")
        }
        let wrapped = try KeyWrapper(materials, at: runtime).makeTenantKey(.first, of: name, under: epoch)
        let command = KeyCommand.PutTenantKey(tenant: name, number: .first, wrapped: wrapped)
        let header = CommandHeader(
            proposedAt: wallClock(), principal: context.principal,
            idempotency: try idempotency([], request: "tenant\0\(name)".utf8))
        return (KeyCommandCodec.encode(KeyCommand(.putTenantKey(command), header: header)), epoch)
    }

    /// The number of the tenant's newest key; makes the first one for a tenant that has none.
    func ensureTenant(_ name: TenantName, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError)
        -> TenantKeyNumber
    {
        if let current = runtime.view.tenant(name)?.current { return current.number }
        let (payload, epoch) = try firstKey(of: name, at: runtime, in: context)
        do throws(KMSError) {
            let applied = try await Self.submit(payload, to: runtime.group, of: cluster, deadline: context.deadline)
            _ = try Self.written(applied, at: runtime)
        } catch {
            if error.code == .generationConflict, runtime.view.epochStatus.current != epoch {
                return try await ensureTenant(name, at: runtime, in: context)
            }
            // Another call made it first; its entry is applied here, or ours would not have been refused.
            guard error.code == .alreadyExists else { throw error }
        }
        guard let made = runtime.view.tenant(name)?.current else {
            throw KMSError(.internalError, "the tenant has no key")
        }
        return made.number
    }
}
