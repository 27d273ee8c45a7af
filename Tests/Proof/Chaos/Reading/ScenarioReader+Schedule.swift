import FederationHarness
import Topology
import Verification
import YAMLGuard

/// An item of a schedule, and its place in the file.
struct ScheduleItem {
    let verb: FaultVerb
    let step: ScheduledFault
    let value: YAMLValue
}

/// Reads schedules. Each item has a time, a verb with its object, and maybe a length.
extension ScenarioReader {
    private enum Times: String, CaseIterable { case once, always }
    private enum DrillCommand: String, CaseIterable { case finishes, killed }

    /// Sorted by time, then by the order of the file.
    func schedule(_ value: YAMLValue) throws(DocumentError) -> [ScheduleItem] {
        let values = try value.items()
        // The time line of a report shows each of them.
        guard values.count <= 500 else { throw value.error("more than 500 items") }
        let items = try values.map { (value) throws(DocumentError) in try item(value) }
        return items.enumerated()
            .sorted { ($0.element.step.at, $0.offset) < ($1.element.step.at, $1.offset) }
            .map(\.element)
    }

    private func item(_ value: YAMLValue) throws(DocumentError) -> ScheduleItem {
        let keys = try value.members().map(\.key)
        let verbs = keys.compactMap { FaultVerb(rawValue: $0) }
        guard let verb = verbs.first else {
            let slip = keys.compactMap { KnownWords.nearest(to: $0, among: FaultVerb.allCases.map(\.rawValue)) }.first
            throw value.error(
                "nothing happens; \(slip.map { "did you mean '\($0)'? " } ?? "")"
                    + "one of \(FaultVerb.words(FaultVerb.allCases)) is needed")
        }
        guard verbs.count == 1 else {
            throw value.error("\(FaultVerb.words(verbs)) are \(verbs.count) things; each is an item of its own")
        }
        let lasting = verb.rule.lasting == .never ? [] : ["for"]
        let fields = try value.fields(known: ["at", verb.rawValue] + verb.rule.keys + lasting)
        let object = try fields.required(verb.rawValue)
        let time = try fields.optional("for")?.time()
        if let time, time <= .zero { throw value.error("'for' is no time at all") }
        guard time != nil || verb.rule.lasting != .always else {
            throw value.error("'for' is missing: it never ends by itself")
        }
        let fault = try fault(verb, object, fields)
        return ScheduleItem(
            verb: verb, step: ScheduledFault(at: try fields.required("at").time(), fault, lasting: time), value: value)
    }

    // MARK: - Faults

    private func fault(_ verb: FaultVerb, _ object: YAMLValue, _ fields: YAMLFields) throws(DocumentError) -> Fault {
        switch verb {
        case .kill: .kill(try nodes(object))
        case .end: .end(try nodes(object))
        case .drain: .drain(try nodes(object))
        case .start: .start(try nodes(object))
        case .pause: .pause(try nodes(object))
        case .resume: .resume(try nodes(object))
        case .roll: .roll(try nodes(object))
        case .losePower: .losePower(try nodes(object))
        case .wipe: .wipe(try nodes(object))
        case .slowProcessor: .slowProcessor(try nodes(object), share: try slice(fields.required("share")))
        case .lose, .cut, .cutOneWay, .split, .flap, .link, .mend: try networkFault(verb, object, fields)
        case .slowDisk: .disk(try nodes(object), .slow(try fields.required("by").time()))
        case .failSync:
            .disk(try nodes(object), .failing(once: try fields.required("times").word(Times.self) == .once))
        case .fillDisk: .disk(try nodes(object), .space(try area(fields), bytes: try fields.required("left").bytes()))
        case .freeDisk: .disk(try nodes(object), .space(try area(fields), bytes: -1))
        case .stepClock: .clockStep(try nodes(object), by: try fields.required("by").time(isSigned: true))
        case .runClock: .clockRate(try nodes(object), try fields.required("speed").number(in: 0.01...100))
        case .killModules: .killModules(try nodes(object))
        case .loseHSM: .loseHSM(try nodes(object), try fields.required("which").word(NodeHSM.self))
        case .loseKeyService: .loseKeyService(try nodes(object), try fields.required("which").word())
        case .rejoin: .rejoin(try oneNode(object))
        case .handOver: .transfer(placement: try placement(object), to: try oneNode(fields.required("to")))
        case .disableKey: .disableKey(placement: try placement(object))
        case .storm:
            .storm(
                placement: try placement(object), clusters: try fields.required("clusters").integer(in: 1...1000),
                seeds: try fields.required("seeds").integer(in: 1...10_000))
        case .overload:
            .overload(placement: try placement(object), callers: try fields.required("callers").integer(in: 1...1000))
        case .pull: .pull(placement: try placement(object), from: try outsider(fields.required("from"), object))
        case .drill:
            .drill(
                try lost(object), hold: try fields.required("hold").time(),
                killsCommand: try fields.optional("command")?.word(DrillCommand.self) == .killed)
        case .doctor: .doctor(failing: try failingChecks(object, fields), isOfPartner: try isOfPartner(fields))
        case .waitFor: try wait(for: object, state: fields.required("state"))
        case .resize, .move, .replace, .readdress, .install, .complete, .rollOver, .backUp, .restore, .recover, .revive:
            .change(try change(verb, object, fields))
        }
    }

    private func failingChecks(_ object: YAMLValue, _ fields: YAMLFields) throws(DocumentError) -> [String] {
        guard try object.text() == "fails" else { throw object.error("a scenario can only say that it 'fails'") }
        let list = try fields.required("with")
        let checks = try list.items().map { (item) throws(DocumentError) in try item.word(Diagnosis.Check.self) }
        guard !checks.isEmpty else { throw list.error("no check is listed") }
        return checks.map(\.rawValue)
    }

