/// Volleys for the HTTP port, from a client without a certificate.
extension VolleyKind {
    /// Bytes whose answer is not judged.
    static func single(
        _ name: String, _ share: Double, _ ending: Volley.Ending, _ bytes: @escaping @Sendable (inout Chance) -> [UInt8]
    ) -> VolleyKind {
        VolleyKind(name, share) { Volley(entry: .tls(.nobody), bytes: bytes(&$0), ending: ending) }
    }

    /// Requests on one connection, each of which must get one of the statuses.
    static func inRow(
        _ name: String, _ share: Double, count: Int = 20, statuses: Range<Int> = 400..<500,
        _ request: @escaping @Sendable (inout Chance) -> [UInt8]
    ) -> VolleyKind {
        VolleyKind(name, share) { chance in
            let bytes = (0..<count).flatMap { _ in request(&chance) }
            return Volley(entry: .tls(.nobody), bytes: bytes, inputs: count, ending: .statuses(statuses, count: count))
        }
    }
}
