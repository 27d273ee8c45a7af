package import KeyModel

/// A secret as reports show it, without any value. Times are milliseconds since 1970.
package struct ReportedSecret: Sendable {
    package let tenant: TenantName
    let path: String
    let createdAt: Int64
    let currentVersion: UInt64
    /// When the current version was written; nil without a version.
    let writtenAt: Int64?
    let readableVersions: Int
    /// Versions that are not destroyed, each of which has a data key.
    let storedVersions: Int
    let oldestStoredAt: Int64?
    let isImported: Bool

    /// Nil for a resource of another kind.
    package init?(_ resource: Resource, at now: Int64) {
        guard resource.id.kind == .secret, let tenant = resource.id.tenant, let secret = Secret(body: resource.body)
        else { return nil }
        let stored = secret.versions.filter { !$0.isDestroyed }
        self.tenant = tenant
        path = resource.id.name
        createdAt = secret.createdAt / 1_000_000
        currentVersion = secret.currentVersion
        writtenAt = secret.versions.last.map { $0.createdAt / 1_000_000 }
        readableVersions = stored.count { $0.isReadable(at: now) }
        storedVersions = stored.count
        oldestStoredAt = stored.first.map { $0.createdAt / 1_000_000 }
        isImported = secret.versions.contains(where: \.isImported)
    }
}

/// The schedule of a generated secret, as the keys report shows it.
package struct ReportedSchedule: Sendable {
    package let tenant: TenantName
    let path: String
    let schedule: SecretSchedule

    /// Nil for a resource of another kind.
    package init?(_ resource: Resource) {
        guard resource.id.kind == .secretSchedule, let tenant = resource.id.tenant,
            let schedule = SecretSchedule(body: resource.body)
        else { return nil }
        self.tenant = tenant
        path = resource.id.name
        self.schedule = schedule
    }
}

/// A tenant's rule for generated secrets, as the keys report shows it.
package struct ReportedSecretRule: Sendable {
    package let tenant: TenantName
    let name: String
    let rule: SecretRule

    /// Nil for a resource of another kind.
    package init?(_ resource: Resource) {
        guard resource.id.kind == .secretRule, let tenant = resource.id.tenant,
            let rule = SecretRule(body: resource.body)
        else { return nil }
        self.tenant = tenant
        name = resource.id.name
        self.rule = rule
    }
}

/// A role of a login method, as the access report shows it.
package struct ReportedLoginRole: Sendable {
    package let tenant: TenantName
    let method: String
    let type: String
    let role: String
    /// What a caller must prove, in words.
    let conditions: [String]
    /// The policies that alone may allow; nil for all.
    let policies: [String]?

    package init(
        tenant: TenantName, method: String, type: String, role: String, conditions: [String], policies: [String]?
    ) {
        self.tenant = tenant
        self.method = method
        self.type = type
        self.role = role
        self.conditions = conditions
        self.policies = policies
    }
}

/// The stored tokens that logins and other tokens have made for one user or role.
package struct ReportedTokens: Sendable {
    package let tenant: TenantName
    /// `user/NAME` or `role/NAME`.
    let holder: String
    private(set) var count = 0
    /// How many of them can be renewed without end.
    private(set) var periodicCount = 0
    /// Milliseconds since 1970.
    private(set) var lastEnd: Int64 = 0

    package init(tenant: TenantName, holder: String) {
        self.tenant = tenant
        self.holder = holder
    }

    /// Counts one more token.
    package mutating func add(endingAt end: Int64, isPeriodic: Bool) {
        count += 1
        if isPeriodic { periodicCount += 1 }
        lastEnd = max(lastEnd, end)
    }
}
