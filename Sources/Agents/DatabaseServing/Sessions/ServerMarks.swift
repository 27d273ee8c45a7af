/// The roles by which programs know a server again. Replicas, dumps and upgrades keep a role, unlike an address.
struct ServerMarks {
    private static let prefix = "clv_server_"
    private static let digits = 16
    /// The federation's limit for a registration.
    private static let most = 64

    /// Sorted, and never empty. Programs that meet a new server at once may each add one.
    let all: [String]

    var first: String { all[0] }

    /// Gives the server a mark if it has none.
    init(on session: any DatabaseSession) throws(DatabaseError) {
        var found = try session.roles(withPrefix: Self.prefix).filter(Self.isMark)
        if found.isEmpty {
            let mark = Self.prefix + String(UInt64.random(in: 1 << 60 ... .max), radix: 16)
            try session.createRole(mark)
            found = [mark]
        }
        all = Array(found.sorted().prefix(Self.most))
    }

    private static func isMark(_ name: String) -> Bool {
        let rest = name.utf8.dropFirst(prefix.utf8.count)
        return rest.count == digits && rest.allSatisfy { "0123456789abcdef".utf8.contains($0) }
    }
}
