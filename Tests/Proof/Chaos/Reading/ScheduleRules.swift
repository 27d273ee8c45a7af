import FederationHarness
import YAMLGuard

/// Rules between the items of a schedule, the length of the load, and the loads.
struct ScheduleRules {
    let subject: Scenario.Subject
    let length: Duration
    let loads: [Load]

    /// Throws for the first item, by time, that breaks a rule.
    func check(_ items: [ScheduleItem]) throws(DocumentError) {
        for (index, item) in items.enumerated() {
            if let problem = problem(with: item, after: items[..<index]) { throw item.value.error(problem) }
            let bringsNodesBack =
                items[..<index].contains { $0.verb == .wipe } || items[index...].contains { $0.verb == .revive }
            if item.verb == .recover, !bringsNodesBack {
                throw item.value.error("'recover' comes after 'wipe' or before 'revive'")
            }
        }
    }

    private func problem(with item: ScheduleItem, after earlier: ArraySlice<ScheduleItem>) -> String? {
        let verb = "'\(item.verb.rawValue)'"
        guard item.step.at < length else { return "'at' is not before the end of the load" }
        guard item.step.at + (item.step.lasting ?? .zero) <= length else {
            return "it lasts longer than the load; leave 'for' away, and it is undone after the end"
        }
        guard subject == .claviger || item.verb.rule.isForEtcd else {
            let possible = FaultVerb.allCases.filter(\.rule.isForEtcd)
            return "\(verb) cannot be done to etcd; what can: \(FaultVerb.words(possible))"
        }
        let needed = item.verb.rule.after
        guard needed.isEmpty || earlier.contains(where: { needed.contains($0.verb) }) else {
            return "\(verb) comes after one of \(FaultVerb.words(needed))"
        }
        let previous = earlier.last { ![.doctor, .waitFor].contains($0.verb) }
        if item.step.fault.targets.contains(.same), previous?.verb.rule.isAboutNodes != true {
            return "'same' is whom the item before was about, and that was nobody"
        }
        if case .change(.restore(let placement, _)) = item.step.fault {
            return problem(restoring: placement, after: earlier.map(\.step.fault))
        }
        return missingLoad(for: item.step.fault)
    }

    /// What a restore may lose is known only of keys that are made once, and of versions, in the log that was backed
    /// up.
    private func problem(restoring placement: String, after earlier: [Fault]) -> String? {
        let backUp = Fault.change(.backUp(placement: placement))
        let last = earlier.last { fault in
            if case .change(.restore(placement, _)) = fault { true } else { fault == backUp }
        }
        guard last == backUp else {
            return "each 'restore' comes after a 'backUp' of '\(placement)'"
        }
        let judged: [Load.Kind] = [.writes, .crypto]
        if loads.allSatisfy({ $0.placement != placement || judged.contains($0.kind) }) { return nil }
        return "a placement that is restored takes only loads of \(Load.Kind.words(judged))"
    }

    private func missingLoad(for fault: Fault) -> String? {
        let (kinds, placement): ([Load.Kind], String)
        switch fault {
        case .disableKey(let name): (kinds, placement) = ([.crypto, .probe], name)
        case .overload(let name, _): (kinds, placement) = (Load.Kind.ofFiles.filter { $0 != .registers }, name)
        case .waitFor(let name, _): (kinds, placement) = ([.writes], name)
        case .pull(let name, _): (kinds, placement) = ([.crypto], name)
        case .change(.revive(let name, _)): return missingLoad(of: [.pinned], on: name)
        default: return nil
        }
        return missingLoad(of: kinds, on: placement)
    }

    private func missingLoad(of kinds: [Load.Kind], on placement: String) -> String? {
        if loads.contains(where: { kinds.contains($0.kind) && $0.placement == placement }) { return nil }
        return "it needs a load of \(Load.Kind.words(kinds)) on '\(placement)'"
    }
}

extension Load.Kind {
    static func words(_ kinds: [Load.Kind]) -> String { kinds.map { "'\($0.rawValue)'" }.joined(separator: " or ") }
}

extension Fault {
    /// All targets of the fault.
    var targets: [Target] {
        switch self {
        case .kill(let targets), .end(let targets), .start(let targets), .pause(let targets), .resume(let targets),
            .roll(let targets), .losePower(let targets), .disk(let targets, _), .clockStep(let targets, _),
            .clockRate(let targets, _), .slowProcessor(let targets, _), .wipe(let targets),
            .killModules(let targets), .loseHSM(let targets, _), .loseKeyService(let targets, _), .drain(let targets):
            targets
        case .cut(let one, let other, _), .flap(let one, let other, _), .link(let one, let other, _, _): one + other
        case .split(let groups): groups.flatMap(\.self)
        case .loseRegion(let target), .rejoin(let target), .transfer(_, let target), .pull(_, let target): [target]
        case .drill(let target, _, _): [target]
        case .mend, .disableKey, .storm, .overload, .doctor, .waitFor, .change: []
        }
    }
}
