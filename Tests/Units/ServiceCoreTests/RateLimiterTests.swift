import KeyModel
import ServiceCore
import Testing

struct RateLimiterTests {
    private var limiter = RateLimiter()
    private var limits: [RateLimit] = []
    private var now: UInt64 = 1_000_000_000

    private mutating func limit(_ scope: RateLimit.Scope, _ subject: String = "", rate: UInt32, burst: UInt32) {
        limits.removeAll { $0.scope == scope && $0.subject == subject }
        limits.append(RateLimit(scope: scope, subject: subject, rate: rate, burst: burst))
    }

    private mutating func call(by principal: String = "ann", key: String = "eu/acme/a") throws -> Throttled? {
        let name = try KeyName(parsing: key)
        return limiter.admit(principal, tenant: name.tenant, key: name, under: RateLimits(limits), now: now)
    }

    /// How many of 100 calls at one moment pass.
    private mutating func passing(by principal: String = "ann", key: String = "eu/acme/a") throws -> Int {
        try (0..<100).count { _ in try call(by: principal, key: key) == nil }
    }

    @Test(arguments: [RateLimit.Scope.principal, .tenant, .key])
    mutating func `a burst passes, then the rate, and the wait is exact`(scope: RateLimit.Scope) throws {
        #expect(try passing() == 100)
        limit(scope, rate: 3, burst: 5)
        #expect(try passing() == 5)
        #expect(limiter.refusals == [scope: 95])
        #expect(try passing(by: "bob", key: "eu/other/a") == 5)
        #expect(try call()?.waitNanoseconds == 333_333_334)
        now += 333_333_333
        #expect(try call()?.waitMilliseconds == 1)
        now += 1
        #expect(try passing() == 1)
        now += 1_000_000_000
        #expect(try passing() == 3)
        now = .max
        #expect(try passing() == 5)
    }

    @Test mutating func `a flag throttles only its principal, only under a limit, and only until it ends`() throws {
        limiter.flag("ann", until: now + 10, now: now)
        #expect(try passing() == 100)
        limit(.flagged, rate: 1, burst: 3)
        limit(.principal, rate: 1, burst: 50)
        #expect(try [passing(), passing(by: "bob")] == [3, 50])
        #expect(limiter.refusals == [.flagged: 97, .principal: 50])
        now += 10
        #expect(try passing() == 47)
    }

    @Test mutating func `a refused call takes no token from any bucket`() throws {
        limit(.principal, "ann", rate: 1, burst: 2)
        limit(.key, "eu/acme/a", rate: 2, burst: 5)
        limit(.tenant, rate: 10, burst: 12)
        #expect(try [passing(), passing(by: "bob"), passing(by: "bob", key: "eu/acme/b")] == [2, 3, 7])
        #expect(try [call(), call(by: "bob")].map { $0?.limit.scope } == [.principal, .key])
    }

    @Test mutating func `a changed limit holds at once, and time that steps back gives nothing`() throws {
        limit(.tenant, rate: 1, burst: 50)
        #expect(try passing() == 50)
        limit(.tenant, rate: 1000, burst: 2)
        #expect(try call()?.waitMilliseconds == 1)
        now -= 5_000_000
        #expect(try passing() == 0)
        now += 6_000_000
        #expect(try passing() == 1)
        limit(.tenant, rate: .max, burst: .max)
        #expect(try passing() == 100)
    }

    @Test func `many subjects neither grow the table nor refill an empty bucket`() {
        let limit = RateLimit(scope: .key, subject: "", rate: 1, burst: 3)
        var buckets = TokenBuckets<Int>(capacity: 16)
        for subject in [0, 0] + Array(0..<1000) {
            buckets.take(for: subject, under: limit, now: now)
            #expect(buckets.count <= 16)
        }
        #expect(buckets.wait(for: 0, under: limit, now: now) == 1_000_000_000)
    }
}
