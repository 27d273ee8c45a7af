import Compliance

/// How the nodes of a drill leave service and come back. Whatever goes wrong is noted in the drill's log.
protocol Outage: Sendable {
    /// Throws if the drill must not begin.
    func prepare() async throws
    func begin() async
    /// Returns when the nodes are to come back.
    func hold() async throws
    func end() async
    /// Tells the nodes once more that may still be away, and notes those that cannot be told.
    func endAtLast() async
    /// The audit records that the nodes would have taken along, as far as that was measured.
    var unexported: [DrillRecord.Unexported] { get }
}
