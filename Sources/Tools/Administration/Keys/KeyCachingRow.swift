package import ClientAPI
import TimeFormats

/// What callers' caches may do with the data keys of a key, as commands show it.
package struct KeyCachingRow: Encodable {
    /// A version that no longer protects, and under which caches may still seal.
    package struct SealingRow: Encodable {
        package let version: UInt32
        package let until: String

        package var text: String { "callers' caches may seal under version \(version) until \(until)" }
    }

    @Nullable var maxAge: String?
    @Nullable var maxMessages: UInt64?
    package let sealing: [SealingRow]

    package init(_ caching: Claviger_V1_KeyCaching) {
        let age = DurationFormat.text(milliseconds: caching.maxAgeMs, inFirstOf: [.hours, .minutes, .seconds])
        sealing = caching.sealing.map { SealingRow(version: $0.version, until: Self.date($0.until)) }
        maxAge = caching.maxAgeMs == 0 ? nil : age
        maxMessages = caching.maxMessages == 0 ? nil : caching.maxMessages
    }

    /// The end of a wait, rounded up to a whole second.
    package static func date(_ milliseconds: Int64) -> String { Timestamp.text(milliseconds &+ 999) ?? "-" }

    var policyText: String {
        guard let maxAge else { return "off" }
        guard let maxMessages else { return "for \(maxAge)" }
        return "for \(maxAge) and \(maxMessages.counted("message"))"
    }
}
