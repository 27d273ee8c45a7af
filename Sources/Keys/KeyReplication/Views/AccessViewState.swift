import KeyModel

/// The approvals, grants and limits behind a `KeyView`'s lock.
struct AccessViewState: Sendable {
    private(set) var approvers = ApproverSet()
    private(set) var requests = SortedRows<RowBytes, ApprovalRequest>()
    private(set) var grants: [KeyID: [Grant]] = [:]
    private(set) var limits = RateLimits([])

    private var limitBuckets = SortedRows<RowBytes, [RateLimit]>()
    private var limitsChanged = false

    mutating func take(_ kind: RowKey.Kind, _ key: [UInt8], _ value: [UInt8]?) throws(CodecError) {
        switch kind {
        case .approvers: approvers = try ApproverSet(bytes: value ?? [])
        case .approvalRequest: requests[RowBytes(key)] = try value.map(ApprovalRequest.init(bytes:))
        case .grants:
            let id = try required(KeyID(key.dropFirst()), "the key of a grant")
            grants[id] = value == nil ? nil : try rows(inBucket: value)
        case .limits:
            limitBuckets[RowBytes(key)] = value == nil ? nil : try rows(inBucket: value)
            limitsChanged = true
        default: break
        }
    }

    /// After the rows of a commit, before anyone reads.
    mutating func finish() {
        if limitsChanged { limits = RateLimits(limitBuckets.rows.flatMap { $0 }) }
        limitsChanged = false
    }
}
