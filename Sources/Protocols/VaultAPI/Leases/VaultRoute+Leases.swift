import KeyModel

extension VaultRoute {
    /// The routes of a mount for databases, relative to the mount.
    static let databases = [
        VaultRoute(.read, "creds/:role", name: "createLease", action: .createLease, kind: .awaitsDatabase) {
            try await $0.createLease()
        }
    ]

    /// The routes of `sys/leases/`.
    static let leases = [
        VaultRoute(.write, "sys/leases/lookup", name: "lookUpLease", action: .listLeases) {
            try await $0.lookUpLease()
        },
        VaultRoute(.list, "sys/leases/lookup/*prefix", name: "listLeases", action: .listLeases) {
            try await $0.listLeases()
        },
        VaultRoute(.write, "sys/leases/renew/*id", name: "renewLease", action: .createLease, kind: .awaitsDatabase) {
            try await $0.renewLease()
        },
        VaultRoute(.write, "sys/leases/revoke/*id", name: "revokeLease", action: .revokeLease) {
            try await $0.revokeLease()
        },
        VaultRoute(.write, "sys/leases/revoke-prefix/*prefix", name: "revokeLeases", action: .revokeLease) {
            try await $0.revokeLeases(isForced: false)
        },
        VaultRoute(.write, "sys/leases/revoke-force/*prefix", name: "revokeLeases", action: .revokeLease) {
            try await $0.revokeLeases(isForced: true)
        },
    ]
}
