package import KeyModel

/// The token buckets of one scope, by subject. Times are monotonic nanoseconds.
package struct TokenBuckets<Subject: Hashable & Sendable>: Sendable {
    /// A bucket counts what is missing, so a full one needs no entry and a changed limit holds at once.
    private struct Bucket {
        /// Billionths of a token: a nanosecond adds `rate` of them, without rounding.
        var missing: UInt64
        var time: UInt64
        var rate: UInt64

        func missing(at now: UInt64) -> UInt64 {
            let (refill, overflow) = (now - min(time, now)).multipliedReportingOverflow(by: rate)
            return overflow ? 0 : missing - min(missing, refill)
        }
    }

    private static var token: UInt64 { 1_000_000_000 }
    private let capacity: Int
    private var buckets: [Subject: Bucket] = [:]

    package init(capacity: Int = 16_384) { self.capacity = capacity }

    package var count: Int { buckets.count }

    /// Nanoseconds until the subject has a token; zero if it has one now.
    package mutating func wait(for subject: Subject, under limit: RateLimit, now: UInt64) -> UInt64 {
        guard let index = buckets.index(forKey: subject) else { return 0 }
        let old = buckets.values[index]
        let rate = UInt64(max(1, limit.rate))
        let size = UInt64(limit.burst) * Self.token
        let missing = min(old.missing(at: now), size)
        // Threads read the clock before they take the lock, so `now` may be behind.
        buckets.values[index] = Bucket(missing: missing, time: max(old.time, now), rate: rate)
        return missing + Self.token <= size ? 0 : (missing + Self.token - size + rate - 1) / rate
    }

    /// Takes the token that `wait` has just found.
    package mutating func take(for subject: Subject, under limit: RateLimit, now: UInt64) {
        buckets[subject, default: Bucket(missing: 0, time: now, rate: UInt64(limit.rate))].missing += Self.token
        guard buckets.count > capacity else { return }
        // The emptiest buckets stay: forgetting one gives its subject the missing tokens.
        let used = buckets.map { (missing: $0.value.missing(at: now), entry: $0) }.filter { $0.missing > 0 }
        let kept = used.sorted { $0.missing > $1.missing }.prefix(capacity / 2)
        buckets = Dictionary(uniqueKeysWithValues: kept.map { ($0.entry.key, $0.entry.value) })
    }
}

/// The limit that a call has reached, and the time until its bucket has a token again.
package struct Throttled: Hashable, Sendable {
    package var limit: RateLimit
    package var waitNanoseconds: UInt64

    package var waitMilliseconds: UInt64 { (waitNanoseconds + 999_999) / 1_000_000 }
}

/// The buckets of one placement at one node.
package struct RateLimiter: Sendable {
    private var principals = TokenBuckets<String>()
    private var flagged = TokenBuckets<String>()
    /// When the flag of each flagged principal ends.
    private var flags: [String: UInt64] = [:]
    private var tenants = TokenBuckets<TenantName>()
    private var keys = TokenBuckets<KeyName>()
    package private(set) var refusals: [RateLimit.Scope: UInt64] = [:]

    package init() {}

    /// Puts a principal under the limit of scope `flagged`, if there is one, until a time.
    package mutating func flag(_ principal: String, until end: UInt64, now: UInt64) {
        if flags[principal] == nil { flags = flags.filter { $0.value > now } }
        flags[principal] = end
    }

    /// Takes a token from each bucket that applies, or from none: a principal beyond its own limit must not empty its
    /// tenant's bucket. The refusal names the limit with the longest wait.
    package mutating func admit(
        _ principal: String, tenant: TenantName?, key: KeyName?, under limits: RateLimits, now: UInt64
    ) -> Throttled? {
        let ofPrincipal = limits.limit(principal: principal)
        let ofFlagged = !flags.isEmpty && now < flags[principal] ?? 0 ? limits.limit(flagged: principal) : nil
        let ofTenant = tenant.flatMap(limits.limit(tenant:))
        let ofKey = key.flatMap(limits.limit(key:))
        var refusal: Throttled?
        func note(_ limit: RateLimit, _ wait: UInt64) {
            if wait > refusal?.waitNanoseconds ?? 0 { refusal = Throttled(limit: limit, waitNanoseconds: wait) }
        }
        if let ofPrincipal { note(ofPrincipal, principals.wait(for: principal, under: ofPrincipal, now: now)) }
        if let ofFlagged { note(ofFlagged, flagged.wait(for: principal, under: ofFlagged, now: now)) }
        if let tenant, let ofTenant { note(ofTenant, tenants.wait(for: tenant, under: ofTenant, now: now)) }
        if let key, let ofKey { note(ofKey, keys.wait(for: key, under: ofKey, now: now)) }
        if let refusal {
            refusals[refusal.limit.scope, default: 0] += 1
            return refusal
        }
        if let ofPrincipal { principals.take(for: principal, under: ofPrincipal, now: now) }
        if let ofFlagged { flagged.take(for: principal, under: ofFlagged, now: now) }
        if let tenant, let ofTenant { tenants.take(for: tenant, under: ofTenant, now: now) }
        if let key, let ofKey { keys.take(for: key, under: ofKey, now: now) }
        return nil
    }
}
