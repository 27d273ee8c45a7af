import HTTPFormats
import KeyModel
import KeyReplication
import MountOperations
import ServiceCore
import Sovereignty
import StrictJSON
import TransitOperations

/// `sys/capabilities-self`, which translates the decisions of Claviger's policies into Vault's words.
extension VaultCall {
    private static let maximumPaths = 256

    func capabilities() async throws -> VaultReply {
        let caller = try caller()
        var paths: [String] = []
        let asked = try parameters.texts("paths") ?? parameters.text("path").map { [$0] } ?? []
        guard !asked.isEmpty, !asked.contains("") else { throw VaultError.invalid("paths must be supplied") }
        guard asked.count <= Self.maximumPaths, asked.allSatisfy({ $0.utf8.count <= VaultTarget.maximumPathBytes })
        else {
            throw VaultError.invalid(
                "a call asks about at most \(Self.maximumPaths) paths of \(VaultTarget.maximumPathBytes) bytes each")
        }
        for path in asked where !paths.contains(where: { NameRules.same($0, path) }) { paths.append(path) }
        var members: [(key: String, value: JSON)] = try await services.mounts.describeRights(
            of: caller.tenant, in: caller.placement, context: context
        ) { _ in
            try paths.map { path in
                let words = try capabilities(on: path, for: caller).map(\.rawValue).sorted()
                return (key: path, value: JSON.strings(words.isEmpty ? ["deny"] : words))
            }
        }
        if members.count == 1, paths[0] != "capabilities" { members.append(("capabilities", members[0].value)) }
        return VaultReply(.repeatedData(.object(members)))
    }

    private func capabilities(on path: String, for caller: VaultCaller) throws -> [Capability] {
        let segments = path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
            .filter { $0 != "." }
        guard !segments.contains("..") else { return [] }
        let tenant = AccessTarget(placement: caller.placement, tenant: caller.tenant)
        let cleaned = segments.joined(separator: "/")
        guard let mount = try services.mounts.mount(holding: cleaned, of: caller.tenant, at: caller.runtime) else {
            return met(Capability.requirements(ofFixedPath: segments), on: tenant, by: caller)
        }
        // A right on other keys of the tenant must not show that this mount exists.
        guard mount.isBuiltIn || services.mounts.isShown(mount, of: caller.tenant, at: caller.runtime, in: context)
        else { return [] }
        let rest = Array(segments.dropFirst(mount.path.split(separator: "/").count))
        guard let route = rest.first else { return [] }
        switch (mount.engine, route) {
        case (.secrets, _): return capabilities(onSecretPath: rest, in: mount, for: caller)
        case (.database, "creds") where rest.count == 2:
            let role = AccessTarget(placement: caller.placement, tenant: caller.tenant, secret: cleaned)
            return met([.read: [.createLease]], on: role, by: caller)
        case (.database, _): return []
        case (.transit, "random"), (.transit, "hash"): return met([.update: [.generateRandom]], on: tenant, by: caller)
        case (.transit, "keys") where rest.count == 1: return met([.list: [.listKeys]], on: tenant, by: caller)
        case (.transit, _): return capabilities(onKeyPath: rest, in: mount, for: caller)
        }
    }

    /// One name can be a secret and a folder. A list is about the folder, and so are the settings of the mount.
    private func capabilities(onSecretPath rest: [String], in mount: Mount, for caller: VaultCaller) -> [Capability] {
        let path = ([mount.path] + rest.dropFirst()).joined(separator: "/")
        let secret = AccessTarget(placement: caller.placement, tenant: caller.tenant, secret: path)
        let folder = AccessTarget(placement: caller.placement, tenant: caller.tenant, secret: path + "/")
        let all = Capability.requirements(ofSecretRoute: rest[0])
        if rest[0] == "config" { return rest.count == 1 ? met(all, on: folder, by: caller) : [] }
        let onSecret = rest.count == 1 ? [] : met(all.filter { $0.key != .list }, on: secret, by: caller)
        return onSecret + met(all.filter { $0.key == .list }, on: folder, by: caller)
    }

    private func capabilities(onKeyPath rest: [String], in mount: Mount, for caller: VaultCaller) -> [Capability] {
        var route = rest
        let position = rest[0] == "datakey" ? 2 : 1
        guard position < route.count else { return [] }
        let spelling = route.remove(at: position)
        let name = try? TransitKeyName(spelling, in: mount.path, of: caller.tenant, placement: caller.placement)
        guard let name else { return [] }
        let target = caller.runtime.view.key(named: name.key)?.target ?? name.target
        return met(Capability.requirements(ofKeyRoute: route), on: target, by: caller)
    }

    private func met(_ requirements: [Capability: [Action]], on target: AccessTarget, by caller: VaultCaller)
        -> [Capability]
    {
        requirements.filter { _, actions in
            actions.allSatisfy { core.permits($0, on: target, at: caller.runtime, in: context) }
        }.map(\.key)
    }
}
