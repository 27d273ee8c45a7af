import DatabaseServing
import Files

/// What `claviger-database` reads: its file, and the secrets of a rotation.
enum DatabaseFileDecoders {
    static let all = [configuration, rotationSecret]

    private static let example = """
        tenant: eu/acme
        mount: teams/db
        name: shop
        endpoints: [127.0.0.1:7201]
        identity: /identity
        server: {engine: postgresql, host: db, database: shop, user: admin, passwordFile: /p, authorityFile: /ca}
        roles:
          - {name: reader, memberOf: [read, "o'; dd"], ttl: 1h, maxTTL: 1d}
        rotations:
          - {secret: secret/db, accounts: [a, b], every: 30d}
        """

    private static let configuration = FuzzedDecoder(
        "database-configuration", from: "an operator", shape: .text, seeds: { [Array(example.utf8)] },
        examine: { input in
            guard let text = try? TextFile.decode(input, source: "file"),
                let file = try? ServingConfiguration.parse(text, source: "file")
            else { return .refused }
            let names = file.roles.flatMap(\.memberOf) + file.rotations.flatMap(\.accounts) + [file.server.user]
            for name in names where !(1...63).contains(name.utf8.count) || name.utf8.contains(0) {
                throw FuzzFinding("a name that the database would shorten")
            }
            for rotation in file.rotations where Set(rotation.accounts).count != 2 {
                throw FuzzFinding("a rotation without an idle account")
            }
            return .accepted
        })

    private static let rotationSecret = FuzzedDecoder(
        "rotation-secret", from: "a caller", shape: .text,
        seeds: { [Array(#"{"username":"b","password":"p","replaces":1,"drawnAt":5}"#.utf8)] },
        examine: { input in
            let rule = try ServingConfiguration.parse(example, source: "file").rotations[0]
            let secret = StoredSecret(version: 1, writtenAt: 0, value: input)
            guard let published = try? PublishedLogin(secret, of: rule),
                let pending = try? PendingLogin.read(secret, of: rule)
            else { return .refused }
            var state = RotationState(rule: rule, published: published, pending: pending)
            state.isConfirmed = true
            guard case .draw(let account) = state.nextStep(at: .max), account != published.account else {
                throw FuzzFinding("a rotation of the account that is in use")
            }
            let next = StoredSecret(version: 2, writtenAt: 0, value: published.replaced(by: pending))
            guard (try? PublishedLogin(next, of: rule))?.account == pending.account else {
                throw FuzzFinding("the next version cannot be read")
            }
            return .accepted
        })
}
