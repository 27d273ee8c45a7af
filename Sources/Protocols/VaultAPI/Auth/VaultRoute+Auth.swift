import KeyModel
import LoginOperations

extension VaultRoute {
    /// The routes of `auth/`, `sys/auth` and `sys/wrapping/`.
    static let auth: [VaultRoute] = tokenRoutes + loginRoutes + wrappingRoutes

    private static let tokenRoutes: [VaultRoute] =
        [
            VaultRoute(.read, "auth/token/lookup-self", name: "lookUpToken", action: .useToken, kind: .use) {
                try await $0.lookUpToken(.own)
            },
            VaultRoute(
                .write, "auth/token/create", name: "createToken", action: .useToken, kind: .shortWrite,
                fields: .newToken
            ) {
                try await $0.createToken()
            },
            VaultRoute(.write, "auth/token/create-orphan", name: "createToken", action: .useToken, kind: .use) { _ in
                throw VaultCall.orphanRefusal
            },
        ]
        + tokenRoutes(endingIn: "-self") { _ in .own }
        + tokenRoutes(endingIn: "-accessor") { .accessor(try $0.parameters.requiredText("accessor")) }
        + tokenRoutes(endingIn: "") { .secret(try $0.namedToken()) }

    private static func tokenRoutes(
        endingIn suffix: String, reference: @escaping @Sendable (VaultCall) throws -> TokenReference
    ) -> [VaultRoute] {
        [
            VaultRoute(.write, "auth/token/lookup\(suffix)", name: "lookUpToken", action: .useToken, kind: .use) {
                try await $0.lookUpToken(reference($0))
            },
            VaultRoute(.write, "auth/token/renew\(suffix)", name: "renewToken", action: .useToken, kind: .shortWrite) {
                try await $0.renewToken(reference($0))
            },
            VaultRoute(.write, "auth/token/revoke\(suffix)", name: "revokeToken", action: .useToken, kind: .shortWrite)
            {
                try await $0.revokeToken(reference($0))
            },
        ]
    }

    private static let loginRoutes: [VaultRoute] =
        [
            VaultRoute(.read, "sys/auth", name: "listLoginMethods", action: .manageMounts) {
                try await $0.listLoginMethods()
            }
        ] + loginRoutes(below: "auth/:method") + loginRoutes(below: "auth/:placement/:tenant/:method")

    private static func loginRoutes(below mount: String) -> [VaultRoute] {
        [
            VaultRoute(.write, "\(mount)/login", name: "login", action: .login, kind: .anonymous) {
                try await $0.logIn()
            },
            VaultRoute(.read, "\(mount)/role/:role/role-id", name: "readRoleID", action: .createSecretId) {
                try await $0.readRoleID()
            },
            VaultRoute(.write, "\(mount)/role/:role/secret-id", name: "createSecretID", action: .createSecretId) {
                try await $0.createSecretID()
            },
        ]
    }

    private static let wrappingRoutes: [VaultRoute] = [
        VaultRoute(.write, "sys/wrapping/wrap", name: "wrap", action: .useToken) { try await $0.wrapBody() },
        VaultRoute(.write, "sys/wrapping/unwrap", name: "unwrap", action: .useToken, kind: .anonymous) {
            try await $0.unwrapAnswer()
        },
        VaultRoute(.write, "sys/wrapping/lookup", name: "lookUpWrapping", action: .useToken, kind: .anonymous) {
            try await $0.lookUpWrapping()
        },
        VaultRoute(.read, "sys/wrapping/lookup", name: "lookUpWrapping", action: .useToken, kind: .anonymous) {
            try await $0.lookUpWrapping()
        },
    ]
}
