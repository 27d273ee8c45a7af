import StrictJSON
import VaultMigration

/// What a migration reads from its source.
enum MigrationDecoders {
    static let all = [answer]

    /// A mount, a key and a secret.
    private static let samples = [
        #"{"type":"kv","uuid":"7","options":{"version":"2"}}"#,
        #"{"type":"ed25519","latest_version":2,"keys":{"1":5,"2":{"creation_time":"2031-05-01T12:00:00.5+02:00"}}}"#,
        #"{"current_version":1,"delete_version_after":"1h0m0s","custom_metadata":{"a":"b"},"#
            + #""versions":{"1":{"created_time":"2031-05-01T12:00:00Z","deletion_time":"","destroyed":false}}}"#,
    ]

    private static let answer = FuzzedDecoder(
        "vault-source-answer", from: "a migration's source", seeds: { samples.map { Array($0.utf8) } },
        examine: { input in
            guard let fields = try? JSON(parsing: input) else { return .refused }
            let isMount = (try? SourceMount(path: "secret/", fields)) != nil
            let isKey = (try? SourceKey(fields)) != nil
            let isSecret = (try? SourceSecret(fields)) != nil
            return isMount || isKey || isSecret ? .accepted : .refused
        })
}
