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
        seeds: { [Array(#"{"server":"s","since":5,"inUse":"a","username":"b","password":"p","replaces":1}"#.utf8)] },
        examine: { input in
            let rule = try ServingConfiguration.parse(example, source: "file").rotations[0]
            let secret = StoredSecret(version: 1, writtenAt: 0, value: input)
            // The seed is both a record and a published login.
            guard let published = try? PublishedLogin(secret, of: rule),
                var record = try? RotationRecord(secret, of: rule), (try? record.follow(published, of: rule)) != nil
            else { return .refused }
            guard record.dueAt(published, by: rule) <= rule.everyMilliseconds else {
                throw FuzzFinding("a record postpones a rotation")
            }
            let next = StoredSecret(version: 2, writtenAt: 0, value: record.bytes)
            guard (try? RotationRecord(next, of: rule))?.bytes == record.bytes else {
                throw FuzzFinding("the next record cannot be read")
            }
            return .accepted
        })
}
