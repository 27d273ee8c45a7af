import AccessOperations
import HTTPFormats
import KeyModel
import KeyReplication
import RequestSigning
import ServiceCore
import Serving
import Synchronization

/// The holder of a credential.
final class AWSUser: Sendable {
    let credential: Credential
    let principal: String
    let account: AWSAccount
    let authentication: Authentication
    let flow: Flow
    fileprivate let signingKey: SigningKey

    fileprivate init(_ credential: Credential, principal: String, account: AWSAccount, signingKey: SigningKey) {
        self.credential = credential
        self.principal = principal
        self.account = account
        self.signingKey = signingKey
        authentication = .accessKey(id: credential.id.description, placement: account.placement)
        flow = Flow(ofKey: "\(account.placement)/\(account.tenant)")
    }

    var arn: String { account.arn(ofPrincipal: "user/\(credential.user.name)") }
}

/// Finds the placement and the user of a signed request.
final class Authenticator: Sendable {
    static let unknownCredential = AWSError(
        .unrecognizedClient,
        "The access key is unknown in this region, has expired or was revoked. See `claviger credential list`.")
    private static let maximumCachedUsers = 4096

    private let core: NodeCore
    private let credentials: CredentialService
    /// Saves deriving the signing key. Each request still checks that its credential exists.
    private let users = Mutex<[String: AWSUser]>([:])

    init(core: NodeCore, credentials: CredentialService) {
        self.core = core
        self.credentials = credentials
    }

    /// The placement that the region names, if this node may serve its plaintext. A stale holder serves nothing,
    /// because it may have missed a revocation.
    func placement(of head: SignedHead) throws(AWSError) -> PlacementRuntime {
        guard let name = try? PlacementName(head.authorization.scope.region) else { throw Self.unknownRegion }
        do throws(KMSError) {
            let runtime = try core.runtime(of: name)
            _ = try core.requireFresh(runtime, now: monotonicNow())
            return runtime
        } catch {
            switch error.reason {
            case .notFound: throw Self.unknownRegion
            case .servedAt(let endpoints) where !head.isProxied,
                .plaintextServedAt(let endpoints) where !head.isProxied:
                let serving = regions(serving: name, among: endpoints)
                throw AWSError(
                    .unrecognizedClient, "This node does not serve placement \(name). It is served in: \(serving).")
            default: throw AWSError(.kmsInternal, "This node cannot serve placement \(name) now. Try another holder.")
            }
        }
    }

    /// The user who has signed the request. Nil if this replica does not have the credential.
    func user(signing head: SignedHead, bodyHash: String, at runtime: PlacementRuntime) throws(AWSError) -> AWSUser? {
        guard let user = try claimedUser(of: head.authorization, at: runtime) else { return nil }
        try head.verify(bodyHash: bodyHash, with: user.signingKey)
        guard credentials.mayHaveCredentials(user.principal, at: runtime) else { throw Self.unknownCredential }
        return user
    }

    private static let unknownRegion = AWSError(
        .invalidSignature, "The credential must be scoped to a valid region. Set the region to the placement's name.")

    private func claimedUser(of claim: AuthorizationHeader, at runtime: PlacementRuntime) throws(AWSError) -> AWSUser? {
        if let known = users.withLock({ $0[claim.accessKey] }), known.signingKey.scope == claim.scope,
            credentials.isCurrent(known.credential, at: runtime)
        {
            return known
        }
        guard let id = AccessKeyID(claim.accessKey) else { throw Self.unknownCredential }
        do throws(KMSError) {
            guard let credential = try credentials.credential(id, at: runtime) else { return nil }
            let user = AWSUser(
                credential, principal: credential.user.uri(in: credentials.trustDomain),
                account: try AWSAccount(credential.user.tenant, in: runtime.name, clusterID: core.clusterID),
                signingKey: SigningKey(
                    secret: try credentials.secret(of: credential, at: runtime).utf8, scope: claim.scope))
            users.withLock { users in
                if users.count >= Self.maximumCachedUsers { users = [:] }
                users[claim.accessKey] = user
            }
            return user
        } catch {
            core.failures.report(error, during: "authenticate")
            throw AWSError(.kmsInternal, "This node cannot check the credential now. Try another holder.")
        }
    }

    /// The endpoints from a node that is no holder include holders that may not see plaintext, so those are left out.
    private func regions(serving name: PlacementName, among endpoints: [String]) -> String {
        let state = core.directory.state
        guard let rule = state.placement(name) else { return "" }
        let holders = state.groups(of: name).flatMap(\.holders).compactMap { state.node(replica: $0) }
        let regions = holders.filter { endpoints.contains($0.apiEndpoint) }.map(\.region)
        let permitted = regions.filter { state.region(named: $0).map(rule.permitsPlaintext(region:)) ?? false }
        return Set(permitted).sorted().joined(separator: ", ")
    }
}
