/// SPIFFE IDs such as `spiffe://DOMAIN/tenant/acme/user/ann` carry the names of a tenant and of a person.
extension PrincipalPattern {
    /// Whether a SPIFFE ID or a pattern has a path segment `tenant` with a name behind it.
    package static func namesTenant(_ text: String) -> Bool { tenant(in: text) != nil }

    /// The name behind that segment.
    package static func tenant(in text: String) -> String? {
        let segments = segments(of: text)
        return tenantPosition(in: segments).map { String(segments[$0]) }
    }

    /// The ID with one `*` for the tenant and all that follows it. Any other text stays as it is.
    package static func withoutTenant(_ text: String) -> String {
        let segments = segments(of: text)
        guard let position = tenantPosition(in: segments) else { return text }
        return (segments[..<position] + ["*"]).joined(separator: "/")
    }

    private static func segments(of text: String) -> [Substring] {
        text.hasPrefix("spiffe://") ? text.split(separator: "/", omittingEmptySubsequences: false) : []
    }

    private static func tenantPosition(in segments: [Substring]) -> Int? {
        // The scheme, an empty segment and the trust domain come before the path.
        segments.indices.dropFirst(4).first { segments[$0 - 1] == "tenant" && !["*", ""].contains(segments[$0]) }
    }
}
