import KeyModel
import TTLV

/// What a client intends to do with an object, as Check and Obtain Lease ask it. Times are milliseconds since 1970.
struct UseRequest: Sendable {
    private var uses: UsageMask = []
    private var leaseTime: UInt32 = 0

    /// A request that names no use.
    init() {}

    /// Any Usage Limits Count is available, because no object has Usage Limits.
    init(check payload: TTLVItem) throws {
        try payload.allowOnly([.uniqueIdentifier, .usageLimitsCount, .cryptographicUsageMask, .leaseTime])
        _ = try payload.optional(.usageLimitsCount)?.longInteger()
        uses = UsageMask(rawValue: UInt32(bitPattern: try payload.optional(.cryptographicUsageMask)?.integer() ?? 0))
        leaseTime = try payload.optional(.leaseTime)?.interval() ?? 0
    }

    /// Why the object may not be used so, or nil.
    func obstacle(in object: ManagedObject, at now: Int64) -> KMIPFailure? {
        guard object.usageMask.isSuperset(of: uses) else {
            return KMIPFailure(
                .permissionDenied, inVersion2: .incompatibleCryptographicUsageMask,
                "the object's Cryptographic Usage Mask lacks one of these uses")
        }
        if let refusal = object.obstacleToRelease(at: now) ?? object.dates.obstacle(to: uses, at: now) {
            return KMIPFailure(.permissionDenied, "the object may not be used now: \(refusal.message)")
        }
        if object.state == .deactivated, !uses.isDisjoint(with: .protecting) {
            return KMIPFailure(.permissionDenied, "the object is deactivated, so it protects nothing new")
        }
        // Many clients that fetch their keys never activate them.
        if object.state == .preActive, !uses.isEmpty, !object.isReleasable || object.dates.activation != nil {
            return KMIPFailure(.permissionDenied, "the object is pre-active: activate it, or wait for its date")
        }
        let longest = Self.lease(of: object, at: now)
        return leaseTime <= longest ? nil : KMIPFailure(.permissionDenied, "the longest lease is \(longest) seconds")
    }

    /// The seconds of a lease. It ends no later than at a date that takes a use away. Zero would mean no end.
    static func lease(of object: ManagedObject, at now: Int64) -> UInt32 {
        let ends = [object.dates.protectStop, object.dates.deactivation].compactMap(\.self).filter { $0 > now }
        let left = ends.min().map { UInt32(clamping: ($0 - now) / 1000) } ?? .max
        return max(1, min(left, ManagedObject.leaseTime))
    }
}
