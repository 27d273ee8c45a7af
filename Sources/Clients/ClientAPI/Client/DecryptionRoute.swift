import FoundationEssentials
import NIOCore

/// Where a ciphertext may open. Its header names a placement, but the ciphertexts of a partner's key name the owner's,
/// and the request must then name the placement of the copy.
struct DecryptionRoute {
    let inHeader: String
    /// Nil unless all requests name the same other placement.
    private(set) var named: String?

    init(_ request: Claviger_V1_DecryptRequest) throws(ClientError) {
        guard let placement = CiphertextRoute.placement(ofCiphertext: request.ciphertext) else {
            throw ClientError(.ciphertextRejected, "this is not a ciphertext of this service")
        }
        let other = CiphertextRoute.placement(ofKey: request.key.isEmpty ? request.placement + "/" : request.key)
        inHeader = placement
        named = other == placement ? nil : other
    }

    /// Adds an item of the same batch.
    mutating func include(_ request: Claviger_V1_DecryptRequest) throws(ClientError) {
        let other = try DecryptionRoute(request)
        guard other.inHeader == inHeader else {
            throw ClientError(.invalidRequest, "all ciphertexts of a batch must belong to one placement")
        }
        if other.named != named { named = nil }
    }

    /// Whether the error of a call to the named placement leaves the decision to the placement in the header.
    func isMisdirection(_ error: ClientError, knowsHeaderPlacement: Bool) -> Bool {
        switch error.code {
        // A node without copies has looked for the header's placement.
        case .keyNotFound: error.reason == ReasonName.placementNotFound
        case .invalidRequest, .sovereigntyViolation: knowsHeaderPlacement
        default: false
        }
    }
}

extension FailoverClient {
    /// Calls `ask` for the named placement. If that has no copies, the placement in the header decides, so that a wrong
    /// name is refused in the same way wherever it points.
    ///
    /// - Parameter refusal: the error of a reply in which every item has failed.
    func follow<Reply>(
        _ route: DecryptionRoute, timeout: TimeAmount?, refusal: (Reply) -> ClientError? = { _ in nil },
        ask: (_ placement: String, _ timeout: TimeAmount?) async throws(ClientError) -> Reply
    ) async throws(ClientError) -> Reply {
        guard let named = route.named else { return try await ask(route.inHeader, timeout) }
        guard asksOthers else { return try await ask(named, timeout) }
        let deadline = NIODeadline.now() + (timeout ?? defaultTimeout)
        let first: Result<Reply, ClientError>
        let cause: ClientError?
        do throws(ClientError) {
            let reply = try await ask(named, timeout)
            first = .success(reply)
            cause = refusal(reply)
        } catch {
            first = .failure(error)
            cause = error
        }
        guard let cause else { return try first.get() }
        let isKnown = await holderCount(ofKey: route.inHeader + "/") != nil
        guard route.isMisdirection(cause, knowsHeaderPlacement: isKnown) else { return try first.get() }
        return try await ask(route.inHeader, deadline - .now())
    }
}
