/// All that was seen in one run of a scenario: what checks and figures are made from.
package struct RunRecord: Sendable {
    /// Something that the harness did or noticed, for the time line.
    package struct Event: Sendable, Equatable {
        /// What it was.
        package enum Kind: String, Sendable, Codable {
            /// A fault began, or was undone.
            case fault, undone
            case nodeStarted, nodeReady, nodeEnded
            case leader
            case note
        }

        /// Nanoseconds since the beginning of the load.
        package var at: Int64
        package var kind: Kind
        /// For a person.
        package var text: String
        /// The nodes that it is about.
        package var nodes: [String]
        /// Placement or `directory`, of a change of leaders.
        package var group: String
        /// Term of a change of leaders.
        package var term: UInt64
        /// What began or was undone, of a fault.
        package var fault: Fault?
        /// What ended a node that did not end by itself.
        package var signal: Int32?

        package init(
            at: Int64, _ kind: Kind, _ text: String, nodes: [String] = [], group: String = "", term: UInt64 = 0,
            fault: Fault? = nil, signal: Int32? = nil
        ) {
            self.at = at
            self.kind = kind
            self.text = text
            self.nodes = nodes
            self.group = group
            self.term = term
            self.fault = fault
            self.signal = signal
        }
    }

    /// A row of a node's audit file.
    package struct AuditRow: Sendable, Equatable {
        package var node: String
        package var requestID: String
        package var principal: String
        package var action: String
        package var keyName: String
        /// `ok` or an error's code.
        package var outcome: String
        /// The node that served the call, if that is another one: each holder writes a row for every change.
        package var servedBy: String?
        /// The index of the log entry that carried the record, if one did.
        package var entry: UInt64?

        package init(
            node: String, requestID: String, principal: String, action: String, keyName: String, outcome: String,
            servedBy: String? = nil, entry: UInt64? = nil
        ) {
            self.node = node
            self.requestID = requestID
            self.principal = principal
            self.action = action
            self.keyName = keyName
            self.outcome = outcome
            self.servedBy = servedBy
            self.entry = entry
        }
    }

    /// What a read that a quorum confirmed found after all faults were undone.
    package struct FinalRead: Sendable, Equatable {
        package var key: String
        /// Nil: nobody could say.
        package var exists: Bool?

        package init(key: String, exists: Bool?) {
            self.key = key
            self.exists = exists
        }
    }

    /// A placement was filled from a backup after all its holders were gone. Times are nanoseconds since the beginning
    /// of the load.
    package struct Restore: Sendable, Equatable {
        package var placement: String
        package var backupBegan: Int64
        /// The last entry of the former log that the backup says it has.
        package var index: UInt64
        /// No former holder runs at this time, and no new one yet.
        package var began: Int64
        package var ended: Int64

        package init(placement: String, backupBegan: Int64, index: UInt64, began: Int64, ended: Int64) {
            self.placement = placement
            self.backupBegan = backupBegan
            self.index = index
            self.began = began
            self.ended = ended
        }
    }

    package var scenario: Scenario
    package var seed: UInt64
    package var calls: [RecordedCall] = []
    /// By time.
    package var events: [Event] = []
    /// When faults were about the clients of regions: from the fault's beginning until it was undone.
    package var affectedRegions: [Affected] = []
    /// When faults were about nodes: until they were undone, or the node was started or resumed again; else to the end
    /// of the run.
    package var affectedNodes: [Affected] = []
    /// When and for how long nodes had no quorum within reach, by node: from the fault's beginning to its end.
    package var withoutQuorum: [Affected] = []
    /// When neither region of a placement in two regions could go on, by placement.
    package var standstills: [Affected] = []
    package var auditRows: [AuditRow] = []
    /// Nodes whose audit file could not be read whole, for example as its disk was removed.
    package var unreadableAudits: Set<String> = []
    package var finalReads: [FinalRead] = []
    /// Ciphertexts of the whole run that were opened again at its end: how many, and which calls' were refused.
    package var reopened = 0
    package var unopened: [Int] = []
    /// What was found of a placement's material or plaintext outside it, for a person; also what `pull` got.
    package var leaks: [String] = []
    /// Epochs that every holder had wiped at the end; nil without a load that turns them over.
    package var turnovers: Int?
    /// The most replaced epochs that waited for a holder at one time; nil without such a load.
    package var waitingEpochs: Int?
    /// What such loads found wrong with their keys and receipts.
    package var turnoverProblems: [String] = []
    package var storms: [Storm] = []
    package var restores: [Restore] = []
    package var operations = Operations()
    package var partner: PartnerRun?
    /// Of the placements that were restored or recovered, after the load.
    package var replicas: [ReplicaDigest] = []
    /// Whatever kept the run from being what the scenario says.
    package var mishaps: [Mishap] = []
    /// How far times can be trusted.
    package var stalls = MachineMonitor.Stalls()

    /// A time in which a fault was about a region or a node, or in which a node reached no majority; nanoseconds since
    /// the beginning of the load. Times of several faults may overlap.
    package struct Affected: Sendable, Equatable {
        package var name: String
        package var from: Int64
        package var until: Int64

        package init(name: String, from: Int64, until: Int64) {
            self.name = name
            self.from = from
            self.until = until
        }
    }

    /// What came of many API servers that began at once.
    package struct Storm: Sendable, Equatable {
        /// Nanoseconds until all was done.
        package var took: Int64
        package var longestCall: Int64
        package var calls: Int
        package var errors: Int

        package init(took: Int64, longestCall: Int64, calls: Int, errors: Int) {
            self.took = took
            self.longestCall = longestCall
            self.calls = calls
            self.errors = errors
        }
    }

    package init(scenario: Scenario, seed: UInt64) {
        self.scenario = scenario
        self.seed = seed
    }
}

extension RunRecord {
    /// Keys of which a quorum showed an older state at the end than a caller was shown before.
    package var fallenBack: [String] {
        var shown: [String: UInt64] = [:]
        var found: [String: UInt64] = [:]
        for call in calls {
            guard case .done(.key(let facts)) = call.outcome else { continue }
            if call.load == .finalRead {
                found[call.subject] = min(facts.generation, found[call.subject] ?? .max)
            } else {
                shown[call.subject] = max(facts.generation, shown[call.subject] ?? 0)
            }
        }
        return found.filter { $0.value < shown[$0.key] ?? 0 }.keys.sorted()
    }

    /// Nodes that ended by themselves. A node may end of its own will when a sync failed, and never by a signal.
    package var unexpectedEnds: [String] {
        guard scenario.subject == .claviger else { return [] }
        let excused = events.filter { event in
            if event.kind == .fault, case .disk(_, .failing) = event.fault { true } else { false }
        }.flatMap(\.nodes)
        return events.filter { event in
            event.kind == .nodeEnded && (event.signal != nil || !event.nodes.allSatisfy(excused.contains))
        }.map(\.text)
    }
}
