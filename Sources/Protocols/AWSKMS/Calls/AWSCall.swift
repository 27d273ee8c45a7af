import Bytes
import HTTPFormats
import KeyModel
import KeyOperations
import ServiceCore
import Serving
import StrictJSON

/// A key with its names in the API.
struct NamedKey {
    let key: Key
    let account: AWSAccount

    var name: String { key.name.description }
    var arn: String { account.arn(ofKey: key.id) }

    /// Identifies a version, and tells nothing about its material.
    func materialID(of version: UInt32) throws(KMSError) -> JSON {
        .string(Hexadecimal.encode(try sha256(of: key.id.bytes + [UInt8](bigEndian: version))))
    }
}

/// One call while its operation runs. It stays in one task.
///
/// An operation finds its key before any right is checked. Whatever it then has against that key, it says through
/// `refuse`, which answers only a caller who has the right.
final class AWSCall {
    private static let extraTimeForRSA = Duration.seconds(50)

    let request: AWSRequest
    let services: AWSServices
    var context: RequestContext
    /// The right that the next key is needed for, and the encryption context that comes with it.
    var action: Action
    var encryptionContext: [(key: String, value: String)] = []
    /// The keys that were found, in that order. Errors are worded by them.
    private(set) var foundKeys: [NamedKey] = []
    /// The caller's name for the key that was last looked for. A denial repeats nothing else.
    private(set) var resource: String?
    /// The keys that the caller has named and that exist, each with the right that it was needed for.
    private(set) var namedKeys: [KeyQuestion] = []

    init(_ request: AWSRequest, services: AWSServices) {
        self.request = request
        self.services = services
        context = request.context
        action = request.operation.action
    }

    var core: NodeCore { services.core }
    var keys: KeyServices { services.keys }
    var runtime: PlacementRuntime { request.runtime }
    var account: AWSAccount { request.user.account }
    /// The caller's `placement/tenant`.
    var scope: String { "\(account.placement)/\(account.tenant)" }

    /// Handles the members that restrict any call, and then runs the operation.
    func run(with input: Parameters) async throws -> JSON {
        let operation = request.operation
        guard !input.has("Recipient") else {
            throw AWSError.notOffered("Recipient", instead: "Call from inside the enclave over TLS.")
        }
        guard !input.has("CustomKeyStoreId"), !input.has("XksKeyId") else { throw AWSError.noKeyStores }
        context.isDryRun = try input.flag("DryRun")
        guard operation.hasDryRun || !context.isDryRun else {
            throw AWSError(.validation, "\(operation.name) has no DryRun.")
        }
        if try lacksGrants(ofTokensIn: input) || operation.kind == .management {
            context = await core.tryQuorumRead(of: [runtime.name], in: context)
        }
        let reply = try await operation.handler(self, input)
        guard context.isDryRun else { return reply }
        request.replaceAnswer(
            with: AWSError(.dryRunOperation, "The request would have succeeded, but the DryRun option is set."))
        return .empty
    }

    /// Gives the call a minute in all if it has to find primes.
    func allowTime(toGenerate algorithm: Algorithm) {
        if algorithm.rsaBits != nil { context.deadline += Self.extraTimeForRSA }
    }

    func account(of tenant: TenantName) throws(KMSError) -> AWSAccount {
        if tenant == account.tenant { return account }
        return try AWSAccount(tenant, in: runtime.name, clusterID: core.clusterID)
    }

    // MARK: Finding keys

