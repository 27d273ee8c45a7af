public import ClientAPI
public import FoundationEssentials

/// How a node makes a value. Every character of the alphabet is equally likely at every position.
public struct SecretRuleInfo: Hashable, Sendable {
    public let name: String
    public let length: UInt32
    public let alphabet: String
    /// The entropy of a value, rounded down.
    public let bits: UInt32

    init(_ rule: Claviger_V1_SecretRule) {
        name = rule.name
        length = rule.length
        alphabet = rule.alphabet
        bits = rule.bits
    }
}

/// The schedule on which a secret gets generated versions.
public struct SecretScheduleInfo: Hashable, Sendable {
    /// Of the secret.
    public let name: String
    /// As it was when the schedule began.
    public let rule: SecretRuleInfo
    public let field: String
    public let period: Duration
    /// The version with which the present period began.
    public let lastVersion: UInt64
    /// When that period ends.
    public let due: Date
    public let isOverdue: Bool

    init(_ schedule: Claviger_V1_SecretSchedule) {
        name = schedule.name
        rule = SecretRuleInfo(schedule.rule)
        field = schedule.field
        period = .milliseconds(schedule.period)
        lastVersion = schedule.lastVersion
        due = Date(timeIntervalSince1970: Double(schedule.due) / 1000)
        isOverdue = schedule.overdue
    }
}

/// Secrets whose values a node makes.
extension KeyClient {
    /// Adds a version with a random value in one field, by default `password`, and keeps the other fields. With
    /// `every`, the secret gets a further version whenever that time has passed.
    @discardableResult
    public func generateSecret(
        _ name: String, rule: String? = nil, field: String? = nil, every: Duration? = nil, cas: UInt64? = nil
    ) async throws(ClientError) -> SecretVersionInfo {
        let period = every.map { Int64(clamping: $0.attoseconds / 1_000_000_000_000_000) }
        return SecretVersionInfo(
            try await client.generateSecret(name, rule: rule, field: field, period: period, cas: cas, timeout: limit))
    }

    /// The schedules in a placement, a tenant, a mount or a folder.
    public func secretSchedules(in scope: String) async throws(ClientError) -> [SecretScheduleInfo] {
        try await client.secretSchedules(in: scope, timeout: limit).map { SecretScheduleInfo($0) }
    }

    /// Throws `keyNotFound` if the secret has no schedule.
    public func stopSecretSchedule(_ name: String) async throws(ClientError) {
        try await client.stopSecretSchedule(name, timeout: limit)
    }

    /// Stores a rule of `placement/tenant`, or replaces the one of this name. No character may occur twice.
    @discardableResult
    public func putSecretRule(_ name: String, length: UInt32, alphabet: String, in tenant: String)
        async throws(ClientError) -> SecretRuleInfo
    {
        SecretRuleInfo(
            try await client.putSecretRule(name, length: length, alphabet: alphabet, in: tenant, timeout: limit))
    }

    /// The built-in rules, and those of `placement/tenant`.
    public func secretRules(in tenant: String) async throws(ClientError) -> [SecretRuleInfo] {
        try await client.secretRules(in: tenant, timeout: limit).map { SecretRuleInfo($0) }
    }

    /// Removes a rule of `placement/tenant`. The schedules that began with it go on.
    public func removeSecretRule(_ name: String, in tenant: String) async throws(ClientError) {
        try await client.removeSecretRule(name, in: tenant, timeout: limit)
    }
}
