import Bytes
import KeyModel
import MountOperations
import StrictJSON

/// A mount in Vault's words. Terraform compares these fields with what it has sent.
extension Mount {
    /// Vault's own default for both lease times: 768 hours.
    private static let systemLeaseSeconds: Int64 = 768 * 3600

    /// The mounts under their paths, each with a slash at its end.
    static func listing(of mounts: [Mount], for caller: VaultCaller) throws(KMSError) -> JSON {
        var members: [(key: String, value: JSON)] = []
        for mount in mounts { members.append((mount.path + "/", .object(try mount.fields(for: caller)))) }
        return .object(members)
    }

    /// The members of the object that describes the mount.
    func fields(for caller: VaultCaller) throws(KMSError) -> [(key: String, value: JSON)] {
        let id = try identifier(of: caller.tenant, in: caller.placement)
        let uuid = [0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { Hexadecimal.encode(id[$0]) }.joined(separator: "-")
        let config = JSON([
            "default_lease_ttl": .integer(settings.defaultLeaseSeconds),
            "max_lease_ttl": .integer(settings.maximumLeaseSeconds), "force_no_cache": .bool(false),
            "listing_visibility": visibility,
        ])
        let members: [(key: String, value: JSON)] = [
            ("type", .string(engine.rawValue)), ("description", .string(description)),
            ("accessor", .string("\(engine.rawValue)_\(uuid.prefix(8))")), ("uuid", .string(uuid)),
            ("local", .bool(settings.isLocal)), ("seal_wrap", .bool(settings.isSealWrapped)),
            ("external_entropy_access", .bool(false)), ("plugin_version", .string("")), ("config", config),
            ("options", options),
        ]
        return isClosed ? members + [("removal_pending", .bool(true))] : members
    }

    /// The answer of `sys/mounts/M/tune`, which has the default in place of a lease time of zero.
    var tuning: JSON {
        let seconds = { (set: Int64) in JSON.integer(set == 0 ? Self.systemLeaseSeconds : set) }
        return JSON([
            "default_lease_ttl": seconds(settings.defaultLeaseSeconds),
            "max_lease_ttl": seconds(settings.maximumLeaseSeconds), "force_no_cache": .bool(false),
            "description": .string(description), "listing_visibility": visibility, "options": options,
        ])
    }

    private var visibility: JSON? { settings.isMarkedHidden ? JSON.string("hidden") : nil }

    private var options: JSON {
        var all = settings.options
        if engine == .secrets { all["version"] = "2" }
        let isNull = all.isEmpty && engine != .database
        return isNull ? .null : .object(all.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) })
    }
}
