import ClientAPI
import KeyModel
import NodeEndpoints
import Testing
import UnaryGRPC

@Suite("Error mapping")
struct ErrorMappingTests {
    @Test(arguments: KMSError.Code.allCases)
    func `every code of the service has a gRPC code and comes back as itself at the client`(code: KMSError.Code) throws
    {
        let status = KMSError(code, "what was wrong", cause: KMSError(.internalError, "not for callers")).grpcStatus
        #expect(status.code != .ok && status.code != .unknown && status.code != .cancelled)
        #expect(
            status.message == "what was wrong" && !status.metadata.values.contains { $0.contains("not for callers") })
        let error = ClientError(status)
        #expect(error.code.rawValue == code.rawValue && error.message == "what was wrong")
        #expect(ClientError.Code(rawValue: code.rawValue) != nil)
    }

    @Test(arguments: KMSError.Code.allCases)
    func `a client that does not know the code still gets one of the same kind`(code: KMSError.Code) {
        var status = KMSError(code, "x").grpcStatus
        status.metadata[ErrorMetadata.code] = "from-the-future"
        let retry: Set<ClientError.Code> = [.unreachable, .overloaded]
        #expect(retry.contains(ClientError(status).code) == [.unavailable, .resourceExhausted].contains(status.code))
    }

    @Test func `a rate limit tells the caller how long to wait`() {
        let error = KMSError(reason: .rateLimited(.key, retryAfterMilliseconds: 40), "no")
        #expect(error.grpcStatus.metadata[ErrorMetadata.retryAfter] == "40")
    }

    @Test func `only the native message names flags`() throws {
        let key = try KeyName(parsing: "eu/acme/orders")
        let refusals = [
            Refusal(.versionRecentlyUsed, .version(KeyVersionNumber(2)), .key(key)): "--even-if-used",
            Refusal(.approvalPending, .id([10]), .count(0), .number(2), .placement(key.placement)): "eu 0a --key FILE",
            Refusal(.importedKeyCannotRotate, .key(key)): "`claviger key import eu/acme/orders --new-version`",
        ]
        for (refusal, advice) in refusals {
            let error = KMSError(refusal)
            #expect(!error.message.contains("--"))
            #expect(error.grpcStatus.message.hasPrefix(error.message) && error.grpcStatus.message.contains(advice))
        }
    }

    @Test func `a denial names the command that explains it`() throws {
        let target = AccessTarget(try KeyName(parsing: "eu/acme/orders"), tags: [])
        let message = KMSError.denied(.sign, on: target, to: "spiffe://a/b").grpcStatus.message
        #expect(message.hasSuffix("`claviger policy explain eu/acme/orders --principal spiffe://a/b --action sign`"))
    }

    @Test func `a stored sentence reaches the caller unchanged`() {
        let error = KMSError(Rejection.worded(.approvalRequired, "as it was stored"))
        #expect(error.reason == nil && error.grpcStatus.message == "as it was stored")
    }

    @Test func `a sovereignty refusal carries the endpoints that are allowed`() {
        let error = KMSError(reason: .servedAt(endpoints: ["a:1", "b:2"]), "no")
        #expect(ClientError(error.grpcStatus).endpoints == ["a:1", "b:2"])
        #expect(ClientError(KMSError(.sovereigntyViolation, "no").grpcStatus).endpoints == [])
    }
}
