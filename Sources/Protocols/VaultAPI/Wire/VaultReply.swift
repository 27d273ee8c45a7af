import NIOHTTP1
import StrictJSON
import TimeFormats

/// The answer of a route, before it is put into Vault's envelope.
struct VaultReply: Sendable {
    /// What the body consists of.
    enum Content: Sendable {
        case none
        case data(JSON)
        /// The fields of `data` also stand at the top level, where old clients read them.
        case repeatedData(JSON)
        /// A lease that can be renewed, with the seconds that it has left.
        case lease(id: String, seconds: Int64, data: JSON)
        /// The answer to a login.
        case auth(JSON)
        case wrapInfo(JSON)
        /// A body without the envelope.
        case bare(JSON)
    }

    static let noContent = VaultReply(.none)

    var content: Content
    var status: HTTPResponseStatus
    var warnings: [String]

    /// The default status is 200, or 204 for a reply that has neither content nor warnings.
    init(_ content: Content, status: HTTPResponseStatus? = nil, warnings: [String] = []) {
        var isEmpty = false
        if case .none = content { isEmpty = warnings.isEmpty }
        self.content = content
        self.status = status ?? (isEmpty ? .noContent : .ok)
        self.warnings = warnings
    }

    static func data(_ data: JSON, status: HTTPResponseStatus = .ok, warnings: [String] = []) -> VaultReply {
        VaultReply(.data(data), status: status, warnings: warnings)
    }

    /// Nil for the statuses 202 and 204.
    func body(requestID: String) -> JSON? {
        var data = JSON.null
        var auth = JSON.null
        var wrapInfo = JSON.null
        var leaseID = ""
        var leaseSeconds: Int64 = 0
        var repeated: [(key: String, value: JSON)] = []
        switch content {
        case .none: if status == .noContent || status == .accepted { return nil }
        case .bare(let body): return body
        case .data(let value): data = value
        case .auth(let value): auth = value
        case .wrapInfo(let value): wrapInfo = value
        case .lease(let id, let seconds, let value):
            leaseID = id
            leaseSeconds = seconds
            data = value
        case .repeatedData(let value):
            data = value
            if case .object(let members) = value { repeated = members }
        }
        let envelope: [(key: String, value: JSON)] = [
            ("request_id", .string(requestID)), ("lease_id", .string(leaseID)), ("renewable", .bool(!leaseID.isEmpty)),
            ("lease_duration", .integer(leaseSeconds)), ("data", data), ("wrap_info", wrapInfo),
            ("warnings", warnings.isEmpty ? .null : .strings(warnings)), ("auth", auth),
        ]
        return .object(repeated.filter { member in !envelope.contains { $0.key == member.key } } + envelope)
    }
}

/// The types of the API's answers.
extension JSON {
    static func strings(_ texts: [String]) -> JSON { .array(texts.map(JSON.string)) }

    static func base64(_ bytes: [UInt8]) -> JSON { .string(bytes.base64) }

    /// RFC 3339, from milliseconds since 1970.
    static func time(_ milliseconds: Int64) -> JSON {
        .string(TimestampFormat.text(seconds: milliseconds / 1000, milliseconds: milliseconds % 1000))
    }

    /// A duration as Go writes it, such as `1h0m0s` or `0s`.
    static func goDuration(seconds: Int64) -> JSON {
        let hours = seconds >= 3600 ? "\(seconds / 3600)h" : ""
        let minutes = seconds >= 60 ? "\(seconds / 60 % 60)m" : ""
        return .string("\(hours)\(minutes)\(seconds % 60)s")
    }
}
