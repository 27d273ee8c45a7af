package import KeyModel
package import KeyReplication

/// A page of keys, and where the next begins; nil after the last. It can be short, or empty, and have a next one.
package struct KeyPage: Sendable {
    package private(set) var keys: [Key] = []
    package private(set) var next: String?
    /// Whether policies may hide keys from the caller.
    package internal(set) var isPartial = false

    /// The number of keys that are read under one lock of the view. Encrypt calls wait for that lock.
    private static let keysPerRead = 500

    /// The visible keys whose full names begin with `prefix`, from where the previous page ended. It examines at most
    /// `maximumKeys` keys.
    package init(
        of view: KeyView, prefix: String, after token: String?, limit: Int, lookingAt maximumKeys: Int = 10_000,
        isVisible: (KeyEntry) -> Bool
    ) throws(KMSError) {
        var last = token.flatMap { KeyID(hexadecimal: $0) }.flatMap { view.key($0) }?.key.name
        if last == nil { last = try token.map { text throws(KMSError) in try KeyName(parsing: text) } }
        var left = maximumKeys
        while left > 0 {
            let wanted = min(left, Self.keysPerRead)
            let entries = view.keys(withPrefix: prefix, after: last, limit: wanted)
            for (place, entry) in entries.enumerated() where isVisible(entry) {
                keys.append(entry.key)
                guard keys.count == limit else { continue }
                if place + 1 < entries.count || entries.count == wanted { next = entry.key.name.description }
                return
            }
            guard entries.count == wanted, let end = entries.last?.key else { return }
            last = end.name
            left -= wanted
            // The id, because whoever asks for the next page may not be allowed to see this key's name.
            if left == 0 { next = end.id.description }
        }
    }
}

/// Which keys a list asks for: `eu/`, `eu/acme`, `eu/acme/or`. A tenant is named whole, so that `eu/bank` is not
/// `eu/bank-audit` too, unless a star says that names may go on: `eu/bank*`. The last part is where names begin.
struct KeyListScope {
    let placement: PlacementName
    /// The tenant is nil if the prefix matches several.
    let tenant: TenantName?
    /// What the full names begin with.
    let prefix: String

    init(parsing text: String) throws(KMSError) {
        let parts = text.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
        guard let first = parts.first, let placement = try? PlacementName(first) else {
            throw KMSError(
                .invalidRequest, "the prefix of a list must begin with the name of a placement, for example eu/")
        }
        self.placement = placement
        let wanted = parts.count > 1 ? parts[1] : ""
        let rest = parts.count > 2 ? parts[2] : ""
        if parts.count < 3, wanted.isEmpty || wanted.utf8.last == UInt8(ascii: "*") {
            tenant = nil
            prefix = "\(placement)/\(Self.beginning(wanted))"
        } else {
            let tenant = try TenantName(wanted)
            self.tenant = tenant
            prefix = "\(placement)/\(tenant)/\(Self.beginning(rest))"
        }
    }

    /// What a caller must be allowed to list where there is no key to decide by.
    var target: AccessTarget { AccessTarget(placement: placement, tenant: tenant) }

    private static func beginning(_ text: String) -> String {
        text.utf8.last == UInt8(ascii: "*") ? String(text.dropLast()) : text
    }
}
