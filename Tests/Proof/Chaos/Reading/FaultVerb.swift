/// The verbs of schedules.
enum FaultVerb: String, CaseIterable, Sendable {
    case kill, end, start, pause, resume, roll, lose, losePower
    case cut, cutOneWay, split, flap, link, mend
    case slowDisk, failSync, fillDisk, freeDisk
    case stepClock, runClock, slowProcessor, killModules, loseHSM, loseKeyService
    case wipe, rejoin, handOver, disableKey, storm, overload, pull, doctor, drill, drain, waitFor
    case resize, move, replace, readdress, install, complete, rollOver, backUp, restore, recover, revive

    /// How a verb may be used.
    struct Rule {
        /// Whether `for` may stand beside the verb. A fault of one moment cannot be undone, and one that goes on by
        /// itself must be.
        enum Lasting { case never, maybe, always }

        /// Keys beside the verb, without `at` and `for`.
        var keys: [String] = []
        var lasting = Lasting.never
        /// The verb is meaningless unless one of these came before.
        var after: [FaultVerb] = []
        /// Whether members of etcd can have the fault.
        var isForEtcd = false
        /// Whether `same` after it means its nodes.
        var isAboutNodes = true
    }

    var rule: Rule {
        switch self {
        case .kill, .end, .pause, .lose, .split: Rule(lasting: .maybe, isForEtcd: true)
        case .start, .roll: Rule(isForEtcd: true)
        case .resume: Rule(after: [.pause], isForEtcd: true)
        case .losePower, .drain: Rule(lasting: .maybe)
        case .cut: Rule(keys: ["from"], lasting: .maybe, isForEtcd: true)
        case .cutOneWay: Rule(keys: ["to"], lasting: .maybe, isForEtcd: true)
        case .flap: Rule(keys: ["from", "every"], lasting: .always, isForEtcd: true)
        case .link: Rule(keys: ["to", "delay", "loss"], lasting: .maybe, isForEtcd: true)
        case .mend: Rule(after: [.cut, .cutOneWay, .split, .link, .lose], isForEtcd: true, isAboutNodes: false)
        case .slowDisk, .stepClock: Rule(keys: ["by"], lasting: .maybe)
        case .failSync: Rule(keys: ["times"])
        case .fillDisk: Rule(keys: ["area", "left"], lasting: .maybe)
        case .freeDisk: Rule(keys: ["area"], after: [.fillDisk])
        case .runClock: Rule(keys: ["speed"], lasting: .maybe)
        case .slowProcessor: Rule(keys: ["share"], lasting: .maybe, isForEtcd: true)
        case .killModules: Rule()
        case .loseHSM, .loseKeyService: Rule(keys: ["which"], lasting: .always)
        case .wipe: Rule(after: [.kill, .end, .lose, .losePower])
        case .rejoin: Rule(after: [.wipe])
        case .handOver: Rule(keys: ["to"])
        case .disableKey: Rule(lasting: .maybe, isAboutNodes: false)
        case .storm: Rule(keys: ["clusters", "seeds"], isAboutNodes: false)
        case .overload: Rule(keys: ["callers"], lasting: .maybe, isAboutNodes: false)
        case .pull: Rule(keys: ["from"])
        case .resize, .move: Rule(keys: ["to"], isAboutNodes: false)
        case .replace: Rule(keys: ["with"], isAboutNodes: false)
        case .readdress: Rule(keys: ["new"], isAboutNodes: false)
        case .install, .rollOver, .backUp: Rule(isAboutNodes: false)
        case .drill: Rule(keys: ["hold", "command"])
        case .doctor: Rule(keys: ["with", "of"], isAboutNodes: false)
        case .waitFor: Rule(keys: ["state"], isAboutNodes: false)
        case .restore: Rule(keys: ["operators"], after: [.wipe], isAboutNodes: false)
        case .recover: Rule(after: [.kill, .end, .lose, .losePower], isAboutNodes: false)
        case .revive: Rule(keys: ["stay"], after: [.recover], isAboutNodes: false)
        case .complete: Rule(after: [.install], isAboutNodes: false)
        }
    }

    static func words(_ verbs: [FaultVerb]) -> String { verbs.map { "'\($0.rawValue)'" }.joined(separator: ", ") }
}
