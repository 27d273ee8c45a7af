import ClientAPI
import FederationHarness
import LocalDeployment
import NIOCore
import Synchronization
import TestSupport
import Testing

extension TestFederation {
    /// Runs the body while a client encrypts and decrypts, and with `writes` others make keys. Fails if a crypto call
    /// failed or an acknowledged key is gone. A write that is not acknowledged is no failure here.
    func underLoad(_ client: FailoverClient, writes: Bool = false, _ body: () async throws -> Void) async throws {
        let scenario = Scenario(
            name: "test", title: "Something happens under load", topology: federation.topologyPath,
            loads: writes ? [Load(.writes, placement: "eu", rate: cases(20, quick: 5))] : [], length: .zero)
        let last = Mutex<(plaintext: [UInt8], ciphertext: [UInt8])?>(nil)
        // So many that those whose calls hang do not keep the others from asking. An unoptimized client cannot retry a
        // hundred calls at once within the time of an attempt, and then none of them ever succeeds.
        let crypto = Callers("crypto", count: cases(100, quick: 15), perSecond: 1) { number in
            if number % 2 == 1, let known = last.withLock({ $0 }) {
                let answer = try await client.decrypt(ciphertext: known.ciphertext, timeout: .seconds(10))
                guard Array(answer.plaintext) == known.plaintext else { throw TestFailure("another plaintext") }
            } else {
                let plaintext = Array("call \(number)".utf8)
                let answer = try await client.encrypt(key: Self.key, plaintext: plaintext, timeout: .seconds(10))
                last.withLock { $0 = (plaintext, Array(answer.ciphertext)) }
            }
        }
        let session = ScenarioSession(scenario, on: try system(), callers: [crypto])
        let record = try await session.play {
            try await eventually("calls are under way") { session.calls.of(.callers).count > 20 }
            try await body()
            let reached = session.calls.of(.callers).count
            try await eventually("calls go on afterwards") { session.calls.of(.callers).count > reached + 20 }
        }
        let calls = record.calls.of(.callers)
        let failures = calls.failed.compactMap(\.failure)
        #expect(failures.isEmpty, "\(failures.count) of \(calls.count): \(failures.prefix(3))")
        let missing = record.finalReads.filter { $0.exists != true }
        #expect(record.finalReads.isEmpty != writes && missing.isEmpty, "\(missing)")
    }
}
