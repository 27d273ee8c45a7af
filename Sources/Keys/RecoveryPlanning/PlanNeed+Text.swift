import KeyModel

extension PlanNeed {
    /// What is missing.
    package var summary: String { String(text.prefix { $0 != ":" }) }

    /// What is missing and how to give it, without a final period.
    package var text: String {
        switch self {
        case .startNode(let node, let groups):
            let need = groups.isEmpty ? "" : ", which \(groups.listed) cannot do without"
            return "start \(node)\(need): \(Self.withItsDisk). If the machine is lost for good, add a node and run "
                + "'claviger recover --replace \(node)=NEW'"
        case .startNonVoter(let node):
            return "start \(node): \(Self.withItsDisk). If the machine is lost for good, run 'claviger node remove "
                + "\(node) --abandon \(node)'"
        case .startFormerHolder(let node, let name):
            return "start \(node) with its disk: it held \(name) earlier, and may have the last copy. If that disk is "
                + "lost, start the node with an empty one"
        case .stopFormerDisks(let former, let node):
            return "keep the disk of \(node), which has the restored history: stop \(former.listed), set their disks "
                + "aside, and start them with the disks that they had since the restore"
        case .salvage(let node):
            return "\(node) runs on a disk that cannot rejoin: stop it, move its data directory to OLD, and start it "
                + "with its latest disk or an empty one, and with '--salvage OLD'"
        case .upgradeNode(let node):
            return "upgrade the fenced node \(node): its version would erase the keys that only its disk has"
        case .upgrade(let name, let absent):
            let start = absent.isEmpty ? "" : "start \(absent.listed), then "
            let smaller = absent.isEmpty ? "" : ". \(Self.withoutAbsentNodes)"
            return "\(name) needs a higher feature level: \(start)run 'claviger federation upgrade'\(smaller)"
        case .setUp(let absent):
            let others = absent.isEmpty ? "the directory's other voters" : absent.listed
            return "no node that answers has a directory that can go on: start \(others). \(Self.withoutAbsentNodes)"
        case .setClock(let node):
            return "the dates of \(node) and of this host differ by more than five minutes: correct the wrong one, "
                + "because the date decides between two recoveries of the directory"
        case .network(let name):
            return "\(name ?? "the directory") has two leaders: repair the network between the nodes, so that the side "
                + "that has lost learns of its fence. If the nodes' logs show that it has revoked a certificate of the "
                + "other side, start its nodes with empty disks and '--salvage OLD'"
        case .topology(let name):
            return
                "a node has keys of \(name), which the federation lacks: add the placement to the topology file, and "
                + "run 'claviger topology apply FILE'"
        case .backups(let name):
            return "no node that answers has the former keys of \(name): start a node with a disk that has them, or "
                + "run 'claviger recover --backups LOCATION'. To give them up and go on without them, run "
                + "'claviger recover \(name) --from serving'"
        case .base(let name, let sources):
            return "\(name) shares no history with \(sources.map(\.phrase).listed): choose whose policies and names "
                + "count with 'claviger recover \(name) --from \(sources.first?.description ?? "SOURCE")' or "
                + "'--from serving'. The keys of the other side are merged"
        case .source(let name, let source):
            let bring = source.node.map { "start \($0) on its disk" } ?? "run 'claviger recover --backups LOCATION'"
            return "\(source.phrase) of \(name) is not at hand: \(bring). \(Self.discard(source, of: name))"
        case .namedSource(let name, let source):
            let bring = source.node.map { "start \($0) on its disk" } ?? "pass its location with --backups"
            return "\(source.phrase) of \(name) is not at hand: check the name, and \(bring). If an earlier run has "
                + "used it, omit the option that names it"
        case .naming(let name, let source):
            return "\(source.phrase) has keys or secrets that \(name) lacks, and is too old to tell whether they were "
                + "deleted: run 'claviger recover \(name) --merge \(source)'. \(Self.discard(source, of: name))"
        case .leftover(let name, let source):
            return "a merge has left something in \(source.phrase): 'claviger recover \(name) --merge \(source)' lists "
                + "it, and '--take-secret NAME' takes a secret's value. \(Self.discard(source, of: name))"
        case .brokenRemnant(let name, let node):
            return "\(node) cannot read or write its remnant of \(name): keep its disk, and see 'claviger doctor' and "
                + "the node's log"
        case .brokenDirectoryRemnant(let file, let node):
            return "\(node) cannot read what its former replica of the directory had taken away: check 'claviger ca "
                + "revoked' and the federation's policies, then delete \(file) in its data directory"
        case .laterHistory(let name, let node):
            return "\(node) keeps a later history of \(name) than the one in service: keep its disk, and run 'claviger "
                + "placement recover \(name) --dry-run', which says how to choose between them"
        case .open(let name, 0):
            return "\(name) serves only operators: check its keys and policies, then run 'claviger placement open "
                + "\(name)'"
        case .open(let name, let count):
            return "\(count) lost \(count == 1 ? "write" : "writes") of \(name) may have taken access away: see "
                + "'claviger placement open \(name) --dry-run', make the changes again, then run 'claviger placement "
                + "open \(name)'"
        case .stalled(let wait): return wait.text
        case .shares(let name, let backup, let node, let required, let faults):
            return "backup \(backup) needs the shares of \(required) custodians: each runs 'claviger custodian release "
                + "\(name) --node \(node) --shares LOCATION --key FILE --out FILE'. Pass their files with --share"
                + (faults.isEmpty ? "" : ". These do not count: \(faults.joined(separator: "; "))")
        case .approvals(let name, let detail): return "the approvers of \(name) must agree: \(detail)"
        case .copyOrOriginal(let name):
            return "the backup of \(name) is of another federation: add --original-is-lost, which fences that "
                + "federation's disks, or for a rehearsal --as-copy"
        case .addNode(let node):
            return
                "the federation has no node \(node): check the name after --replace, or add the node to the topology "
                + "file, start it, and run 'claviger topology apply FILE'"
        case .exportsOfStrangers(let paths):
            return "there are records of another federation in \(paths.listed): omit such files. \(Self.asSuccessor)"
        case .diskOfStranger(let file, let node):
            return "\(node) has salvaged a disk of another federation: to ignore what that one had revoked, delete "
                + "\(file) in the node's data directory. \(Self.asSuccessor)"
        case .refusal(let step, let detail): return "cannot \(step.text): \(detail)"
        }
    }

    private static let asSuccessor =
        "If this federation replaces that one, add --original-is-lost, or for a rehearsal --as-copy"

    private static let withItsDisk =
        "with its disk if that still exists, because it may have the only copy of a key, or else with an empty one"

    private static let withoutAbsentNodes =
        "If a machine is lost for good and the federation is new, set it up again with another node in its place"

    private static func discard(_ source: SourceName, of name: String) -> String {
        "To give it up for good, run 'claviger recover \(name) --discard \(source)'"
    }
}
