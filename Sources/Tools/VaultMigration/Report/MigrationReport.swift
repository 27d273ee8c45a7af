/// What a run has moved, or would move, and what stays behind. It contains names, and never a secret.
package struct MigrationReport: Encodable, Sendable {
    /// The counts of one mount of the source.
    package struct Mount: Encodable, Sendable {
        package let source: String
        package let target: String
        /// `transit`, `kv-v1` or `kv-v2`.
        package let engine: String
        /// Whether this run has added the mount in Claviger.
        package let added: Bool
        /// The keys or secrets that the source lists.
        package var items = 0
        /// Those that this run has created or changed in Claviger.
        package var moved = 0
        /// The versions that this run has added with their material or value.
        package var versions = 0
        /// Those that Claviger had already.
        package var unchanged = 0
        /// Those with a finding that makes the move incomplete.
        package var incomplete = 0

        mutating func add(_ outcome: ItemOutcome) {
            let isIncomplete = outcome.problems.contains { !$0.reason.isNote }
            items += 1
            versions += outcome.versions
            if outcome.hasMoved { moved += 1 }
            if isIncomplete { incomplete += 1 }
            if !outcome.hasMoved, !isIncomplete { unchanged += 1 }
        }
    }

    /// Something that stays behind, differs, or should be known.
    package struct Finding: Encodable, Sendable {
        /// The path at the source. It is untrusted text.
        package let path: String
        package let reason: Reason
        package let detail: String
        package let remedy: String
    }

    package let source: String
    package let tenant: String
    package let dryRun: Bool
    /// Whether Claviger has, or would have, all that the source serves from the selected mounts.
    package private(set) var complete = true
    package var mounts: [Mount] = []
    /// The findings that make the move incomplete.
    package private(set) var problems: [Finding] = []
    package private(set) var notes: [Finding] = []

    init(source: String, tenant: String, dryRun: Bool) {
        self.source = source
        self.tenant = tenant
        self.dryRun = dryRun
    }

    mutating func add(_ problem: Problem, at path: String) {
        let finding = Finding(path: path, reason: problem.reason, detail: problem.detail, remedy: problem.reason.remedy)
        if problem.reason.isNote {
            notes.append(finding)
        } else {
            problems.append(finding)
            complete = false
        }
    }
}

/// A finding without its path. Where it is thrown, nothing further of the item moves.
struct Problem: Error, Equatable, Sendable {
    let reason: Reason
    let detail: String

    init(_ reason: Reason, _ detail: String) {
        self.reason = reason
        self.detail = detail
    }
}

extension [Problem] {
    /// Adds a problem that names versions, such as `versions 1-3, 7: DETAIL`, unless there are none.
    mutating func add(_ reason: Reason, versions: [UInt32], _ detail: String) {
        guard !versions.isEmpty else { return }
        var runs: [ClosedRange<UInt32>] = []
        for number in versions.sorted() {
            if let last = runs.last, number - last.upperBound <= 1 {
                runs[runs.count - 1] = last.lowerBound...number
            } else {
                runs.append(number...number)
            }
        }
        let numbers = runs.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }
        let noun = versions.count == 1 ? "version" : "versions"
        append(Problem(reason, "\(noun) \(numbers.joined(separator: ", ")): \(detail)"))
    }
}
