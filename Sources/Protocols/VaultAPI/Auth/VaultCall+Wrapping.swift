import HTTPFormats
import KeyModel
import LoginOperations
import NIOHTTP1
import ServiceCore
import StrictJSON

/// Wrapped answers, and the routes of `sys/wrapping/`.
extension VaultCall {
    /// Keeps a reply back. The wrapping token belongs to the caller, or after a login to the token in the reply.
    func wrap(_ reply: VaultReply, forSeconds seconds: Int64) async throws -> VaultReply {
        if let caller = request.caller { return try await wrap(reply, forSeconds: seconds, by: caller.token) }
        guard case .auth(let auth) = reply.content,
            let found = try await confirmedToken(auth["client_token"]?.text)
        else { throw VaultError.invalid("the answer cannot be wrapped, because the request has no valid token") }
        return try await wrap(reply, forSeconds: seconds, by: found.token)
    }

    private func wrap(
        _ reply: VaultReply, forSeconds seconds: Int64, by creator: Token, isRateLimited: Bool = false
    ) async throws -> VaultReply {
        let answer = reply.body(requestID: context.requestID)?.bytes ?? []
        let issued = try await services.tokens.wrap(
            answer, to: head.target.path, forSeconds: seconds, by: creator, isRateLimited: isRateLimited,
            in: requestContext(of: creator))
        let token = issued.lease.token
        var wrappedAccessor: JSON?
        if case .auth(let auth) = reply.content { wrappedAccessor = auth["accessor"] }
        let fields: KeyValuePairs<String, JSON?> = [
            "token": .string(issued.secret.text), "accessor": .string(token.accessor),
            "ttl": .integer(issued.lease.seconds), "creation_time": .time(token.row.createdAt),
            "creation_path": .string(token.row.path), "wrapped_accessor": wrappedAccessor,
        ]
        return VaultReply(.wrapInfo(JSON(fields)))
    }

    func wrapBody() async throws -> VaultReply {
        guard let seconds = head.wrapSeconds else {
            throw VaultError.invalid("endpoint requires response wrapping to be used: set X-Vault-Wrap-TTL")
        }
        return try await wrap(.data(parameters.json), forSeconds: seconds, by: caller().token, isRateLimited: true)
    }

    func unwrapAnswer() async throws -> VaultReply {
        let named = try namedWrappingToken()
        let receiver = named == nil || named == head.token ? nil : try await receiverOfAnswer()
        let wrapping = try await wrappingToken(named ?? head.token, for: receiver)
        let answer = try await services.tokens.unwrap(
            wrapping.token, secret: wrapping.secret, in: requestContext(of: receiver?.token ?? wrapping.token))
        let reply = VaultReply(.bare(try JSON(parsing: answer)))
        guard let seconds = head.wrapSeconds else { return reply }
        return try await wrap(reply, forSeconds: seconds, by: wrapping.token)
    }

    func lookUpWrapping() async throws -> VaultReply {
        let token = try await wrappingToken(namedWrappingToken() ?? head.token, for: nil).token
        let row = try await services.tokens.lookUp(.own, for: token, in: requestContext(of: token)).row
        let fields: KeyValuePairs<String, JSON?> = [
            "creation_path": .string(row.path), "creation_time": .time(row.createdAt),
            "creation_ttl": .integer(row.lifetime.initial),
        ]
        let reply = VaultReply.data(JSON(fields))
        guard let seconds = head.wrapSeconds else { return reply }
        return try await wrap(reply, forSeconds: seconds, by: token)
    }

    // MARK: Tokens of anonymous routes

    /// A token in the query would reach the logs of proxies, so only the body counts.
    private func namedWrappingToken() throws -> String? {
        guard head.target.method == .write, let text = try parameters.text("token"), !text.isEmpty else { return nil }
        return text
    }

    private func wrappingToken(_ text: String?, for receiver: VaultCaller?) async throws -> VaultCaller {
        guard let found = try await confirmedToken(text), found.token.isWrapping,
            receiver == nil || receiver?.namespace == found.namespace
        else {
            noteFailedAuthentication("unknown or spent wrapping token")
            throw KMSError.invalidWrappingToken
        }
        try requireNamespace(of: found)
        return found
    }

    /// The caller who names a wrapping token in the body. The call counts as a use of the caller's own token.
    private func receiverOfAnswer() async throws -> VaultCaller {
        guard let receiver = try await confirmedToken(head.token) else {
            noteFailedAuthentication("unknown or ended token")
            throw VaultError.invalidToken
        }
        try requireNamespace(of: receiver)
        if receiver.token.countsUses {
            try await services.tokens.spendUse(of: receiver.token, in: requestContext(of: receiver.token))
        }
        guard !receiver.token.isWrapping else {
            throw VaultError.denied("a wrapping token only unwraps its own answer, and this use has spent it")
        }
        return receiver
    }

    private func requireNamespace(of holder: VaultCaller) throws {
        guard head.namespace == nil || head.namespace == holder.namespace else {
            throw VaultError(.notFound, "namespace not found: the token belongs to namespace \(holder.namespace)")
        }
    }

    /// Nil only if a quorum confirms that there is no such token.
    private func confirmedToken(_ text: String?) async throws -> VaultCaller? {
        guard let secret = text.flatMap({ TokenSecret($0) }) else { return nil }
        let runtime = try await enter(secret.placement)
        var token = try services.tokens.token(secret, at: runtime)
        if token == nil {
            try await confirmAnonymously(runtime)
            token = try services.tokens.token(secret, at: runtime)
        }
        return token.map { VaultCaller(token: $0, secret: secret, runtime: runtime) }
    }

    private func requestContext(of token: Token) -> RequestContext {
        var context = request.context
        context.principal = token.principal
        context.authentication = .token(accessor: token.accessor, placement: token.placement)
        context.narrowing = token.narrowing
        return context
    }
}
