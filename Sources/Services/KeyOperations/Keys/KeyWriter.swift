import Audit
import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

/// Proposes the commands that make or change one key, for a call that has been admitted.
package struct KeyWriter: Sendable {
    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// A key that is to be made.
    struct NewKey {
        let name: KeyName
        let specification: KeySpecification
        let tags: [KeyTag]
        /// Milliseconds since 1970; nil for material that does not expire.
        var expiresAt: Int64?
        /// What else tells two requests for this name apart.
        var detail = ""
        /// Nil for a random id.
        var id: KeyID?
        var attachments: [KeyAttachment] = []
        var object: ObjectRecord?
        var awaitsActivation = false
        var replaced: ReplacedObject?

        /// What the idempotency key of the creation stands for.
        var request: String {
            var request = "create\0\(name)\0\(specification.algorithm.rawValue)\0\(tags.requestText)"
            for attachment in attachments { request += "\0\(attachment.kind) \(NoteText.digest(of: attachment.body))" }
            guard specification != KeySpecification(specification.algorithm) else { return request }
            if specification.isReleasable { request += "\0releasable" }
            let purpose = specification.purpose.rawValue
            return request + "\0\(purpose) \(specification.isExportable) \(expiresAt ?? 0) \(detail)"
        }

        private var variableBytes: Int { attachments.reduce(tags.requestText.utf8.count) { $0 + $1.body.count } }

        @inline(never)
        func command(id: KeyID, wrapped: WrappedKeyMaterial, in view: KeyView) throws(KMSError) -> KeyCommand.Body {
            try name.checkAssignable()
            // An import that is repeated must not bring destroyed material back into the log.
            guard view.key(named: name)?.key.version(.first)?.state != .destroyed else {
                throw KMSError(.alreadyExists, "the key \(name) exists already; destroyed keys keep their names")
            }
            var command = KeyCommand.CreateKey(
                id: id, name: name, algorithm: specification.algorithm, wrapped: wrapped, tags: tags)
            command.specification = specification
            command.expiresAt = expiresAt
            command.attachments = attachments
            command.object = object
            command.awaitsActivation = awaitsActivation
            command.replaced = replaced
            let fitsEntry = attachments.isEmpty || variableBytes + wrapped.bytes.count <= ResourceLimits.entryBytes
            guard fitsEntry else {
                throw KMSError(
                    .quotaExceeded, "the key's tags and texts are too long together: add some of them afterwards")
            }
            return .createKey(command)
        }
    }

    /// Makes a key with this material as its first version.
    func create(
        _ key: NewKey, of material: SharedSecret, at runtime: PlacementRuntime, idempotencyKey: [UInt8],
        call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        try key.specification.check(featureLevel: runtime.view.featureLevel)
        let id = if let given = key.id { given } else { try newKeyID() }
        let request = key.request
        let wrapGuard = runtime.view.wrapGuard
        return try await wrapping(material, as: .first, of: id, named: key.name, at: runtime, in: call.context) {
            wrapped throws(KMSError) in
            try await write(
                key.command(id: id, wrapped: wrapped, in: runtime.view), request: request,
                idempotencyKey: idempotencyKey, expectedGeneration: wrapGuard, call: &call)
        }
    }

    /// Draws the id of a new key.
    @inline(never)
    package func newKeyID() throws(KMSError) -> KeyID {
        guard let id = KeyID(try core.randomBytes(16)) else {
            throw KMSError(.internalError, "no key id could be made")
        }
        return id
    }

    /// Wraps a new version under the tenant's newest key, and writes it.
    func wrapping(
        _ material: SharedSecret, as number: KeyVersionNumber, of id: KeyID, named name: KeyName,
        at runtime: PlacementRuntime, in context: RequestContext,
        write: (WrappedKeyMaterial) async throws(KMSError) -> Written<Key>
    ) async throws(KMSError) -> Written<Key> {
        let wrapper = KeyWrapper(core.materials, at: runtime)
        return try await core.tenantKeys.withCurrentKey(of: name.tenant, at: runtime, in: context) {
            tenantKey throws(KMSError) in
            try await write(wrapper.wrap(material, as: number, of: id, tenant: name.tenant, under: tenantKey))
        }
    }

    /// Proposes a command whose outcome is a key. `request` is what the idempotency key stands for.
    package func write(
        _ body: KeyCommand.Body, request: String, idempotencyKey: [UInt8], expectedGeneration: UInt64 = 0,
        call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        let idempotency = try core.proposer.idempotency(idempotencyKey, request: request)
        let written = try await core.proposer.propose(
            body, idempotency: idempotency, expectedGeneration: expectedGeneration, call: &call)
        return try written.key(notedIn: &call)
    }
}

extension Written<CommandOutcome> {
    /// The key that the command has made or changed. Its id goes into the call's record.
    @inline(never)
    func key(notedIn call: inout Call) throws(KMSError) -> Written<Key> {
        guard let key = value.key else { throw KMSError(.internalError, "the write had an unexpected outcome") }
        call.record.keyID = key.id.bytes
        return Written<Key>(key, token: token)
    }
}

extension [KeyTag] {
    /// The tags as a part of what an idempotency key stands for.
    var requestText: String { map { "\($0.key)=\($0.value)" }.joined(separator: "\0") }
}
