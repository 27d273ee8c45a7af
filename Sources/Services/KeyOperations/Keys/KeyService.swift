import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Creates, describes, lists, disables and tags keys.
package struct KeyService: Sendable {
    private static let maximumPageSize = 1000

    let core: NodeCore
    var writer: KeyWriter { KeyWriter(core: core) }

    /// Makes a key with its first version. Everything random happens here, before the log.
    ///
    /// An `id` must follow from the request and a secret. A request that comes again then finds its own key, even after
    /// the placement has forgotten the idempotency key.
    package func createKey(
        _ text: String, algorithm: Algorithm, purpose: KeyModel.KeyPurpose? = nil, isExportable: Bool = false,
        isReleasable: Bool = false, tags: [KeyTag], annotations: [any KeyAnnotation] = [],
        pairAttributes: PairAttributes? = nil, id: KeyID? = nil, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await core.serve(.createKey, in: context) { call in
            let name = try KeyName(parsing: text)
            let runtime = try await core.admit(to: .newKey(name, tags: tags), call: &call)
            let specification = KeySpecification(
                algorithm, purpose: purpose, isExportable: isExportable, isReleasable: isReleasable)
            try specification.check(featureLevel: runtime.view.featureLevel)
            var key = KeyWriter.NewKey(name: name, specification: specification, tags: tags, id: id)
            if let earlier = earlierResult(for: key, at: runtime, call: &call) { return earlier }
            for annotation in annotations where !annotation.text.isEmpty {
                try await core.requireFeatureLevel(FeatureLevel.resources, at: runtime, in: context)
                key.attachments.append(try annotation.attachment(in: runtime.view))
            }
            if let pairAttributes {
                key.attachments += try await KeyPairService(core: core).attachments(
                    for: pairAttributes, of: name, tags: tags, at: runtime, call: &call)
            }
            let material = try await KeyMaterial.generate(algorithm, for: name)
            do {
                return try await writer.create(
                    key, of: material, at: runtime, idempotencyKey: idempotencyKey, call: &call)
            } catch {
                guard let earlier = earlierResult(for: key, at: runtime, call: &call) else { throw error }
                return earlier
            }
        }
    }

    /// The key that an earlier attempt of the same request has made.
    private func earlierResult(for new: KeyWriter.NewKey, at runtime: PlacementRuntime, call: inout Call) -> Written<
        Key
    >? {
        guard let id = new.id, let key = runtime.view.key(id)?.key, key.name == new.name else { return nil }
        call.record.keyID = id.bytes
        call.record.effect = .call(.retry)
        call.record.change = nil
        return Written(key, token: runtime.appliedToken)
    }

    /// The key as it is here, or with `confirmed` as a quorum has it now.
    package func describeKey(_ text: String, confirmed: Bool, in context: RequestContext) async throws(KMSError) -> Key
    {
        try await details(of: text, confirmed: confirmed, in: context).key
    }

    /// The keys of a placement whose full name begins with `prefix`, in the order of their names.
    package func listKeys(
        prefix: String, after: String?, limit: Int, in context: RequestContext,
        where isWanted: (Key) -> Bool = { _ in true }
    ) async throws(KMSError) -> KeyPage {
        try await core.serve(.listKeys, in: context) { call in
            let scope = try KeyListScope(parsing: prefix)
            let runtime = try await core.enter(.placement(scope.placement), call: &call)
            return try visibleKeys(
                in: scope, at: runtime, after: after, limit: min(max(limit, 1), Self.maximumPageSize), call: &call,
                where: isWanted)
        }
    }

    /// Authorizes a list, and reads its page.
    func visibleKeys(
        in scope: KeyListScope, at runtime: PlacementRuntime, after: String?, limit: Int, call: inout Call,
        where isWanted: (Key) -> Bool
    ) throws(KMSError) -> KeyPage {
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        try core.requireJurisdiction(in: runtime.name, call: &call)
        let visibility = core.access.visibility(of: runtime, by: .listKeys, in: call.context)
        var page = try KeyPage(
            of: runtime.view, prefix: scope.prefix, after: after, limit: limit,
            isVisible: { isWanted($0.key) && visibility.shows($0.target) })
        // Each key is decided by itself. A caller who may see none is refused, whether or not any exist.
        let showsNothing = page.keys.isEmpty && page.next == nil && after == nil
        if showsNothing { try core.authorize(scope.target, call: &call) }
        page.isPartial = core.mayHideEntries(within: scope.target, from: .listKeys, in: call.context)
        call.record.decision = .allow
        return page
    }

    /// Stops all use of a key, or allows it again.
    package func setEnabled(
        _ isEnabled: Bool, key text: String, expected: UInt64 = 0, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        let action: Action = isEnabled ? .enableKey : .disableKey
        return try await core.serve(action, in: context) { call in
            let (runtime, key) = try await core.admitToChange(of: text, expecting: expected, call: &call)
            let generation = try await generationForCommand(expected, of: key, at: runtime, in: context) {
                $0.isEnabled == isEnabled
            }
            let written = try await writer.write(
                isEnabled ? .enableKey(key.name) : .disableKey(key.name), request: "\(action.rawValue)\0\(key.name)",
                idempotencyKey: idempotencyKey, expectedGeneration: generation, call: &call)
            core.materials.forget(key.id)
            return written
        }
    }

    /// Replaces all tags of a key.
    package func setTags(
        _ tags: [KeyTag], key text: String, expected: UInt64 = 0, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await core.serve(.tagKey, in: context) { call in
            let (runtime, key) = try await core.admitToChange(of: text, expecting: expected, call: &call)
            let generation = try await generationForCommand(expected, of: key, at: runtime, in: context) {
                $0.tags == tags.sorted()
            }
            return try await writer.write(
                .setTags(key.name, tags), request: "tags\0\(key.name)\0\(tags.requestText)",
                idempotencyKey: idempotencyKey, expectedGeneration: generation, call: &call)
        }
    }

    /// Sets and removes some tags, and leaves the others as they are.
    package func changeTags(_ change: TagChange, key text: String, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> Written<Key>
    {
        try await core.serve(.tagKey, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            _ = try KeyTag.checked(change.setting)
            _ = try KeyTag.checked(Set(change.removing).map { KeyTag(key: $0, value: "") })
            try await core.requireFeatureLevel(FeatureLevel.partialKeyChanges, at: runtime, in: context)
            let written = try await core.proposer.propose(
                .changeTags(key.name, change), idempotencyKey: idempotencyKey, call: &call)
            return try written.key(notedIn: &call)
        }
    }

    /// The expected generation as the command is to carry it. Below feature level `guardedCommands` the log has no
    /// place for one, so it is compared here with what a quorum confirms.
    private func generationForCommand(
        _ expected: UInt64, of key: Key, at runtime: PlacementRuntime, in context: RequestContext,
        isAsWanted: (Key) -> Bool
    ) async throws(KMSError) -> UInt64 {
        guard expected != 0, runtime.view.featureLevel < FeatureLevel.guardedCommands else { return expected }
        try await core.quorumRead(of: runtime, in: context)
        let present = runtime.view.key(key.id)?.key ?? key
        let isRetryOfAppliedChange = present.generation == expected &+ 1 && isAsWanted(present)
        guard present.generation == expected || isRetryOfAppliedChange else {
            throw KMSError(.generationConflict, "the key changed meanwhile: its generation is \(present.generation)")
        }
        return 0
    }
}
