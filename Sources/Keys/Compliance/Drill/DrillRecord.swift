/// What the command of a drill has measured, from which a node writes the report. Times are milliseconds, and moments
/// count from the start of the probes.
package struct DrillRecord: Codable, Sendable, Equatable {
    /// What the drill takes away.
    package enum Scope: String, Codable, Sendable { case region, cloud }

    /// The limits that were stated before the drill. Nil: none.
    package struct Objectives: Codable, Sendable, Equatable {
        package var recoveryTime: UInt32 = 0
        package var cryptoGap: UInt32 = 0
        /// Of crypto calls from the regions that remain.
        package var failedCalls: UInt32?
        package var auditRecoveryPoint: UInt32?
        /// Whether records without an exporter miss that objective. Otherwise they count as not measured.
        package var requiresExporter = false

        package init() {}
    }

    /// The time between two moments.
    package struct Span: Codable, Sendable, Equatable {
        package let from: UInt32
        package let until: UInt32

        package init(from: UInt32, until: UInt32) {
            self.from = from
            self.until = until
        }

        var length: UInt32 { until - min(from, until) }
    }

    /// Steady calls of one kind.
    package struct Probe: Codable, Sendable, Equatable {
        package var placement = ""
        /// The region that a crypto probe prefers. It is empty for the probe that writes.
        package var clients = ""
        /// Whether that region is lost.
        package var isInside = false
        package var calls: UInt32 = 0
        /// The failed calls, by the error's code.
        package var failures: [String: UInt32] = [:]
        package var longestGap: UInt32 = 0
        /// The longest times without an answer, and the first failed calls.
        package var gaps: [Span] = []
        package var failedCalls: [Span] = []

        package init() {}

        var writes: Bool { clients.isEmpty }
        var failed: UInt64 { failures.values.reduce(0) { $0 + UInt64($1) } }
    }

    /// What the remaining nodes had, during the silence, of the writes that were acknowledged before it.
    package struct RecoveryPoint: Codable, Sendable, Equatable {
        package let writes: UInt32
        package let missing: UInt32
        /// How long before the silence the oldest missing write was acknowledged.
        package let age: UInt32

        package init(writes: UInt32, missing: UInt32, age: UInt32) {
            self.writes = writes
            self.missing = missing
            self.age = age
        }
    }

    /// The writes of one placement.
    package struct Placement: Codable, Sendable, Equatable {
        package var name = ""
        /// Empty if no node has named one.
        package var leaderBefore = ""
        /// Nil if no quorum answered during the silence, and in a soft drill.
        package var recoveryPoint: RecoveryPoint?
        /// Of the whole drill.
        package var acknowledged: UInt32 = 0
        /// Nil if no quorum answered after the drill.
        package var lost: UInt32?

        package init() {}
    }

    /// The audit records of one placement that one node had not exported when it fell silent.
    package struct Unexported: Codable, Sendable, Equatable {
        package var node = ""
        package var placement = ""
        package var hasExporter = false
        package var records: UInt32 = 0
        package var hasMore = false
        /// Of the oldest one.
        package var age: UInt32 = 0

        package init() {}
    }

    /// One line of the time line.
    package struct Event: Codable, Sendable, Equatable {
        package let moment: UInt32
        package let text: String

        package init(_ text: String, at moment: UInt32) {
            self.moment = moment
            self.text = text
        }
    }

    package var isHard = false
    package var scope = Scope.region
    /// Of the region or the cloud.
    package var name = ""
    package var nodes: [String] = []
    /// Since 1970.
    package var started: Int64 = 0
    package var outage = Span(from: 0, until: 0)
    /// When the probes ended.
    package var end: UInt32 = 0
    package var objectives = Objectives()
    package var probes: [Probe] = []
    package var placements: [Placement] = []
    package var unexported: [Unexported] = []
    package var events: [Event] = []
    /// What went otherwise than it should, one sentence each.
    package var problems: [String] = []

    package init() {}
}
