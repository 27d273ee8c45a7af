package import Audit
import Dispatch
package import KeyModel

extension AuditArchive {
    private static let queue = DispatchQueue(label: "audit-reader", qos: .utility)

    /// Runs a short read on a thread that may block. One at a time, so that readers take one core at most from calls.
    package func perform<Value: Sendable>(
        _ body: @escaping @Sendable (AuditArchive) throws -> Value
    ) async throws(KMSError) -> Value {
        let result = await withCheckedContinuation { continuation in
            Self.queue.async { continuation.resume(returning: Result { try body(self) }) }
        }
        do {
            return try result.get()
        } catch let error as KMSError {
            throw error
        } catch {
            throw KMSError(.internalError, "the audit files cannot be read", cause: error)
        }
    }
}
