import KeyModel

extension VaultRoute {
    /// The paths of a transit mount.
    static let transit: [VaultRoute] = transitKeys + transitUses

    private static let transitKeys: [VaultRoute] = [
        VaultRoute(.list, "keys", name: "listKeys", action: .listKeys) { try await $0.listKeys() },
        VaultRoute(.read, "keys/:key", name: "readKey", action: .describeKey, kind: .use) { try await $0.readKey() },
        VaultRoute(.write, "keys/:key", name: "createKey", action: .createKey, fields: .newKey) {
            try await $0.createKey()
        },
        VaultRoute(.delete, "keys/:key", name: "deleteKey", action: .scheduleDestruction) { try await $0.deleteKey() },
        VaultRoute(.write, "keys/:key/config", name: "configureKey", action: .tagKey) { try await $0.configureKey() },
        VaultRoute(.write, "keys/:key/rotate", name: "rotateKey", action: .rotateKey, fields: .rotation) {
            try await $0.rotateKey()
        },
        VaultRoute(.write, "keys/:key/trim", name: "trimKey", action: .scheduleDestruction) { try await $0.trimKey() },
        VaultRoute(.read, "export/:kind/:key/*version", name: "exportKey", action: .describeKey) {
            try await $0.exportKey()
        },
        VaultRoute(.read, "backup/:key", name: "exportKey", action: .describeKey) { try await $0.refuseExport() },
    ]

    private static let transitUses: [VaultRoute] = [
        use("encrypt/:key", name: "encrypt", action: .encrypt, fields: .encryption) { try await $0.encrypt() },
        use("decrypt/:key", name: "decrypt", action: .decrypt) { try await $0.decrypt() },
        use("rewrap/:key", name: "rewrap", action: .reEncryptTo) { try await $0.rewrap() },
        use("datakey/:kind/:key", name: "dataKey", action: .generateDataKey) { try await $0.dataKey() },
        use("sign/:key/*algorithm", name: "sign", action: .sign, fields: .signature) { try await $0.sign() },
        use("verify/:key/*algorithm", name: "verify", action: .verify, fields: .signature) { try await $0.verify() },
        use("hmac/:key/*algorithm", name: "hmac", action: .generateMac) { try await $0.hmac() },
        use("hash/*algorithm", name: "hash", action: .generateRandom) { try await $0.hash() },
        use("random/*options", name: "random", action: .generateRandom, fields: .random) { try await $0.random() },
    ]

    private static func use(
        _ pattern: String, name: String, action: Action, fields: VaultFields = [:],
        run: @escaping @Sendable (VaultCall) async throws -> VaultReply
    ) -> VaultRoute {
        VaultRoute(.write, pattern, name: name, action: action, kind: .use, fields: fields, run: run)
    }
}
