import Addressing
import ClientAPI
import Files
import KeyModel
import Logging
import Sovereignty
import TimeFormats
package import YAMLGuard

extension ServingConfiguration {
    private static let maximumRoles = 100
    private static let maximumMemberships = 16
    private static let maximumRotations = 100
    /// The federation's limit for a lease.
    private static let longestLease = 32 * DurationFormat.Unit.days.length
    private static let longestRotation = 3650 * DurationFormat.Unit.days.length

    /// Reads and checks a configuration file.
    package static func load(from path: String) throws(DocumentError) -> ServingConfiguration {
        let text: String
        do {
            text = try TextFile.read(path, limit: 256 << 10)
        } catch {
            throw DocumentError(error.place, error.problem)
        }
        return try parse(text, source: path)
    }

    /// Reads and checks the text of a configuration file. `source` names it in errors.
    package static func parse(_ text: String, source: String) throws(DocumentError) -> ServingConfiguration {
        let file = try YAMLValue(parsing: text, source: source).fields(
            "tenant", "mount", "name", "endpoints", "regions", "identity", "trustDomain", "server", "roles",
            "rotations", "metricsAddress", "logLevel")
        var result = ServingConfiguration(
            tenant: try tenant(file.required("tenant")), name: try file.required("name").pathSegment(),
            endpoints: try endpoints(file.required("endpoints")),
            identity: try file.required("identity").absolutePath(),
            server: try ServerSettings.read(file.required("server")))
        if let value = file.optional("mount") { result.mount = try mount(value) }
        result.regions = try file.optional("regions")?.texts() ?? []
        result.trustDomain = try file.optional("trustDomain")?.text() ?? result.trustDomain
        if let value = file.optional("metricsAddress") { result.metricsAddress = try address(value) }
        if let value = file.optional("logLevel") { result.logLevel = try value.word(Logger.Level.self) }
        for item in try items(of: file.optional("roles"), atMost: maximumRoles) {
            result.roles.append(try result.role(item))
        }
        for item in try items(of: file.optional("rotations"), atMost: maximumRotations) {
            result.rotations.append(try result.rotation(item))
        }
        return result
    }

    private static func tenant(_ value: YAMLValue) throws(DocumentError) -> String {
        let text = try value.text()
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, parts.allSatisfy(NameRules.isName) else {
            throw value.error("'\(text)' is not placement/tenant, each of 1 to 63 characters of a-z, 0-9 and -")
        }
        return text
    }

    private static func mount(_ value: YAMLValue) throws(DocumentError) -> String {
        let text = try value.text()
        do {
            return try MountPath(parsing: text).text
        } catch {
            throw value.error(error.message)
        }
    }

    private static func endpoints(_ value: YAMLValue) throws(DocumentError) -> [ClientEndpoint] {
        var endpoints: [ClientEndpoint] = []
        for item in try value.items() {
            let place = try address(item)
            endpoints.append(ClientEndpoint(host: place.host, port: place.port))
        }
        guard !endpoints.isEmpty else { throw value.error("at least one host:port is required") }
        return endpoints
    }

    private static func address(_ value: YAMLValue) throws(DocumentError) -> HostPort {
        let text = try value.text()
        do {
            return try HostPort(parsing: text)
        } catch {
            throw value.error("\(error)")
        }
    }

    private static func items(of list: YAMLValue?, atMost limit: Int) throws(DocumentError) -> [YAMLValue] {
        guard let list else { return [] }
        let items = try list.items()
        guard items.count <= limit else { throw list.error("has \(items.count) entries; the limit is \(limit)") }
        return items
    }

    /// Reads a further role.
    private func role(_ item: YAMLValue) throws(DocumentError) -> LeasedRole {
        let fields = try item.fields("name", "memberOf", "ttl", "maxTTL")
        let name = try fields.required("name").pathSegment()
        guard !roles.contains(where: { $0.name == name }) else {
            throw try fields.required("name").error("'\(name)' is the name of an earlier role; give each its own")
        }
        let list = try fields.required("memberOf")
        let memberOf = try list.sqlNames()
        guard (1...Self.maximumMemberships).contains(memberOf.count) else {
            throw list.error("must name 1 to \(Self.maximumMemberships) roles of the database")
        }
        guard server.engine != .mariadb || memberOf.count == 1 else {
            throw list.error("MariaDB activates only one role at a login; grant the others to that role")
        }
        guard !memberOf.contains(server.user) else {
            throw list.error("'\(server.user)' is the administrator; name a role with the application's rights")
        }
        let ttl = try fields.required("ttl").duration(upTo: Self.longestLease)
        let maximum = try fields.required("maxTTL").duration(upTo: Self.longestLease)
        guard ttl <= maximum else { throw try fields.required("ttl").error("is longer than maxTTL") }
        return LeasedRole(
            name: name, memberOf: memberOf, ttlSeconds: UInt32(ttl / 1000), maximumTTLSeconds: UInt32(maximum / 1000))
    }

    /// Reads a further rotation.
    private func rotation(_ item: YAMLValue) throws(DocumentError) -> RotationRule {
        let fields = try item.fields("secret", "accounts", "every")
        let secret = try fields.required("secret")
        let list = try fields.required("accounts")
        let rule = RotationRule(
            secret: try secret.text(), accounts: try list.sqlNames(),
            everyMilliseconds: try fields.required("every").duration(upTo: Self.longestRotation))
        let paths = [rule.secret, rule.pendingSecret]
        let isWellFormed = paths.allSatisfy { (try? SecretName(parsing: "\(tenant)/\($0)")) != nil }
        guard isWellFormed, rule.secret.contains("/") else {
            throw secret.error("'\(rule.secret)' is not a mount and a path in it, such as secret/shop/db")
        }
        guard !rotations.contains(where: { paths.contains($0.secret) || paths.contains($0.pendingSecret) }) else {
            throw secret.error("an earlier rotation writes '\(rule.secret)' or its pending secret; choose another")
        }
        guard rule.accounts.count == 2 else { throw list.error("must name exactly two accounts") }
        for account in rule.accounts {
            guard account != server.user, !account.hasPrefix(AccountNames.commonPrefix) else {
                throw list.error("'\(account)' is the administrator, or is named like the account of a lease")
            }
            guard !rotations.contains(where: { $0.accounts.contains(account) }) else {
                throw list.error("'\(account)' belongs to an earlier rotation; give each its own accounts")
            }
        }
        return rule
    }
}
