package import KeyModel
import Synchronization

/// What the use cases have noted about the call that a task serves. A protocol learns from it whether an error that it
/// is about to send still lacks its audit record.
package final class CallTrail: Sendable {
    private static let storage = TaskLocal<CallTrail?>(wrappedValue: nil)

    /// The replica from which a call is answered.
    package enum Replica: Sendable {
        case placement(PlacementName)
        case directory
    }

    private let state = Mutex<(context: RequestContext?, recorded: Set<KMSError.Code>, unconfirmed: Replica?)>(
        (nil, [], nil))

    package init() {}

    /// Nil outside of `follow`.
    package static var current: CallTrail? { storage.get() }

    /// The caller, once the protocol has said who that is.
    package var context: RequestContext? { state.withLock { $0.context } }

    /// The replica that the call has read although it is beyond its staleness, if any.
    package var unconfirmed: Replica? { state.withLock { $0.unconfirmed } }

    /// Runs a call with this as the current trail.
    package func follow<Value: Sendable>(_ call: () async throws(KMSError) -> Value) async -> Result<Value, KMSError> {
        await Self.storage.withValue(self) { () async -> Result<Value, KMSError> in
            do throws(KMSError) {
                return .success(try await call())
            } catch {
                return .failure(error)
            }
        }
    }

    /// Notes the caller.
    package func note(_ context: RequestContext) { state.withLock { $0.context = context } }

    /// Whether a record of the call has this error as its outcome, or no record can be written.
    package func hasRecord(of error: KMSError) -> Bool {
        error.code == .auditUnavailable || state.withLock { $0.recorded.contains(error.code) }
    }

    func noteUnconfirmed(_ replica: Replica) { state.withLock { $0.unconfirmed = replica } }

    func noteRecord(of error: KMSError) { state.withLock { _ = $0.recorded.insert(error.code) } }
}
