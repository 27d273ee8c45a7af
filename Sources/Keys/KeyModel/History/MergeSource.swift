import Sovereignty

/// Names a backup as `ID`, or a remnant as `NODE/ID`.
package struct SourceName: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The node that keeps the remnant; nil for a backup.
    package let node: String?
    package let id: String

    package init(backup id: String) {
        node = nil
        self.id = id
    }

    package init(remnant id: String, at node: String) {
        self.node = node
        self.id = id
    }

    /// Nil unless `description` can have made the text.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard let id = parts.last, parts.count <= 2, parts.dropLast().allSatisfy(NameRules.isName),
            (1...32).contains(id.utf8.count), id.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber) })
        else { return nil }
        node = parts.count == 2 ? parts[0] : nil
        self.id = id
    }

    package var isRemnant: Bool { node != nil }
    package var description: String { node.map { "\($0)/\(id)" } ?? id }
    /// As `backup ID` or `remnant NODE/ID`, for sentences.
    package var phrase: String { "\(isRemnant ? "remnant" : "backup") \(self)" }

    package static func < (left: SourceName, right: SourceName) -> Bool { left.description < right.description }
}

/// A remnant or a backup that a placement has heard of, and that may have what the placement lacks.
package struct MergeSource: Hashable, Sendable {
    /// What an operator has done with it. The numbers are in rows.
    package enum State: UInt32, Hashable, Sendable {
        case waiting = 0
        /// A merge has left something in it, such as another value of a secret.
        case partlyMerged = 1
        case merged = 2
        case discarded = 3
    }

    /// An epoch key that opens a backup.
    package struct EpochKey: Hashable, Sendable {
        package let number: EpochNumber
        package let checkValue: [UInt8]

        package init(number: EpochNumber, checkValue: [UInt8]) {
            self.number = number
            self.checkValue = checkValue
        }
    }

    /// The permission to add the source's keys and secrets.
    package struct Permit: Hashable, Sendable {
        package let requester: String
        /// Milliseconds since 1970.
        package let grantedAt: Int64

        package init(requester: String, grantedAt: Int64) {
            self.requester = requester
            self.grantedAt = grantedAt
        }

        /// Whether the principal may use it at this time, in milliseconds since 1970.
        package func isInForce(for principal: String, at now: Int64) -> Bool {
            requester == principal && (now - grantedAt).magnitude < PartialRestore.lifetime
        }
    }

    /// The incarnation under which a node's remnants count as a former holder. No disk has it.
    package static let remnantIncarnation = UInt16.max - 1
    package static let maximumPermits = 16

    package let name: SourceName
    /// SHA-256 of its manifest.
    package let digest: [UInt8]
    /// Nil if it was written below feature level `markedHistories`.
    package let end: TrailPlace?
    /// Counts the restores in its history. The placement ranks its later backups above it.
    package var generation: UInt64 = 0
    /// Empty for a remnant, which has its own keys.
    package var epochKeys: [EpochKey] = []
    /// Those of a remnant's own rows. The record keeps them for the time when the remnant is damaged or out of reach.
    package var approvers = ApproverSet()
    /// The state machine sets this and what follows.
    package var state = State.waiting
    /// One for each principal who is merging it, the latest last.
    package var permits: [Permit] = []

    package init(_ name: SourceName, digest: [UInt8], end: TrailPlace?) {
        self.name = name
        self.digest = digest
        self.end = end
    }

    /// Every step of a merge can be repeated, so a further principal takes nothing from those who have begun.
    mutating func grant(_ permit: Permit) {
        let others = permits.filter { $0.requester != permit.requester }
        permits = others.suffix(Self.maximumPermits - 1) + [permit]
    }

    var isWellFormed: Bool {
        SourceName(name.description) == name && digest.count == 32 && generation < 1 << 60 && epochKeys.count <= 64
            && epochKeys.allSatisfy { $0.checkValue.count == 16 } && approvers.isWithinLimits
    }
}

extension ApproverSet {
    /// Whether it has the sizes of a set that a placement can have had.
    package var isWithinLimits: Bool {
        members.count <= Self.most && required <= members.count && cluster.count <= 32
            && members.allSatisfy {
                $0.publicKey.count == 65 && (try? PrincipalPattern.checkExact($0.principal)) != nil
            }
    }
}
