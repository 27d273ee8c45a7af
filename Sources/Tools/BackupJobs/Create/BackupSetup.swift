package import Administration
import Files
import Glibc
package import ObjectStorage
import Sovereignty
import YAMLGuard

/// How a placement is to be backed up: the answers of the dialogue of `backup init`, or its file.
package struct BackupSetup {
    /// Returns the public key of a custodian from the file at a path.
    package typealias KeyReader = (String) throws -> [UInt8]

    /// A person who keeps shares.
    package struct Custodian {
        package let principal: String
        let path: String
        package let publicKey: [UInt8]

        /// Throws unless the principal is one SPIFFE ID, the file has a custodian's public key, and both are new.
        package init(_ principal: String, path: String, beside others: [Custodian], readKey: KeyReader) throws {
            guard principal.hasPrefix("spiffe://"), NameRules.isPrintable(principal, 10...2048),
                !principal.contains("*"), !principal.contains(" ")
            else { throw CommandFailure("this is not a SPIFFE ID such as spiffe://keys.example/operator/ann") }
            let publicKey = try readKey(path)
            guard !others.contains(where: { $0.principal == principal || $0.publicKey == publicKey }) else {
                throw CommandFailure("each custodian must have a different name and a different key")
            }
            self.principal = principal
            self.path = path
            self.publicKey = publicKey
        }
    }

    /// A location, and the laws that have power over it.
    package struct Destination {
        package let location: ObjectLocation
        package let jurisdictions: [String]

        package init(location: ObjectLocation, jurisdictions: [String]) {
            self.location = location
            self.jurisdictions = jurisdictions
        }
    }

    package static let custodianCounts = 2...16
    private static let sizeLimit = 64 << 10

    /// Empty to keep those that the placement has.
    package var custodians: [Custodian]
    package var required: Int
    package var backups: Destination
    package var shares: Destination
    /// Nil to keep the placement's.
    package var retention: PeriodArgument?
    /// Nil for no schedule.
    package var every: PeriodArgument?

    package init(custodians: [Custodian] = [], required: Int = 0, backups: Destination, shares: Destination) {
        self.custodians = custodians
        self.required = required
        self.backups = backups
        self.shares = shares
    }

    // MARK: - Values

    /// Reads how long backups are kept.
    package static func retention(_ text: String) throws -> PeriodArgument {
        guard let period = PeriodArgument(argument: text) else {
            throw CommandFailure("this is not a duration such as 30d or 12h")
        }
        return period
    }

    /// Reads the interval of a schedule.
    package static func interval(_ text: String) throws -> PeriodArgument {
        guard let period = PeriodArgument(argument: text), Schedule.intervals.contains(period.milliseconds) else {
            throw CommandFailure("this is not a duration from 1m to 366d, such as 1h")
        }
        return period
    }

    /// Checks the names of jurisdictions, and returns them sorted and each once.
    package static func jurisdictions(_ tags: [String]) throws -> [String] {
        guard !tags.isEmpty, tags.allSatisfy(NameRules.isJurisdiction) else {
            throw CommandFailure("specify one or more jurisdictions with their names in the topology, such as EU")
        }
        return Set(tags).sorted()
    }

    /// Throws if one location contains the other.
    package static func checkApart(_ shares: ObjectLocation, from backups: ObjectLocation) throws {
        guard shares.isApart(from: backups) else {
            throw CommandFailure(
                "shares and backups require separate locations, because shares are wiped and copies of backups are not")
        }
    }
}

// MARK: - The file

extension BackupSetup {
    /// Relative paths begin at the file's directory, so that it means the same wherever it is used.
    package init(file path: String, readKey: KeyReader) throws {
        let text = try TextFile.read(path, limit: Self.sizeLimit, droppingMark: true)
        let fields = try YAMLValue(parsing: text, source: path)
            .fields("custodians", "required", "backups", "shares", "retention", "every")
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        let resolved = { (text: String) in text.hasPrefix("/") || text.contains("://") ? text : folder + text }
        let backups = try Self.destination(fields.required("backups"), resolved)
        let shares = try Self.destination(fields.required("shares"), resolved)
        try Self.read(fields.required("shares")) { _ in try Self.checkApart(shares.location, from: backups.location) }
        self.init(backups: backups, shares: shares)
        retention = try fields.optional("retention").map { try Self.read($0) { try Self.retention($0.text()) } }
        every = try fields.optional("every").map { try Self.read($0) { try Self.interval($0.text()) } }
        guard let list = fields.optional("custodians") else {
            if let value = fields.optional("required") { throw value.error("requires the field 'custodians'") }
            return
        }
        for item in try list.items() {
            let member = try item.fields("principal", "publicKey")
            let principal = try member.required("principal").text()
            let key = resolved(try member.required("publicKey").text())
            let others = custodians
            custodians.append(
                try Self.read(item) { _ in try Custodian(principal, path: key, beside: others, readKey: readKey) })
        }
        guard Self.custodianCounts.contains(custodians.count) else { throw list.error("must have 2 to 16 custodians") }
        required = try fields.required("required").integer(in: 2...custodians.count)
    }

    /// The text of a file that says the same.
    package var document: String {
        var lines: [String] = []
        if !custodians.isEmpty {
            lines.append("custodians:")
            lines += custodians.map {
                "  - {principal: \(Self.quoted($0.principal)), publicKey: \(Self.quoted(Self.absolute($0.path)))}"
            }
            lines.append("required: \(required)")
        }
        for (name, place) in [("backups", backups), ("shares", shares)] {
            let tags = place.jurisdictions.map(Self.quoted).joined(separator: ", ")
            lines.append("\(name): {location: \(Self.quoted(place.location.description)), jurisdictions: [\(tags)]}")
        }
        if let retention { lines.append("retention: \(retention)") }
        if let every { lines.append("every: \(every)") }
        return lines.joined(separator: "\n") + "\n"
    }

    private static func destination(_ value: YAMLValue, _ resolved: (String) -> String) throws -> Destination {
        let fields = try value.fields("location", "jurisdictions")
        return Destination(
            location: try read(fields.required("location")) { try ObjectLocation(parsing: resolved($0.text())) },
            jurisdictions: try read(fields.required("jurisdictions")) { try jurisdictions($0.texts()) })
    }

    /// Gives a failure the line and the path of the value.
    private static func read<Value>(_ value: YAMLValue, _ parse: (YAMLValue) throws -> Value) throws -> Value {
        do { return try parse(value) } catch { throw error as? DocumentError ?? value.error("\(error)") }
    }

    private static func quoted(_ text: String) -> String { "'\(text.replacing("'", with: "''"))'" }

    private static func absolute(_ path: String) -> String {
        guard let real = realpath(path, nil) else { return path }
        defer { free(real) }
        return String(cString: real)
    }
}
