import HTTPFormats
import KeyModel
import NIOHTTP1
import Serving

extension VaultRoute {
    /// The routes of `sys/`, but for those of logins and wrapped answers.
    static let system: [VaultRoute] = statusRoutes + mountRoutes + policyRoutes

    private static let statusRoutes = [
        status("sys/health") { try $0.health() },
        status("sys/seal-status") { $0.sealStatus() },
        status("sys/leader") { $0.leaderStatus() },
        status("sys/init") { $0.initStatus() },
    ]

    private static let mountRoutes = [
        VaultRoute(.read, "sys/mounts", name: "listMounts", action: .manageMounts) { try await $0.listMounts() },
        VaultRoute(.read, "sys/mounts/*path", name: "readMount", action: .useToken) { try await $0.readMount() },
        VaultRoute(.write, "sys/mounts/*path", name: "writeMount", action: .manageMounts, fields: .mount) {
            try await $0.writeMount()
        },
        VaultRoute(.delete, "sys/mounts/*path", name: "removeMount", action: .manageMounts) {
            try await $0.removeMount()
        },
        VaultRoute(.read, "sys/internal/ui/mounts", name: "listMounts", action: .useToken) {
            try await $0.listVisibleMounts()
        },
        VaultRoute(.read, "sys/internal/ui/mounts/*path", name: "readMount", action: .useToken) {
            try await $0.preflight()
        },
        VaultRoute(.write, "sys/capabilities-self", name: "capabilities", action: .useToken, fields: .capabilities) {
            try await $0.capabilities()
        },
    ]

    private static let policyRoutes = ["sys/policy/*rest", "sys/policies/*rest"].flatMap { pattern in
        [VaultMethod.read, .list, .write, .delete].map { method in
            VaultRoute(method, pattern, name: "policies", action: nil) { call in
                var error = VaultError.noRoute(call.head.target.path)
                error.messages.append("Claviger has its own policies: use `claviger policy put` and `policy get`")
                throw error
            }
        }
    }

    /// A node that is fenced or in a drill still says that it does not serve.
    private static func status(_ path: String, run: @escaping @Sendable (VaultCall) throws -> VaultReply) -> VaultRoute
    {
        VaultRoute(.read, path, name: "status", action: nil, kind: .anonymous, exemptFrom: [.drill, .fence]) {
            try run($0)
        }
    }
}
