import AWSKMS
import HTTPFormats
import KeyModel
import NIOHTTP1
import Serving
import Testing

@Suite("Names and errors of the AWS KMS API")
struct NameTests {
    @Test func `an ARN never changes, and leads back to its key`() throws {
        let region = try PlacementName("eu")
        let id = KeyID(high: 0x0123_4567_89ab_cdef, low: 1)
        let arn = try AWSAccount(TenantName("acme"), in: region, clusterID: Array(0..<16)).arn(ofKey: id)
        #expect(arn == "arn:aws:kms:eu:216823418911:key/01234567-89ab-cdef-0000-000000000001")
        #expect(try KeyIdentifier(parsing: arn, region: region).name == .id(id))
        #expect(throws: AWSError.self) { try KeyIdentifier(parsing: arn, region: PlacementName("us")) }
        let signed = arn.replacing("216823418911", with: "+16823418911")
        #expect(throws: AWSError.self) { try KeyIdentifier(parsing: signed, region: region) }
    }

    @Test func `only errors that another holder may not have get a status that is retried`() {
        let retried = KMSError.Code.allCases.filter { AWSError(KMSError($0, "")).status.code >= 500 }
        #expect(
            retried == [
                .noLeader, .sealed, .auditUnavailable, .stale, .outcomeUnknown, .deadlineExceeded, .corruption,
                .internalError,
            ])
    }

    @Test func `a token serves one purpose`() throws {
        let token = OpaqueToken(purpose: "ListKeys", clusterID: [1])
        let text = try token.encode([7])
        #expect(try token.decode(text) == [7])
        #expect(try OpaqueToken(purpose: "ListAliases", clusterID: [1]).decode(text) == nil)
    }
}
