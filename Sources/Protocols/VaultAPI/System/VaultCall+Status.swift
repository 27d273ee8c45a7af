import HTTPFormats
import NIOHTTP1
import ServiceCore
import Sovereignty
import StrictJSON

/// The state of the node, for anybody. A node that serves no placement counts as sealed, which is Vault's only state
/// with status 503. There are no standbys.
extension VaultCall {
    /// Terraform chooses its fields by this version of Vault's API.
    private static let apiLevel = "1.15.0"

    func health() throws(VaultError) -> VaultReply {
        let active = try status(named: "activecode") ?? .ok
        let sealed = try status(named: "sealedcode") ?? .serviceUnavailable
        let isSealed = isSealed
        let body = JSON([
            "initialized": .bool(true), "sealed": .bool(isSealed), "standby": .bool(false),
            "performance_standby": .bool(false), "replication_performance_mode": .string("disabled"),
            "replication_dr_mode": .string("disabled"), "server_time_utc": .integer(core.wallClock() / 1000),
            "version": .string(version),
        ])
        return VaultReply(.bare(body), status: isSealed ? sealed : active)
    }

    /// No caller of this API can unseal a node, so there are no key shares.
    func sealStatus() -> VaultReply {
        let body = JSON([
            "type": .string("claviger"), "initialized": .bool(true), "sealed": .bool(isSealed), "t": .integer(0),
            "n": .integer(0), "progress": .integer(0), "nonce": .string(""), "version": .string(version),
            "build_date": .string(""), "migration": .bool(false), "recovery_seal": .bool(false),
            "storage_type": .string("claviger"),
        ])
        return VaultReply(.bare(body))
    }

    /// Every holder serves all calls, so clients must not look for a leader.
    func leaderStatus() -> VaultReply {
        let body = JSON([
            "ha_enabled": .bool(false), "is_self": .bool(false), "leader_address": .string(""),
            "leader_cluster_address": .string(""), "performance_standby": .bool(false),
        ])
        return VaultReply(.bare(body))
    }

    func initStatus() -> VaultReply { VaultReply(.bare(JSON(["initialized": .bool(true)]))) }

    private var isSealed: Bool { !core.placements.all.contains { services.node.serves($0.name) } }

    /// A semantic version, with Claviger's own version as its build metadata.
    private var version: String {
        let parts = services.node.version.utf8.split {
            !NameRules.isLowercaseOrDigit($0) && !NameRules.isCapital($0) && $0 != UInt8(ascii: "-")
        }
        return (["\(Self.apiLevel)+claviger"] + parts.map { String(decoding: $0, as: UTF8.self) })
            .joined(separator: ".")
    }

    private func status(named name: String) throws(VaultError) -> HTTPResponseStatus? {
        // Here Vault takes the first value of a repeated name.
        let first = head.target.query.filter { $0.name == name }.prefix(1)
        guard let code = try VaultParameters(query: Array(first)).integer(name) else { return nil }
        guard (200...599).contains(code) else { throw .invalid("\(name) must be a status from 200 to 599") }
        return HTTPResponseStatus(statusCode: code)
    }
}
