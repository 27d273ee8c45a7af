import TraceContext

extension KeyClient {
    /// Runs the body so that each call in it, of any client and also in child tasks, belongs to a trace. Nodes write
    /// the value into the audit records of those calls.
    ///
    /// - Parameters:
    ///   - traceParent: the value of a W3C `traceparent` header. With nil or a malformed value, the calls have no
    ///     trace, so a server can pass on what its own caller has sent.
    ///   - body: the work that makes the calls.
    public static func withTraceParent<Value: Sendable>(
        _ traceParent: String?, _ body: () async throws -> Value
    ) async rethrows -> Value {
        let parsed = traceParent.flatMap { TraceParent($0) }
        return try await TraceParent.$current.withValue(parsed) { try await body() }
    }
}
