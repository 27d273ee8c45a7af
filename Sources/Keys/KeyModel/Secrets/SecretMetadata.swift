import Bytes
import Sovereignty

/// The custom metadata of a secret. It is a resource of its own, so that a new version does not write it again.
package struct SecretMetadata: Hashable, Sendable {
    /// One name with its text.
    package struct Entry: Hashable, Sendable {
        package let name: String
        package let value: String

        package init(name: String, value: String) {
            self.name = name
            self.value = value
        }
    }

    /// Replaces all entries, or sets and removes some.
    package struct Change: Hashable, Sendable {
        package let setting: [Entry]
        /// Nil removes all entries that are not set.
        package let removing: [String]?

        package init(setting: [Entry], removing: [String]? = nil) {
            self.setting = setting
            self.removing = removing
        }

        /// The bytes that the change takes in a log entry, at most.
        package var size: Int {
            let removed = (removing ?? []).reduce(0) { $0 + $1.utf8.count + 4 }
            return setting.reduce(removed) { $0 + $1.name.utf8.count + $1.value.utf8.count + 10 }
        }

        package func validate() throws(Refusal) {
            try SecretMetadata(setting).check()
            try SecretMetadata((removing ?? []).map { Entry(name: $0, value: "") }).check()
        }
    }

    private static let format: UInt8 = 1

    /// In the order of the bytes of their names.
    package let entries: [Entry]

    package init(_ entries: [Entry] = []) { self.entries = entries.sorted { NameRules.precedes($0.name, $1.name) } }

    func after(_ change: Change) -> SecretMetadata {
        guard let removing = change.removing else { return SecretMetadata(change.setting) }
        let replaced = removing + change.setting.map(\.name)
        let kept = entries.filter { entry in !replaced.contains { NameRules.same($0, entry.name) } }
        return SecretMetadata(kept + change.setting)
    }

    /// Throws `invalidRequest` unless the entries are within the limits.
    package func validate() throws(KMSError) {
        do { try check() } catch { throw KMSError(error) }
    }

    func check() throws(Refusal) {
        let fits = { (entry: Entry) in
            (1...SecretLimits.metadataNameBytes).contains(entry.name.utf8.count)
                && entry.value.utf8.count <= SecretLimits.metadataValueBytes
                && Self.isText(entry.name) && Self.isText(entry.value)
        }
        let repeatsName = zip(entries, entries.dropFirst()).contains { NameRules.same($0.name, $1.name) }
        guard entries.count <= SecretLimits.metadataEntries, entries.allSatisfy(fits), !repeatsName else {
            throw Refusal(
                .malformedSecretMetadata, .count(SecretLimits.metadataEntries),
                .count(SecretLimits.metadataNameBytes), .count(SecretLimits.metadataValueBytes))
        }
    }

    private static func isText(_ text: String) -> Bool { text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7f } }

    /// Nil for bytes that no release has written.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.integer(UInt8.self) == Self.format, let count = reader.integer(UInt8.self) else { return nil }
        var entries: [Entry] = []
        for _ in 0..<count {
            guard let name = reader.utf8Field(), let value = reader.utf8Field(),
                entries.last.map({ NameRules.precedes($0.name, name) }) ?? true
            else { return nil }
            entries.append(Entry(name: name, value: value))
        }
        guard reader.isAtEnd else { return nil }
        self.entries = entries
    }

    package var body: [UInt8] {
        var bytes = [Self.format, UInt8(clamping: entries.count)]
        for entry in entries {
            bytes.append(sized: entry.name.utf8)
            bytes.append(sized: entry.value.utf8)
        }
        return bytes
    }
}
