/// Kinds of trouble. Each seed switches some of them on: a run with all of them hides what a run with few would show
/// (swarm testing: Groce et al., ISSTA 2012).
package struct Faults: OptionSet, Hashable, Sendable {
    package let rawValue: UInt128
    package init(rawValue: UInt128) { self.rawValue = rawValue }

    package static let loss = Faults(rawValue: 1 << 0)
    package static let duplication = Faults(rawValue: 1 << 1)
    package static let reordering = Faults(rawValue: 1 << 2)
    /// Some messages take up to ten election timeouts.
    package static let longDelays = Faults(rawValue: 1 << 3)
    /// Nothing goes from one node to another; the other way stays open.
    package static let oneWayCuts = Faults(rawValue: 1 << 4)
    package static let partitions = Faults(rawValue: 1 << 5)
    /// The messages of a node are held back and let go later, one node after the other.
    package static let clogging = Faults(rawValue: 1 << 6)
    package static let pauses = Faults(rawValue: 1 << 7)
    package static let crashes = Faults(rawValue: 1 << 8)
    /// The machine dies within a turn, before or after one of its writes.
    package static let writeCrashes = Faults(rawValue: 1 << 9)
    /// What was not synced is gone after a crash. Without it only the process dies and the machine keeps its writes.
    package static let powerLoss = Faults(rawValue: 1 << 10)
    package static let diskFull = Faults(rawValue: 1 << 11)
    /// Clocks run up to a fifth too fast or too slow.
    package static let clockRates = Faults(rawValue: 1 << 12)
    /// A node comes back with an empty disk, is turned away and rejoins under its next incarnation.
    package static let wipes = Faults(rawValue: 1 << 13)
    package static let moves = Faults(rawValue: 1 << 14)
    package static let transfers = Faults(rawValue: 1 << 15)
    package static let drains = Faults(rawValue: 1 << 16)
    /// Somebody tries to bring a placement's group to a node outside of it.
    package static let intrusions = Faults(rawValue: 1 << 17)
    /// Logs are cut short at once, so that who lags needs a snapshot.
    package static let shortLogs = Faults(rawValue: 1 << 18)

    /// A write takes seconds, and the node with it.
    package static let diskStalls = Faults(rawValue: 1 << 19)
    /// What a disk gives back is not what was written, and is refused; the disk is replaced.
    package static let bitRot = Faults(rawValue: 1 << 20)
    /// A power cut takes writes back that the disk had said were safe, and the mark beside them.
    package static let forgetfulDisks = Faults(rawValue: 1 << 21)
    /// Some nodes run an older program, and somebody raises the feature level all the same.
    package static let mixedPrograms = Faults(rawValue: 1 << 22)

    /// Placements grow, shrink and move by the directory, also to nodes that have wiped them before.
    package static let replicaChanges = Faults(rawValue: 1 << 23)
    /// Nodes are added, removed and replaced; some are dead for good by then.
    package static let nodeChanges = Faults(rawValue: 1 << 24)
    package static let voterChanges = Faults(rawValue: 1 << 25)
    package static let addressChanges = Faults(rawValue: 1 << 26)
    /// A placement without keys is removed, and somebody tries that with others.
    package static let placementRemovals = Faults(rawValue: 1 << 27)
    /// The federation begins below the feature level of changes. Nodes are upgraded and taken back until it is raised.
    package static let upgrades = Faults(rawValue: 1 << 28)
    /// A new certificate ends the connections of a node that runs on.
    package static let certificateChanges = Faults(rawValue: 1 << 29)

    /// Versions are destroyed, and epochs and tenant keys turn over.
    package static let turnover = Faults(rawValue: 1 << 30)
    /// Dates jump by hours, forwards and backwards.
    package static let clockJumps = Faults(rawValue: 1 << 31)
    package static let lifecycle: Faults = [.turnover, .clockJumps]

    /// A majority of a placement's holders is lost, perhaps with that of the directory, and operators recover it.
    package static let recoveries = Faults(rawValue: 1 << 32)
    /// All holders of a placement are lost, and operators restore a backup. With `turnover` they also restore keys.
    package static let restores = Faults(rawValue: 1 << 33)
    /// Lost nodes come back with their old disks, and go on among themselves until they hear of the recovery.
    package static let returningDisks = Faults(rawValue: 1 << 34)
    /// A second operator recovers and restores the same placements at the same time.
    package static let rivalOperators = Faults(rawValue: 1 << 35)
    /// The survivors of the directory's recovery are lost too, and operators continue from a fenced node.
    package static let fencedRecoveries = Faults(rawValue: 1 << 39)
    /// The federation was set up anew, and disks of the earlier one connect to its nodes.
    package static let earlierDisks = Faults(rawValue: 1 << 40)
    /// As `fencedRecoveries`, and most holders of a placement serve its earlier history, since they missed the first.
    package static let missedRecoveries = Faults(rawValue: 1 << 41)
    /// What gives the directory several lineages.
    package static let lineages: Faults = [.fencedRecoveries, .earlierDisks, .missedRecoveries]
    /// A holder is away while its placement moves, and the other holders are then lost.
    package static let missedMoves = Faults(rawValue: 1 << 43)
    /// A holder cannot store the key of a new epoch, and the other holders are lost when that comes into use.
    package static let lostEpochKeys = Faults(rawValue: 1 << 59)
    /// With `recoveries` or `restores`: operators follow `DisasterPlan`, and merge what the losing side has.
    package static let plannedRecoveries = Faults(rawValue: 1 << 53)
    /// The disaster strikes below feature level `markedHistories`, where rows have no trails.
    package static let unmarkedHistories = Faults(rawValue: 1 << 57)
    /// Two of three nodes start from copies of their disks, and operators follow the plan when the third returns.
    package static let diskCopies = Faults(rawValue: 1 << 60)
    /// With `plannedRecoveries`: both sides revoke names in their placement, and lift some of those revocations.
    package static let revokedNames = Faults(rawValue: 1 << 63)
    /// What a plan switches off: the writers whose models know no merge.
    static let notWithPlans: Faults = [.notWithPartners, .partners, .approvals, .caches, .aimed, .unmarkedHistories]
    /// The faults that decide where the one placement of their run is. They switch most other faults off.
    package static let scripted: Faults = [.lineages, .missedMoves, .lostEpochKeys, .diskCopies]
    /// The faults that stay on beside `scripted`.
    package static let withScripted: Faults = [
        .loss, .duplication, .reordering, .oneWayCuts, .partitions, .pauses, .crashes, .writeCrashes, .powerLoss,
        .clockRates, .shortLogs, .partners, .unmarkedHistories,
    ]
    /// Writes carry their audit records, and every replica writes the rows of those.
    package static let auditRecords = Faults(rawValue: 1 << 36)
    /// Approvers come and go, and decide on the minimum audit retention and on prunes inside it.
    package static let approvals = Faults(rawValue: 1 << 37)
    /// Services write and delete resources, some of which expire. They also use attachments, credentials, grants and
    /// partial changes of keys.
    package static let resources = Faults(rawValue: 1 << 38)
    /// With `replicaChanges`: placements survive the loss of a cloud, regions change their clouds, and clouds are lost.
    package static let clouds = Faults(rawValue: 1 << 42)
    /// With `resources`: operators record what Kubernetes clusters need, and override that.
    package static let clusterRecords = Faults(rawValue: 1 << 45)
    /// With `turnover` and `resources`: KMIP clients make, name, activate and destroy keys, and operators cancel that.
    package static let objects = Faults(rawValue: 1 << 48)
    /// A second federation subscribes to keys of the first, over a link that is cut and loses and delays messages.
    package static let partners = Faults(rawValue: 1 << 51)
    /// With `resources`: callers lease database accounts, and programs create, renew and remove them.
    package static let leases = Faults(rawValue: 1 << 54)
    /// With `resources`: callers begin and stop the schedules of secrets, and holders make their versions.
    package static let schedules = Faults(rawValue: 1 << 55)
    /// With a reconfiguration or a disaster: placements have holders without a vote, which come, go and stay away.
    package static let nonVoters = Faults(rawValue: 1 << 56)
    /// With `resources` or `partners`: operators set cache policies. With the first, callers also cache data keys.
    package static let caches = Faults(rawValue: 1 << 58)
    /// Snapshots are read and removed groups swept as slowly as large ones, and broken transfers expire soon.
    package static let backgroundWork = Faults(rawValue: 1 << 61)
    /// One caller writes more than a placement has idempotency records for.
    package static let floods = Faults(rawValue: 1 << 62)
    package static let largeGroups: Faults = [.backgroundWork, .floods]

    /// The one placement is in two regions, which fail in turn, and the directory is its witness.
    package static let twoRegions = Faults(rawValue: 1 << 64)
    /// What decides on the federation by itself, and so wins over `twoRegions`.
    package static let rivalsOfTwoRegions: Faults = [.scripted, .partners]
    /// What `twoRegions` switches off. A region's only disk must not lie, and the directory must stay a witness.
    static let notInTwoRegions: Faults = [
        .bitRot, .forgetfulDisks, .mixedPrograms, .upgrades, .nodeChanges, .voterChanges, .clouds, .floods,
        .unmarkedHistories,
    ]

    /// A leader is heard only by a paused follower, while the other voters elect the next one.
    package static let strandedAppends = Faults(rawValue: 1 << 44)
    /// With `restores`: a new epoch overtakes the first entry that loads a backup.
    package static let overtakenLoads = Faults(rawValue: 1 << 46)
    /// With `restores` and `nonVoters`: a non-voter joins after the last backup, and is lost with the voters.
    package static let laterHolders = Faults(rawValue: 1 << 47)
    /// With `partners` and `restores`: the subscriber is lost after a wipe, and its backups are from before that.
    package static let staleBackups = Faults(rawValue: 1 << 49)
    /// With `partners` and `longDelays`: every destruction that the owner's operators request is delayed.
    package static let lateDestructions = Faults(rawValue: 1 << 50)
    /// With `partners`: the trouble ends while the owner's first approvers are behind a long backlog.
    package static let backlogs = Faults(rawValue: 1 << 52)
    /// The faults that aim at a moment which chance seldom hits. No seed draws them, since each narrows its run.
    package static let aimed: Faults = [
        .strandedAppends, .overtakenLoads, .laterHolders, .staleBackups, .lateDestructions, .backlogs,
    ]

    /// The faults of the network, the machines and the members. Each seed switches a share of them on.
    static let basic: Faults = [
        .loss, .duplication, .reordering, .longDelays, .oneWayCuts, .partitions, .clogging, .pauses, .crashes,
        .writeCrashes, .powerLoss, .diskFull, .clockRates, .wipes, .moves, .transfers, .drains, .intrusions, .shortLogs,
        .diskStalls, .bitRot, .forgetfulDisks, .mixedPrograms,
    ]
    /// The faults that strike in turns. The others last for the whole run, or keep times of their own.
    package static let striking: Faults = [
        .oneWayCuts, .partitions, .clogging, .pauses, .crashes, .writeCrashes, .diskFull, .wipes, .moves, .transfers,
        .drains, .intrusions, .diskStalls, .bitRot, .forgetfulDisks, .mixedPrograms, .clockJumps, .strandedAppends,
    ]
    /// What partners switch off: other writers of resources.
    static let notWithPartners: Faults = [.resources, .clusterRecords, .objects, .leases, .schedules]
    package static let disasters: Faults = [.recoveries, .restores, .returningDisks, .rivalOperators]
    /// What a disaster switches off: all else that takes disks away, moves replicas or changes feature levels.
    static let notInDisasters: Faults = [
        .reconfigurations, .wipes, .moves, .intrusions, .bitRot, .forgetfulDisks, .mixedPrograms,
    ]

    /// What operators change. With any of these, nodes change members themselves, as their directories say.
    package static let reconfigurations: Faults = [
        .replicaChanges, .nodeChanges, .voterChanges, .addressChanges, .placementRemovals, .upgrades,
        .certificateChanges,
    ]

    /// A fault's streams are derived from its name, so another name gives every seed another meaning.
    package static let names: [(fault: Faults, name: String)] = [
        (.loss, "loss"), (.duplication, "duplication"), (.reordering, "reordering"), (.longDelays, "long-delays"),
        (.oneWayCuts, "one-way-cuts"), (.partitions, "partitions"), (.clogging, "clogging"), (.pauses, "pauses"),
        (.crashes, "crashes"), (.writeCrashes, "write-crashes"), (.powerLoss, "power-loss"), (.diskFull, "disk-full"),
        (.clockRates, "clock-rates"), (.wipes, "wipes"), (.moves, "moves"), (.transfers, "transfers"),
        (.drains, "drains"), (.intrusions, "intrusions"), (.shortLogs, "short-logs"), (.diskStalls, "disk-stalls"),
        (.bitRot, "bit-rot"), (.forgetfulDisks, "forgetful-disks"), (.mixedPrograms, "mixed-programs"),
        (.replicaChanges, "replica-changes"), (.nodeChanges, "node-changes"), (.voterChanges, "voter-changes"),
        (.addressChanges, "address-changes"), (.placementRemovals, "placement-removals"), (.upgrades, "upgrades"),
        (.clouds, "clouds"),
        (.certificateChanges, "certificate-changes"), (.turnover, "turnover"), (.clockJumps, "clock-jumps"),
        (.recoveries, "recoveries"), (.restores, "restores"), (.returningDisks, "returning-disks"),
        (.rivalOperators, "rival-operators"), (.auditRecords, "audit-records"), (.approvals, "approvals"),
        (.resources, "resources"), (.clusterRecords, "cluster-records"),
        (.objects, "objects"), (.partners, "partners"), (.leases, "leases"), (.schedules, "schedules"),
        (.nonVoters, "non-voters"), (.caches, "caches"),
        (.backgroundWork, "background-work"), (.floods, "floods"),
        (.fencedRecoveries, "fenced-recoveries"), (.earlierDisks, "earlier-disks"),
        (.missedRecoveries, "missed-recoveries"), (.missedMoves, "missed-moves"), (.lostEpochKeys, "lost-epoch-keys"),
        (.plannedRecoveries, "planned-recoveries"), (.unmarkedHistories, "unmarked-histories"),
        (.diskCopies, "disk-copies"), (.revokedNames, "revoked-names"), (.twoRegions, "two-regions"),
        (.strandedAppends, "stranded-appends"), (.overtakenLoads, "overtaken-loads"), (.laterHolders, "later-holders"),
        (.staleBackups, "stale-backups"), (.lateDestructions, "late-destructions"), (.backlogs, "backlogs"),
    ]

    /// The name of a single fault.
    var name: String {
        guard let known = Self.names.first(where: { $0.fault == self }) else {
            preconditionFailure("\(text) is no single fault of Faults.names")
        }
        return known.name
    }

    /// These faults and the further ones, without those that would switch the further ones off.
    package func adding(_ further: Faults) -> Faults {
        subtracting(further.contains(.twoRegions) ? .rivalsOfTwoRegions : []).union(further)
    }

    package var elements: [Faults] { Self.names.map(\.fault).filter(contains) }
    package var list: [String] { Self.names.filter { contains($0.fault) }.map(\.name) }
}

extension Faults {
    private static let nothing = "none"

    /// Names with commas between them, or `none`.
    package var text: String { isEmpty ? Self.nothing : list.joined(separator: ",") }

    /// Reads what `text` writes, in any order.
    package init(parsing text: String) throws(PlanChanges.Refusal) {
        self = []
        guard text != Self.nothing else { return }
        for name in text.split(separator: ",", omittingEmptySubsequences: false) {
            guard let known = Self.names.first(where: { $0.name == name }) else {
                let all = Self.names.map(\.name).joined(separator: ",")
                throw PlanChanges.Refusal("\(name) is no fault; there are \(all), or none")
            }
            insert(known.fault)
        }
    }
}
