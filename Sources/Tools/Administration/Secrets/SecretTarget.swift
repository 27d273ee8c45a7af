package import ClientAPI
import KeyModel

/// The versions that a command is about. Nodes ignore versions that do not exist, so a mistyped name or number would
/// otherwise pass for a success.
package struct SecretTarget {
    /// What a command has changed.
    package struct Row: Encodable {
        let name: String
        let change: String
        let versions: [UInt64]
        let whole: Bool
        /// False if the caller may not describe the secret.
        package let checked: Bool
    }

    private let name: String
    private let numbers: [UInt64]
    private let isWhole: Bool
    /// Nil if the caller may not describe the secret.
    private let found: [Claviger_V1_SecretVersion]?

    /// No numbers stand for the current version, unless the whole secret is meant.
    package init(_ numbers: [UInt64], isWhole: Bool = false, of name: String, by client: FailoverClient) async throws {
        self.name = name
        self.isWhole = isWhole
        var secret: Claviger_V1_Secret?
        do {
            secret = try await client.describeSecret(name)
        } catch {
            guard error.code == .permissionDenied else { throw error }
        }
        guard let secret else {
            self.numbers = numbers
            found = nil
            return
        }
        let kept = secret.versions.map(\.number)
        let named = numbers.isEmpty ? [secret.currentVersion] : numbers
        let wanted = isWhole ? kept : named
        if let missing = wanted.first(where: { !kept.contains($0) }) {
            let problem = kept.isEmpty ? "no version" : "no version \(missing); its versions are \(VersionSet(kept))"
            throw CommandFailure("\(name) has \(problem)")
        }
        self.numbers = wanted
        found = secret.versions.filter { wanted.contains($0.number) }
    }

    /// The versions in a sentence.
    package var words: String {
        if isWhole { return "\(name) with all its versions" }
        guard !numbers.isEmpty else { return "the current version of \(name)" }
        return "\(Set(numbers).count == 1 ? "version" : "versions") \(VersionSet(numbers)) of \(name)"
    }

    /// Throws if one of the versions is destroyed.
    package func requireValues() throws {
        guard let destroyed = found?.first(where: \.destroyed) else { return }
        throw CommandFailure("version \(destroyed.number) of \(name) is destroyed, and that cannot be undone")
    }

    /// The result of a change, which is named by a word such as `deleted`.
    package func row(after change: String) -> Row {
        Row(name: name, change: change, versions: numbers, whole: isWhole, checked: found != nil)
    }
}
