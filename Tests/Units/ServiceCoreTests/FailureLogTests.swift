import KeyCrypto
import KeyModel
import ServiceCore
import Synchronization
import Testing

@Suite("Causes of errors in the log")
struct FailureLogTests {
    private enum LibraryError: Error { case unreadable(bytes: String) }

    private func entries(_ errors: [KMSError]) -> [FailureLog.Entry] {
        let written = Mutex<[FailureLog.Entry]>([])
        let log = FailureLog { entry in written.withLock { $0.append(entry) } }
        for (number, error) in errors.enumerated() { log.report(error, during: "encrypt", requestID: "r\(number)") }
        return written.withLock { $0 }
    }

    @Test("A cause is reported once, with the first request that met it, and hides no other cause") func throttled() {
        let damaged = (1...100).map { KMSError(.corruption, "key \($0)", cause: CryptoError.wrapRejected) }
        let nested = KMSError(.corruption, "a", cause: KMSError(.corruption, "b", cause: CryptoError.sealRejected))
        let found = entries(damaged + [nested])
        #expect(found.map(\.requestID) == ["r0", "r100"])
        #expect(found.map(\.reason) == ["key 1: a wrapped key does not open", "a: b: \(CryptoError.sealRejected)"])
        #expect(found.allSatisfy { $0.severity == .fault })
    }

    @Test("The values of a foreign error stay out of the log") func foreign() {
        let reason = entries([KMSError(.internalError, "failed", cause: LibraryError.unreadable(bytes: "s3cret"))])
            .map(\.reason).joined()
        #expect(reason.hasSuffix("LibraryError.unreadable") && !reason.contains("s3cret"))
    }

    @Test("A refusal is no failure") func refusals() {
        let elsewhere = KMSError(reason: .servedAt(endpoints: []), "no")
        #expect(entries([KMSError(.permissionDenied, "no"), elsewhere]).isEmpty)
    }
}
