import KeyModel

extension VaultRoute {
    /// The routes of KV version 2, relative to their mount.
    static let secrets: [VaultRoute] = [
        VaultRoute(.read, "data/*path", name: "readSecret", action: .readSecret, kind: .use, fields: .secretData) {
            try await $0.readSecret()
        },
        VaultRoute(
            .write, "data/*path", name: "writeSecret", action: .updateSecret, kind: .shortWrite, fields: .secretData
        ) {
            try await $0.writeSecret()
        },
        VaultRoute(.patch, "data/*path", name: "patchSecret", action: .updateSecret, fields: .secretData) {
            try await $0.patchSecret()
        },
        VaultRoute(.delete, "data/*path", name: "deleteSecret", action: .deleteSecret, fields: .secretData) {
            try await $0.deleteCurrentVersion()
        },
        VaultRoute(.read, "subkeys/*path", name: "readSubkeys", action: .readSecret) { try await $0.readSubkeys() },
        VaultRoute(.write, "delete/*path", name: "deleteSecret", action: .deleteSecret) {
            try await $0.deleteVersions()
        },
        VaultRoute(.write, "undelete/*path", name: "deleteSecret", action: .deleteSecret) {
            try await $0.undeleteVersions()
        },
        VaultRoute(.write, "destroy/*path", name: "destroySecret", action: .destroySecret) {
            try await $0.destroyVersions()
        },
        VaultRoute(.list, "metadata/*path", name: "listSecrets", action: .listSecrets, fields: .secretMetadata) {
            try await $0.listSecrets()
        },
        VaultRoute(.read, "metadata/*path", name: "describeSecret", action: .describeSecret, fields: .secretMetadata) {
            try await $0.describeSecret()
        },
        VaultRoute(.write, "metadata/*path", name: "configureSecret", action: .configureSecret, fields: .secretMetadata)
        {
            try await $0.configureSecret(isPatch: false)
        },
        VaultRoute(.patch, "metadata/*path", name: "configureSecret", action: .configureSecret, fields: .secretMetadata)
        {
            try await $0.configureSecret(isPatch: true)
        },
        VaultRoute(.delete, "metadata/*path", name: "destroySecret", action: .destroySecret) {
            try await $0.removeSecret()
        },
        VaultRoute(.read, "config", name: "describeSecret", action: .describeSecret) {
            try await $0.readSecretDefaults()
        },
        VaultRoute(.write, "config", name: "configureSecret", action: .configureSecret, fields: .secretDefaults) {
            try await $0.setSecretDefaults()
        },
    ]
}
