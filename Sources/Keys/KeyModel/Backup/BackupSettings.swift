/// A person who keeps one share of each epoch key that a backup needs.
package struct Custodian: Hashable, Sendable {
    /// SPIFFE id, under which the custodian confirms wipes.
    package let principal: String
    /// X-Wing, 1,216 bytes.
    package let publicKey: [UInt8]

    package init(principal: String, publicKey: [UInt8]) {
        self.principal = principal
        self.publicKey = publicKey
    }
}

/// A place for backups, with all below it, and the operator who vouches for the law that it is under.
package struct BackupDestination: Hashable, Sendable {
    package static let longestLocation = 512

    package let location: String
    package let jurisdictions: [String]
    package let signedBy: String
    /// Milliseconds since 1970.
    package let signedAt: Int64

    package init(location: String, jurisdictions: [String], signedBy: String, signedAt: Int64) {
        self.location = location
        self.jurisdictions = jurisdictions
        self.signedBy = signedBy
        self.signedAt = signedAt
    }

    /// Whether a location is this one or below it. What follows a `?` names the server, and must be equal.
    package func covers(_ other: String) -> Bool {
        let split = { (text: String) in
            let path = text.utf8.prefix { $0 != UInt8(ascii: "?") }
            return (
                path: path.split(separator: UInt8(ascii: "/")).map(Array.init), rest: text.utf8.dropFirst(path.count)
            )
        }
        let own = split(location)
        let asked = split(other)
        return asked.path.starts(with: own.path) && asked.rest.elementsEqual(own.rest)
            && !asked.path.contains(Array("..".utf8))
    }
}

/// Who can open the backups of a placement, and where they may be.
package struct BackupSettings: Hashable, Sendable {
    package static let maximumCustodians = 16
    package static let maximumDestinations = 32

    /// By principal.
    package var custodians: [Custodian] = []
    /// How many of them open a backup.
    package var required: UInt32 = 0
    package var destinations: [BackupDestination] = []
    /// The time between two backups that a schedule has declared, in milliseconds; zero for none.
    package var interval: Int64 = 0
    /// When the shares of the newest whole backup were issued, in milliseconds since 1970; zero for none.
    package var lastBackupAt: Int64 = 0
    /// Nil until a backup is made at feature level `safeRestores`.
    package var newest: NewestBackup?

    package init() {}
}

/// The whole backup that is furthest in the placement's history.
package struct NewestBackup: Hashable, Sendable {
    package var position: HistoryPosition
    /// The check values of the epoch keys that open it. Their shares are never due.
    package var epochKeys: [[UInt8]]

    package init(position: HistoryPosition, epochKeys: [[UInt8]]) {
        self.position = position
        self.epochKeys = epochKeys
    }
}

/// A custodian who was given a share, and their word that it is wiped.
package struct ShareWipe: Hashable, Sendable {
    package let custodian: String
    /// Milliseconds since 1970.
    package var confirmedAt: Int64?
    /// The operator who vouched for it; empty where the custodian spoke.
    package var attestedBy = ""
    /// When the custodian last looked for the share, in milliseconds since 1970; zero for never.
    package var checkedAt: Int64 = 0
    /// Whether it was missing or damaged then.
    package var isMissing = false

    package init(custodian: String) { self.custodian = custodian }
}

/// The shares of one epoch key that have left the nodes. Times are milliseconds since 1970.
package struct EpochEscrow: Hashable, Sendable {
    package static let maximumLocations = 16

    /// Names the key: after a restore the numbers of epochs begin anew.
    package let checkValue: [UInt8]
    package let epoch: EpochNumber
    /// Whether the epoch is from before a restore.
    package var isRestored = false
    /// Whether the custodians have changed since: then the key must encrypt no further backup.
    package var isClosed = false
    package var lastBackupAt: Int64 = 0
    /// When the custodians are to wipe.
    package var wipeAfter: Int64 = 0
    /// Where backups and shares were written.
    package var locations: [String] = []
    package var shares: [ShareWipe] = []

    package init(checkValue: [UInt8], epoch: EpochNumber) {
        self.checkValue = checkValue
        self.epoch = epoch
    }

    /// Whether these shares may open a backup that has the version.
    package func mayOpen(_ version: KeyVersion) -> Bool {
        mayOpen(createdAt: version.createdAt, destruction: version.destruction)
    }

    /// As above for anything that was created at this time, in milliseconds since 1970.
    package func mayOpen(createdAt: Int64, destruction: Destruction?) -> Bool {
        // Dates are by the clocks of different proposers.
        guard lastBackupAt >= createdAt - min(max(createdAt, 0), Milliseconds.minute) else { return false }
        guard let destruction, destruction.destroyedAt != nil else { return true }
        return isRestored || epoch <= destruction.lastEpoch
    }
}
