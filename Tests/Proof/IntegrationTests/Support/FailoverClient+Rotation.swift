import ClientAPI
import TestSupport

extension FailoverClient {
    /// Waits for the end of a rotation, whose answer comes before the activation if a holder is slow.
    func awaitPrimaryVersion(_ number: UInt32, of key: String) async throws {
        try await eventually("version \(number) of \(key) is primary") {
            try await describeKey(key, confirmed: true).primaryVersion == number
        }
    }
}
