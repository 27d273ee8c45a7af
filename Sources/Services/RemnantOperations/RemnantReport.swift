package import Backup
import KeyModel
package import KeyReplication

/// A remnant on this node's disk, with the result of its last review.
package struct RemnantReport: Sendable {
    /// How it stands to its placement.
    package enum Standing: Hashable, Sendable {
        /// No holder has given a verdict since the node started.
        case notCompared
        case compared(RemnantVerdict.Standing)
        case unreadable
    }

    package let name: RemnantName
    package internal(set) var standing = Standing.notCompared
    /// Nil until the remnant was read.
    package internal(set) var manifest: RemnantManifest?
    /// SHA-256 of its manifest.
    package internal(set) var digest: [UInt8] = []
    /// Whether it shares no mark with the placement.
    package private(set) var isUnrelated = false
    /// How many of its versions the placement lacks.
    package private(set) var keyVersions = 0
    package private(set) var secretVersions = 0

    init(_ name: RemnantName) { self.name = name }

    mutating func take(_ verdict: RemnantVerdict, ofTrailFrom root: MarkID?) {
        standing = .compared(verdict.standing)
        isUnrelated = manifest?.trail?.isRelated(to: Trail(root: root)) == false
        keyVersions = verdict.unknown.count(where: \.isOfKey)
        secretVersions = verdict.unknown.count - keyVersions
    }
}
