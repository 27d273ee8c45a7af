import KeyModel

extension CachePolicy {
    /// Apply checks the bounds of a command.
    init(_ proto: ProtoCachePolicyRow) { self.init(maxAge: proto.maxAge, maxMessages: proto.maxMessages) }

    var proto: ProtoCachePolicyRow {
        var row = ProtoCachePolicyRow()
        row.maxAge = maxAge
        row.maxMessages = maxMessages
        return row
    }
}

extension CacheRecord {
    /// The ages are checked, because receipts add them to dates.
    init(_ proto: ProtoCacheRow) throws(CodecError) {
        self.init(policy: proto.hasPolicy ? CachePolicy(proto.policy) : nil, longestAge: proto.longestAge)
        tenantRevision = proto.tenantRevision
        guard isWellFormed else { throw CodecError("a cache policy is out of range") }
    }

    var proto: ProtoCacheRow {
        var row = ProtoCacheRow()
        if let policy { row.policy = policy.proto }
        row.longestAge = longestAge
        row.tenantRevision = tenantRevision
        return row
    }
}
