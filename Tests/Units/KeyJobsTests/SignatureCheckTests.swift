import ClientAPI
import KeyJobs
import Testing

@Suite("The explanation of a signature that is not valid")
struct SignatureCheckTests {
    private func hints(_ algorithm: String, length: Int, padding: String? = nil, format: String? = nil) -> [String] {
        var answer = Claviger_V1_VerifyResponse()
        answer.algorithm = algorithm
        let check = SignatureCheck(
            key: "eu/acme/orders", version: nil, isMAC: false, padding: padding, saltLength: nil, format: format)
        do {
            try check.requireValid(Array(repeating: 0, count: length), by: answer)
            return ["it is taken for valid"]
        } catch {
            return "\(error)".split(separator: "\n").dropFirst().map(String.init)
        }
    }

    @Test func `the other format of ECDSA is suggested only if the length fits it`() {
        let tryRaw = "the signature has the length of raw r and s: try --format raw"
        let tryDER = "the signature does not have the length of raw r and s: try --format der"

        #expect(hints("ecdsa-p256", length: 64) == [tryRaw])
        #expect(hints("ecdsa-p256", length: 64, format: "RAW") == [])
        #expect(hints("ecdsa-p256", length: 71) == [])
        #expect(hints("ecdsa-p256", length: 71, format: "raw") == [tryDER])
        #expect(hints("ed25519", length: 64) == [])
    }

    @Test func `another salt is suggested only for PSS`() {
        #expect(hints("rsa-2048", length: 256).count == 1)
        #expect(hints("rsa-2048", length: 256, padding: "pkcs1") == [])
    }
}
