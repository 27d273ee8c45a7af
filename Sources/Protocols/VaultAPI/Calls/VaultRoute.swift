import KeyModel
import Serving

/// One method of one path of the API.
struct VaultRoute: Sendable {
    /// Who may call the route, and how its calls are scheduled.
    enum Kind: Sendable {
        /// Requires a token, and needs no quorum. A short request runs on its event loop, in its tenant's window.
        case use
        /// Requires a token, and writes one small entry. A short request runs on its event loop.
        case shortWrite
        /// Requires a token, and may wait long. It runs on the task pool.
        case other
        /// As `other`, but it waits for a database. Such calls have a limit of their own, which an outage fills.
        case awaitsDatabase
        /// The frame ignores any token. The route finds its placement and checks its caller by itself.
        case anonymous
    }

    /// The operation in metrics, behind `vault.`. Routes may share a name.
    let name: String
    let method: VaultMethod
    /// Names the audit record of a refusal that no service has recorded. Nil leaves no such record.
    let action: Action?
    let kind: Kind
    let fields: VaultFields
    let exemptions: ServedOperation.Exemptions
    /// Throws `VaultError`, `VaultFailure` or `KMSError`.
    let run: @Sendable (VaultCall) async throws -> VaultReply
    private let pattern: [String]

    /// In `pattern`, `:name` stands for one segment, and a last `*name` for the rest of the path, which may be empty.
    init(
        _ method: VaultMethod, _ pattern: String, name: String, action: Action?, kind: Kind = .other,
        fields: VaultFields = [:], exemptFrom exemptions: ServedOperation.Exemptions = [],
        run: @escaping @Sendable (VaultCall) async throws -> VaultReply
    ) {
        self.name = name
        self.method = method
        self.action = action
        self.kind = kind
        self.fields = fields
        self.exemptions = exemptions
        self.run = run
        self.pattern = pattern.split(separator: "/").map(String.init)
    }

    /// The values of the pattern's names, or nil if the path does not match.
    func captures(in segments: ArraySlice<String>) -> [String: String]? {
        var captures: [String: String] = [:]
        var rest = segments
        for part in pattern {
            if part.utf8.first == UInt8(ascii: "*") {
                captures[String(part.dropFirst())] = rest.joined(separator: "/")
                return captures
            }
            guard let segment = rest.popFirst() else { return nil }
            if part.utf8.first == UInt8(ascii: ":") {
                captures[String(part.dropFirst())] = segment
            } else if !part.utf8.elementsEqual(segment.utf8) {
                return nil
            }
        }
        return rest.isEmpty ? captures : nil
    }
}