    /// The key that a member names. Management takes no alias, because an alias can be moved between two calls.
    func key(_ member: String = "KeyId", of input: Parameters, acceptsAlias: Bool = false) async throws -> NamedKey {
        let text = try input.requiredText(member, length: 1...2048)
        let identifier = try KeyIdentifier(parsing: text, region: runtime.name)
        if case .alias = identifier.name, !acceptsAlias {
            throw AWSError(.validation, "\(member) must be the id or the ARN of a key here, and not an alias.")
        }
        resource = text
        let tenant = try await tenant(of: identifier)
        if let key = try await find(identifier, of: tenant) {
            if case .alias(let alias) = identifier.name {
                context.resolvedAliases = (context.resolvedAliases ?? [:]).merging([key.id: alias]) { $1 }
            }
            namedKeys.append(KeyQuestion(key: key, resource: text, action: action, context: encryptionContext))
            return try note(key)
        }
        let target = AccessTarget(
            placement: runtime.name, tenant: tenant, key: tenant.map { _ in identifier.name.text })
        try await refuse(on: target, with: AWSError(.notFound, "Key '\(text)' does not exist."))
    }

    /// The key that a ciphertext or a grant token names; nil if there is none.
    func key(withID id: KeyID) async throws(KMSError) -> NamedKey? {
        guard let key = try await keys.finder.confirmedKey(.id(id), at: runtime, in: context) else { return nil }
        return try note(key)
    }

    /// Whether the name leads to this key. A no needs a quorum, since an alias may just have moved.
    func isName(_ identifier: KeyIdentifier, of named: NamedKey) async throws -> Bool {
        let tenant = try await tenant(of: identifier)
        if try await find(identifier, of: tenant)?.id == named.key.id { return true }
        context = await core.tryQuorumRead(of: [runtime.name], in: context)
        return try await find(identifier, of: tenant)?.id == named.key.id
    }

    private func tenant(of identifier: KeyIdentifier) async throws(KMSError) -> TenantName? {
        guard let number = identifier.account, number != account.number else { return account.tenant }
        if case .id(let id) = identifier.name, let key = keys.finder.key(.id(id), at: runtime),
            try account(of: key.tenant).number == number
        {
            return key.tenant
        }
        // The search goes through all tenants, so it stays off the event loop.
        return await withTaskExecutorPreference(globalConcurrentExecutor) { [services, runtime] in
            try? services.tenant(ofAccount: number, at: runtime)
        }
    }

    private func find(_ identifier: KeyIdentifier, of tenant: TenantName?) async throws(KMSError) -> Key? {
        guard let tenant else { return nil }
        let reference: KeyFinder.Reference =
            switch identifier.name {
            case .id(let id): .id(id)
            case .alias(let name): .alias(name, of: tenant)
            }
        let key = try await keys.finder.confirmedKey(reference, at: runtime, in: context)
        return key?.tenant == tenant ? key : nil
    }

    private func note(_ key: Key) throws(KMSError) -> NamedKey {
        let named = NamedKey(key: key, account: try account(of: key.tenant))
        foundKeys.append(named)
        return named
    }

    // MARK: Refusing

    /// Records the refusal, and throws it. A caller without the right on the key gets a denial instead.
    func refuse(_ named: NamedKey, with error: AWSError) async throws -> Never {
        try await refuse(on: AccessTarget(named.key), with: error)
    }

    /// Refuses a change of a key that waits for its deletion.
    func requireNotPendingDeletion(_ named: NamedKey) async throws {
        if state(of: named.key) == .pendingDeletion { try await refuse(named, with: .pendingDeletion(named)) }
    }

    /// As above, and also refuses a key that is disabled.
    func requireEnabled(_ named: NamedKey) async throws {
        try await requireNotPendingDeletion(named)
        if !named.key.isEnabled { try await refuse(named, with: .disabled(named)) }
    }

    func state(of key: Key) -> AWSKeyState { AWSKeyState(of: key, at: core.wallClock()) }

    /// As `refuse(_:with:)`, for a key that does not exist.
    func refuse(on target: AccessTarget, with refusal: AWSError) async throws -> Never {
        let recorded = KMSError(refusal)
        let entries = encryptionContext.map { ContextEntry(key: $0.key, value: $0.value) }
        do throws(KMSError) {
            try await keys.finder.refuse(action, on: target, entries: entries, at: runtime, with: recorded, in: context)
        } catch {
            guard error.code == recorded.code, error.reason == recorded.reason else { throw error }
            throw refusal
        }
    }
}
