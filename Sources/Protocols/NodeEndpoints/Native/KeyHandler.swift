package import AccessOperations
import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import PolicyText
import ServiceCore
package import Serving
package import UnaryGRPC

/// Serves the administration of keys and policies.
package struct KeyHandler: NativeHandler {
    private enum Method: String, CaseIterable {
        case createKey = "CreateKey"
        case describeKey = "DescribeKey"
        case listKeys = "ListKeys"
        case rotateKey = "RotateKey"
        case disableKey = "DisableKey"
        case enableKey = "EnableKey"
        case setKeyTags = "SetKeyTags"
        case putPolicy = "PutPolicy"
        case getPolicy = "GetPolicy"
        case listPolicies = "ListPolicies"
        case explainPolicy = "ExplainPolicy"
        case deletePolicy = "DeletePolicy"
        case createKeys = "CreateKeys"
        case changeKeyTags = "ChangeKeyTags"
        case setKeyDescription = "SetKeyDescription"
    }

    /// Longer requests would hold up the loop's other calls while they are decoded and checked.
    private static let maximumBytesOnLoop = 4096
    private static let all = Method.allCases

    package let methods = Method.allCases.map { "/claviger.v1.KeyService/\($0.rawValue)" }
    private let keys: KeyService
    private let rotations: RotationService
    private let policies: PolicyService
    private let batches: KeyBatches
    private let clusterID: [UInt8]

    package init(keys: KeyService, rotations: RotationService, policies: PolicyService, clusterID: [UInt8]) {
        self.clusterID = clusterID
        self.keys = keys
        self.rotations = rotations
        self.policies = policies
        batches = KeyBatches(service: keys)
    }

    package func makeLimit() -> ConcurrencyLimit {
        ConcurrencyLimit(total: 256, reserve: ConcurrencyLimit.Reserve(perOwner: 8, total: 1024))
    }

    /// Short writes run on their connection's event loop, so that they pass only one other thread, the shard's. Making
    /// a key pair leaves the loop for the worker pool.
    package func scheduling(of call: UnaryCall) -> CallScheduling {
        let method = Self.all[call.methodIndex]
        let isShortWrite = method == .createKey || method == .setKeyTags
        guard isShortWrite, call.message.readableBytes <= Self.maximumBytesOnLoop else { return .immediate() }
        return .immediate(executor: call.loop.state(LoopExecutor.self) { LoopExecutor(call.eventLoop) })
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        switch Self.all[call.methodIndex] {
        case .createKey: try await create(call).buffer
        case .createKeys: try await batches.create(call)
        case .describeKey: try encode(await describe(call))
        case .listKeys: try await list(call).buffer
        case .rotateKey: try await rotate(call).buffer
        case .disableKey: try await disable(call)
        case .enableKey: try await change(call, isEnabled: true).buffer
        case .setKeyTags: try await setTags(call).buffer
        case .changeKeyTags: try await changeTags(call).buffer
        case .setKeyDescription: try encode(await setDescription(call))
        case .putPolicy: try encode(await putPolicy(call))
        case .getPolicy: try encode(await policy(call))
        case .listPolicies: try encode(await listPolicies(call))
        case .explainPolicy: try encode(await explain(call))
        case .deletePolicy: try encode(await deletePolicy(call))
        }
    }

    // MARK: Keys

    private func create(_ call: UnaryCall) async throws(KMSError) -> Written<Key> {
        let request: Claviger_V1_CreateKeyRequest = try decode(call)
        let kind = try request.specification()
        return try await keys.createKey(
            request.name, algorithm: kind.algorithm, purpose: kind.purpose, isExportable: kind.isExportable,
            isReleasable: kind.isReleasable, tags: request.tags.keyTags,
            idempotencyKey: Array(request.idempotencyKey), in: call.context(token: request.consistencyToken)
        )
    }

    private func describe(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_KeyResponse {
        let request: Claviger_V1_DescribeKeyRequest = try decode(call)
        let context = try call.context(token: request.consistencyToken)
        let details = try await keys.details(of: request.name, confirmed: request.confirmed, in: context)
        let records = keys.clusterRecords(of: details.key, in: context)
        var reply = try response(details.key, description: details.description).adding(records).addingPair(of: details)
        let releases = await keys.releases(of: details.key, in: context)
        reply.kmipObjects = details.key.objectMessages
        reply.releases = releases?.map(\.releaseMessage) ?? []
        reply.releasesWithheld = releases == nil
        if details.key.rotation == nil { reply.inheritedRotation = details.rotation.boundsMessage }
        if let outlook = keys.cacheOutlook(of: details.key) { reply.caching = outlook.message }
        return reply
    }

    /// No record stops an emergency, so the answer names the clusters that it hits, and the caches that it does not.
    private func disable(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let written = try await change(call, isEnabled: false)
        let records = keys.clusterRecords(of: written.value, in: try call.context())
        let outlook = keys.cacheOutlook(of: written.value)
        if records.isEmpty, outlook == nil { return written.buffer }
        var reply = written.message.adding(records)
        if let outlook { reply.caching = outlook.message }
        return try encode(reply)
    }

    private func setDescription(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_KeyResponse {
        let request: Claviger_V1_SetKeyDescriptionRequest = try decode(call)
        let written = try await keys.annotate(
            request.name, with: KeyDescription(request.keyDescription), idempotencyKey: Array(request.idempotencyKey),
            in: call.context())
        var reply = try response(written.value, description: request.keyDescription)
        reply.consistencyToken = .init(written.token.encoded)
        return reply
    }

    private func response(_ key: Key, description: String) throws(KMSError) -> Claviger_V1_KeyResponse {
        var reply = Claviger_V1_KeyResponse()
        reply.key = key.message
        reply.keyDescription = description
        reply.arn = try AWSAccount(key.tenant, in: key.placement, clusterID: clusterID).arn(ofKey: key.id)
        return reply
    }

    private func changeTags(_ call: UnaryCall) async throws(KMSError) -> Written<Key> {
        let request: Claviger_V1_ChangeKeyTagsRequest = try decode(call)
        return try await keys.changeTags(
            TagChange(setting: request.set.keyTags, removing: request.remove), key: request.name,
            idempotencyKey: Array(request.idempotencyKey), in: call.context())
    }

    private func list(_ call: UnaryCall) async throws(KMSError) -> KeyPage {
        let request: Claviger_V1_ListKeysRequest = try decode(call)
        return try await keys.listKeys(
            prefix: request.prefix, after: request.pageToken.isEmpty ? nil : request.pageToken,
            limit: request.pageSize == 0 ? 100 : Int(request.pageSize),
            in: call.context(token: request.consistencyToken))
    }

    private func rotate(_ call: UnaryCall) async throws(KMSError) -> Written<Key> {
        let request: Claviger_V1_RotateKeyRequest = try decode(call)
        return try await rotations.rotateKey(
            request.name, expected: request.expectedGeneration, withoutPartners: request.withoutPartners,
            idempotencyKey: Array(request.idempotencyKey), in: call.context(token: request.consistencyToken)
        )
    }

    private func change(_ call: UnaryCall, isEnabled: Bool) async throws(KMSError) -> Written<Key> {
        let request: Claviger_V1_ChangeKeyRequest = try decode(call)
        return try await keys.setEnabled(
            isEnabled, key: request.name, expected: request.expectedGeneration,
            idempotencyKey: Array(request.idempotencyKey), in: call.context(token: request.consistencyToken)
        )
    }

    private func setTags(_ call: UnaryCall) async throws(KMSError) -> Written<Key> {
        let request: Claviger_V1_SetKeyTagsRequest = try decode(call)
        return try await keys.setTags(
            request.tags.keyTags, key: request.name, expected: request.expectedGeneration,
            idempotencyKey: Array(request.idempotencyKey), in: call.context(token: request.consistencyToken)
        )
    }

    // MARK: Policies

    /// A caller who means the policies of the federation says so: an empty name may be a mistake.
    private static func check(_ name: String, ofFederation: Bool) throws(KMSError) {
        guard ofFederation == name.isEmpty else {
            throw KMSError(
                .invalidRequest,
                ofFederation ? "'\(name)' is not the federation" : "the name of a placement or key is required"
            )
        }
    }

    private func putPolicy(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_PolicyResponse {
        let request: Claviger_V1_PutPolicyRequest = try decode(call)
        try Self.check(request.placement, ofFederation: request.ofFederation)
        var policy = try PolicyDocument.parse(request.document, name: request.name)
        policy.version = request.expectedGeneration
        let written = try await policies.putPolicy(
            policy, text: request.document, placement: request.placement,
            idempotencyKey: Array(request.idempotencyKey), in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_PolicyResponse()
        reply.policy = written.value.message(placement: request.placement, checkedBy: policies)
        reply.policy.warnings += policies.missedObjects(of: written.value, in: request.placement)
        reply.consistencyToken = .init(written.token.encoded)
        return reply
    }

    private func policy(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_PolicyResponse {
        let request: Claviger_V1_GetPolicyRequest = try decode(call)
        try Self.check(request.placement, ofFederation: request.ofFederation)
        let policy = try await policies.policy(
            named: request.name, of: request.placement, in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_PolicyResponse()
        reply.policy = policy.message(placement: request.placement, checkedBy: policies)
        return reply
    }

    private func listPolicies(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_ListPoliciesResponse {
        let request: Claviger_V1_ListPoliciesRequest = try decode(call)
        try Self.check(request.placement, ofFederation: request.ofFederation)
        let stored = try await policies.policies(
            of: request.placement, in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_ListPoliciesResponse()
        reply.policies = stored.map { $0.message(placement: request.placement, checkedBy: policies) }
        return reply
    }

    private func deletePolicy(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_DeletePolicyResponse {
        let request: Claviger_V1_DeletePolicyRequest = try decode(call)
        try Self.check(request.placement, ofFederation: request.ofFederation)
        let token = try await policies.deletePolicy(
            named: request.name, placement: request.placement, expected: request.expectedGeneration,
            idempotencyKey: Array(request.idempotencyKey), in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_DeletePolicyResponse()
        reply.consistencyToken = .init(token.encoded)
        return reply
    }

    private func explain(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_ExplainPolicyResponse {
        let request: Claviger_V1_ExplainPolicyRequest = try decode(call)
        try Self.check(request.key, ofFederation: request.ofFederation)
        guard let action = Action(rawValue: request.action) else {
            let words = Action.decidedByPolicies.map(\.rawValue)
            throw KMSError(.invalidRequest, "an action is one of \(words.joined(separator: ", "))")
        }
        let entries = request.context.map { ContextEntry(key: $0.name, value: $0.value) }
        let (decision, statements, notes) = try await policies.explain(
            request.identity, action, key: request.key, entries: entries, tags: request.tags.keyTags,
            in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_ExplainPolicyResponse()
        reply.allowed = decision.isAllowed
        reply.partial = decision.isPartial
        let deciding =
            decision.statements.isEmpty ? "no statement applies" : decision.statements.joined(separator: ", ")
        let lines = statements.map { Self.line($0, noun: action.scope == .secret ? "secret" : "key") }
        reply.reasons = ["\(decision.verdict.rawValue): \(deciding)"] + lines + notes
        return reply
    }

    private static func line(_ statement: StatementExplanation, noun: String) -> String {
        let subject = "\(statement.statement) (\(statement.effect.rawValue))"
        if statement.appliesInPart { return "\(subject) applies to some of the \(noun)s" }
        let misses = [
            (statement.principalMatches, "principal"), (statement.actionMatches, "action"),
            (statement.keyMatches, noun), (statement.conditionsHold, "conditions"),
        ].filter { !$0.0 }.map(\.1)
        let verdict = misses.isEmpty ? "applies" : "does not apply: \(misses.joined(separator: ", "))"
        return "\(subject) \(verdict)"
    }
}

extension [String: String] {
    /// In byte order of their keys, so that equal requests are equal bytes.
    var keyTags: [KeyTag] { map { KeyTag(key: $0.key, value: $0.value) }.sorted() }
}

extension Policy {
    func message(placement: String, checkedBy service: PolicyService) -> Claviger_V1_Policy {
        var message = Claviger_V1_Policy()
        message.placement = placement
        message.name = name
        message.document = PolicyDocument.shown(self)
        message.generation = version
        message.changed = changedAt
        message.warnings = service.warnings(about: self, of: placement)
        return message
    }
}
