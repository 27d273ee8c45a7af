package import KeyModel
import Sovereignty

/// What clients write about a mount and expect to read back. Only the maximum lease time has an effect.
package struct MountSettings: Hashable, Sendable {
    private static let longestDescription = 1024
    private static let maximumOptions = 16
    private static let longestOption = 128

    package var description: String
    /// Zero stands for the default. Only a mount for databases gives out leases, and its roles have their own default.
    package var defaultLeaseSeconds: Int64 = 0
    package var maximumLeaseSeconds: Int64 = 0
    package var isLocal = false
    package var isSealWrapped = false
    /// Whether the client has set `listing_visibility` to `hidden`, which is also what its absence means.
    package var isMarkedHidden = false
    /// Without the version of KV, which is always 2.
    package var options: [String: String] = [:]

    package init(description: String = "") { self.description = description }

    /// Throws `invalidRequest` for a value beyond its limit.
    package func check() throws(KMSError) {
        guard description.utf8.count <= Self.longestDescription else {
            throw KMSError(.invalidRequest, "the description of a mount has at most \(Self.longestDescription) bytes")
        }
        let optionsAreText = options.allSatisfy {
            NameRules.isPrintable($0.key, 1...Self.longestOption)
                && NameRules.isPrintable($0.value, 0...Self.longestOption)
        }
        guard options.count <= Self.maximumOptions, optionsAreText else {
            throw KMSError(
                .invalidRequest,
                "a mount has at most \(Self.maximumOptions) options, whose names and values have at most "
                    + "\(Self.longestOption) printable ASCII characters")
        }
        guard defaultLeaseSeconds >= 0, maximumLeaseSeconds >= 0 else {
            throw KMSError(.invalidRequest, "a lease time cannot be negative")
        }
        guard maximumLeaseSeconds == 0 || defaultLeaseSeconds <= maximumLeaseSeconds else {
            throw KMSError(.invalidRequest, "the default lease time cannot be greater than the maximum lease time")
        }
    }
}