    private func isOfPartner(_ fields: YAMLFields) throws(DocumentError) -> Bool {
        guard let owner = fields.optional("of") else { return false }
        guard try target(owner) == .ofPartner(.all) else { throw owner.error("only the 'partner' has another doctor") }
        return true
    }

    private func change(
        _ verb: FaultVerb, _ object: YAMLValue, _ fields: YAMLFields
    ) throws(DocumentError) -> FederationChange {
        switch verb {
        case .resize:
            return .resize(placement: try placement(object), replicas: try fields.required("to").integer(in: 3...5))
        case .move: return .move(placement: try placement(object), regions: try fields.required("to").texts())
        case .replace: return .replace(node: try object.text(), with: try fields.required("with").text())
        case .readdress:
            let part = try fields.required("new").word(FederationChange.AddressPart.self)
            return .readdress(node: try object.text(), part)
        case .backUp: return .backUp(placement: try placement(object))
        case .restore:
            let name = try placement(object)
            let operators = try fields.optional("operators")?.integer(in: 1...max(1, holders(of: name).count))
            return .restore(placement: name, operators: operators ?? 1)
        case .revive: return .revive(placement: try placement(object), stay: try fields.required("stay").time())
        case .recover: return .recover(placement: try placement(object))
        case .install: return .install(try object.word(FederationChange.Version.self))
        case .complete:
            guard try object.text() == "upgrade" else { throw object.error("only the 'upgrade' can be completed") }
            return .completeUpgrade
        default:
            guard try object.text() == "authority" else { throw object.error("only the 'authority' is rolled over") }
            return .rollOverAuthority
        }
    }

    /// Checks that each change leaves a valid topology, after those before it.
    func checkChanges(in schedule: [ScheduleItem]) throws(DocumentError) {
        var changed = topology
        for item in schedule {
            guard case .change(let change) = item.step.fault else { continue }
            do { changed = try changed.after(change) } catch { throw item.value.error("\(error)") }
        }
    }

    private func networkFault(
        _ verb: FaultVerb, _ object: YAMLValue, _ fields: YAMLFields
    ) throws(DocumentError) -> Fault {
        switch verb {
        case .lose: return .loseRegion(try lost(object))
        case .cut: return .cut(try hosts(object), try hosts(fields.required("from")), isOneWay: false)
        case .cutOneWay: return .cut(try hosts(object), try hosts(fields.required("to")), isOneWay: true)
        case .split:
            let groups = try object.items().map { (item) throws(DocumentError) in try hosts(item) }
            guard groups.count >= 2 else { throw object.error("a split has two groups at least: [[A], [B, C]]") }
            return .split(groups)
        case .flap:
            let every = try fields.required("every")
            let time = try every.time()
            guard time >= .milliseconds(10) else { throw every.error("faster than each 10ms") }
            return .flap(try hosts(object), try hosts(fields.required("from")), every: time)
        case .link:
            let (delay, loss) = (fields.optional("delay"), fields.optional("loss"))
            guard delay != nil || loss != nil else { throw fields.owner.error("'delay' or 'loss' is needed") }
            return .link(
                try hosts(object), try hosts(fields.required("to")), delay: try delay?.time() ?? distances.between,
                loss: try loss?.share() ?? 0)
        default:
            guard try object.text() == "network" else { throw object.error("only the 'network' can be mended") }
            return .mend
        }
    }

    private func area(_ fields: YAMLFields) throws(DocumentError) -> DiskFault.Area {
        try fields.optional("area")?.word(DiskFault.Area.self) ?? .all
    }

    private func slice(_ value: YAMLValue) throws(DocumentError) -> Double {
        let share = try value.share()
        guard share > 0, share < 1 else { throw value.error("a share of its time is above 0% and below 100%") }
        return share
    }

    // MARK: - Who

    private func nodes(_ value: YAMLValue) throws(DocumentError) -> [Target] { try targets(value, hasClients: false) }

    private func hosts(_ value: YAMLValue) throws(DocumentError) -> [Target] { try targets(value, hasClients: true) }

    /// A target that is exactly one node.
    private func oneNode(_ value: YAMLValue) throws(DocumentError) -> Target {
        let target = try target(value)
        switch target {
        case .node, .leader, .followers(_, count: 1), .same: return target
        default: throw value.error("'\(try value.text())' may be several nodes; name one")
        }
    }

    /// A region, or a leader or follower that is the only node of its region.
    private func lost(_ value: YAMLValue) throws(DocumentError) -> Target {
        let target = try target(value)
        switch target {
        case .region, .cloud: return target
        case .leader(let group), .followers(let group, count: 1):
            for holder in holders(of: group) where nodes(in: holder.region).count > 1 {
                throw value.error("region '\(holder.region)' has several nodes; write 'region R'")
            }
            return target
        default:
            throw value.error(
                "'\(try value.text())' is no region or cloud; write 'region R', 'cloud C' or 'leader of P'")
        }
    }

    /// A node or region outside the placement.
    private func outsider(_ value: YAMLValue, _ placement: YAMLValue) throws(DocumentError) -> Target {
        let target = try target(value)
        let placement = try placement.text()
        let meant: [String]
        switch target {
        case .node(let name): meant = [name]
        case .region(let name): meant = nodes(in: name)
        default:
            throw value.error("'\(try value.text())' may be anybody; name a node or a region outside the placement")
        }
        let holders = Set(holders(of: placement).map(\.name))
        if let holder = meant.first(where: holders.contains) {
            throw value.error("'\(holder)' holds '\(placement)', so there is nothing to pull to it")
        }
        return target
    }
}
