/// How long a token lives and can be renewed. All times are in seconds, and zero means that there is no such time.
package struct TokenLifetime: Hashable, Sendable {
    /// The life at the creation, and after a renewal that names no other.
    package let initial: UInt32
    /// The life after every renewal.
    package let period: UInt32
    /// No renewal reaches beyond this time after the creation.
    let maximum: UInt32
    /// The maximum as the creator has named it.
    package let explicitMaximum: UInt32
    package let isRenewable: Bool

    static func fixed(seconds: UInt32) -> TokenLifetime {
        TokenLifetime(initial: seconds, period: 0, maximum: seconds, explicitMaximum: 0, isRenewable: false)
    }

    /// The life that a caller or a role asks for, within the limits.
    static func granted(ttl: Int64, period: Int64, explicitMaximum: Int64, isRenewable: Bool) -> TokenLifetime {
        let period = min(UInt32(clamping: period), LoginLimits.longestLife)
        let explicitMaximum = UInt32(clamping: explicitMaximum)
        let limit = explicitMaximum == 0 ? LoginLimits.longestLife : min(explicitMaximum, LoginLimits.longestLife)
        let wanted = period == 0 ? UInt32(clamping: ttl) : period
        return TokenLifetime(
            initial: wanted == 0 ? limit : min(wanted, limit), period: period,
            maximum: period == 0 ? limit : explicitMaximum, explicitMaximum: explicitMaximum, isRenewable: isRenewable)
    }

    /// When a token expires after a renewal at `now`, and whether the maximum has shortened that. Dates are in
    /// milliseconds since 1970.
    func renewal(by increment: Int64, createdAt: Int64, now: Int64) -> (expiresAt: Int64, isCapped: Bool) {
        var wanted = increment == 0 ? initial : UInt32(clamping: increment)
        if period != 0 { wanted = period }
        let end = now + Int64(wanted) * 1000
        let latest = maximum == 0 ? end : createdAt + Int64(maximum) * 1000
        return (min(end, latest), latest < end)
    }

    static func warning(cappedTo seconds: Int64) -> String {
        "the TTL exceeded the effective max_ttl of the token, and is capped to \(seconds)s"
    }
}
