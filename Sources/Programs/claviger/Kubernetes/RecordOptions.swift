import ArgumentParser
import KeyModel
import KubernetesKeys

/// The options of a command that can record what it has inspected.
struct RecordOptions: ParsableArguments {
    @Option(
        name: .customLong("record"),
        help: ArgumentHelp(
            "Stores the counts under this name, so that floors and destruction refuse the versions that it needs.",
            valueName: "cluster"), transform: ClusterName.parse)
    var cluster: String?

    @Option(
        name: .customLong("record-key"),
        help: ArgumentHelp(
            "With --record: a key that the live cluster uses, even if no object is under it yet. Can be repeated.",
            valueName: "key"))
    var keys: [String] = []

    @Flag(help: "With --record: replaces a record that was made of another cluster or snapshot, and gives that one up.")
    var replaceRecord = false

    func validate() throws {
        guard cluster != nil || !replaceRecord else { throw ValidationError("--replace-record requires --record") }
        guard cluster != nil || keys.isEmpty else { throw ValidationError("--record-key requires --record") }
    }

    /// Nil without `--record`. It must come before the first read of the source.
    func begin(_ source: ClusterRecorder.Source, in federation: FederationOptions) async throws -> ClusterRecorder? {
        guard let cluster else { return nil }
        guard source == .live || keys.isEmpty else {
            throw ValidationError("--record-key is for a live cluster, because nothing writes to a snapshot")
        }
        return try await ClusterRecorder(
            cluster, source: source, keys: keys, replacesOthers: replaceRecord, in: federation)
    }
}

enum ClusterName {
    static func parse(_ text: String) throws -> String {
        do { try KubernetesRecord.check(name: text) } catch { throw ValidationError(error.message) }
        return text
    }
}
