import ClientAPI
import KeyModel
import NodeEndpoints
import ServiceCore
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

    @Test func `a sovereignty refusal carries the endpoints that are allowed`() {
        let error = KMSError(.sovereigntyViolation, "no", cause: AllowedEndpoints(endpoints: ["a:1", "b:2"]))
        #expect(ClientError(error.grpcStatus).endpoints == ["a:1", "b:2"])
        #expect(ClientError(KMSError(.sovereigntyViolation, "no").grpcStatus).endpoints == [])
    }
}
