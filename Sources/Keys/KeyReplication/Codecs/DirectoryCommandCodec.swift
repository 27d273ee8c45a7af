import FoundationEssentials
package import KeyModel
import SwiftProtobuf

/// Directory commands as log payloads.
package enum DirectoryCommandCodec {
    package static func encode(_ command: DirectoryCommand) -> [UInt8] { command.bytes }

    /// Throws for anything that this program would not have written, as `KeyCommandCodec.decode`.
    package static func decode(_ payload: [UInt8]) throws(CodecError) -> DirectoryCommand {
        try DirectoryCommand(bytes: payload)
    }
}

extension DirectoryCommand: StoredRow {
    package init(_ proto: ProtoDirectoryCommandRow) throws(CodecError) {
        guard let body = proto.body else { throw CodecError("a directory command is of a kind that is not known here") }
        self.init(try Body(body), header: CommandHeader(proto.header))
    }

    package var proto: ProtoDirectoryCommandRow {
        var row = ProtoDirectoryCommandRow()
        row.header = header.proto
        row.body = body.proto
        return row
    }
}

extension DirectoryCommand.Body {
    init(_ proto: ProtoDirectoryCommandRow.OneOf_Body) throws(CodecError) {
        switch proto {
        case .bootstrap(let row):
            self = .bootstrap(
                cluster: [UInt8](row.cluster), regions: try row.regions.map(Region.init(_:)),
                nodes: try row.nodes.map(DirectoryNode.init(_:)), operators: row.operators)
        case .registerNode(let node): self = .registerNode(try DirectoryNode(node))
        case .renewNode(let node): self = .renewNode(try DirectoryNode(node))
        case .putRegion(let region): self = .putRegion(try Region(region))
        case .putPlacement(let placement): self = .putPlacement(try Placement(placement))
        case .putGroup(let group): self = .putGroup(try DirectoryGroup(group))
        case .setGroupReplicas(let row): self = .setGroupReplicas(id: row.id, replicas: row.replicas)
        case .removeNode(let number): self = .removeNode(number: try nodeNumber(number))
        case .raiseFeatureLevel(let level): self = .raiseFeatureLevel(level)
        case .setOperators(let row): self = .setOperators(row.operators)
        case .putPolicy(let row): self = .putPolicy(try Policy(row))
        case .deletePolicy(let name): self = .deletePolicy(name: name)
        case .revoke(let row): self = .revoke(subject: row.subject, reason: row.reason, after: row.after)
        case .unrevoke(let subject): self = .unrevoke(subject: subject)
        case .announceNode(let node): self = .announceNode(try DirectoryNode(node))
        case .assignEndpoints(let row):
            self = .assignEndpoints(number: try nodeNumber(row.node), EndpointPair(row.endpoints))
        case .setVoters(let row): self = .setVoters(try row.nodes.map(nodeNumber))
        case .settleGroup(let row): self = .settleGroup(id: row.id, version: row.version)
        case .confirmWipe(let row):
            self = .confirmWipe(group: row.group, node: try nodeNumber(row.node), version: row.version)
        case .abandonNode(let number): self = .abandonNode(number: try nodeNumber(number))
        case .removePlacement(let row):
            self = .removePlacement(try legal(row.name, PlacementName.init(_:)), group: row.group)
        case .claimGroup(let row): self = .claimGroup(try GroupClaim(row))
        case .restoreFederation(let row):
            self = .restoreFederation(
                revocations: row.revocations.map(Revocation.init(_:)), lostStores: row.lostStores.map { [UInt8]($0) })
        case .restorePolicy(let row):
            self = .restorePolicy(try Policy(row.policy), backup: row.backup, isLast: row.last)
        case .adoptGroup(let row): self = .adoptGroup(try GroupAdoption(row))
        case .setGroupHolders(let row):
            self = .setGroupHolders(id: row.id, voters: row.voters, nonVoters: row.nonVoters)
        case .noteRestore(let row): self = .succession(try SuccessionCommand(row))
        case .forgoRestore(let name): self = .succession(.forgoRestore(try legal(name, PlacementName.init(_:))))
        case .goAlone(let row): self = .witness(WitnessCommand(row))
        case .reportBoth(let row): self = .witness(WitnessCommand(row))
        }
    }

    var proto: ProtoDirectoryCommandRow.OneOf_Body {
        switch self {
        case .bootstrap(let cluster, let regions, let nodes, let operators):
            var row = ProtoDirectoryCommandRow.Bootstrap()
            row.cluster = .init(cluster)
            row.regions = regions.map(\.proto)
            row.nodes = nodes.map(\.proto)
            row.operators = operators
            return .bootstrap(row)
        case .registerNode(let node): return .registerNode(node.proto)
        case .renewNode(let node): return .renewNode(node.proto)
        case .putRegion(let region): return .putRegion(region.proto)
        case .putPlacement(let placement): return .putPlacement(placement.proto)
        case .putGroup(let group): return .putGroup(group.proto)
        case .setGroupReplicas(let id, let replicas):
            return .setGroupReplicas(
                .with {
                    $0.id = id
                    $0.replicas = replicas
                })
        case .removeNode(let number): return .removeNode(UInt32(number))
        case .raiseFeatureLevel(let level): return .raiseFeatureLevel(level)
        case .setOperators(let operators):
            return .setOperators(.with { $0.operators = operators })
        case .putPolicy(let policy): return .putPolicy(policy.proto)
        case .deletePolicy(let name): return .deletePolicy(name)
        case .revoke(let subject, let reason, let last):
            return .revoke(
                .with {
                    $0.subject = subject
                    $0.reason = reason
                    $0.after = last
                })
        case .unrevoke(let subject): return .unrevoke(subject)
        case .announceNode(let node): return .announceNode(node.proto)
        case .assignEndpoints(let number, let endpoints):
            return .assignEndpoints(
                .with {
                    $0.node = UInt32(number)
                    $0.endpoints = endpoints.proto
                })
        case .setVoters(let voters): return .setVoters(.with { $0.nodes = voters.map(UInt32.init) })
        case .settleGroup(let id, let version):
            return .settleGroup(
                .with {
                    $0.id = id
                    $0.version = version
                })
        case .confirmWipe(let group, let node, let version):
            return .confirmWipe(
                .with {
                    $0.group = group
                    $0.node = UInt32(node)
                    $0.version = version
                })
        case .abandonNode(let number): return .abandonNode(UInt32(number))
        case .removePlacement(let name, let group):
            return .removePlacement(
                .with {
                    $0.name = name.rawValue
                    $0.group = group
                })
        case .claimGroup(let claim): return .claimGroup(claim.proto)
        case .restoreFederation(let revocations, let stores):
            var row = ProtoDirectoryCommandRow.RestoreFederation()
            row.revocations = revocations.map(\.proto)
            row.lostStores = stores.map { Data($0) }
            return .restoreFederation(row)
        case .restorePolicy(let policy, let backup, let isLast):
            var row = ProtoDirectoryCommandRow.RestorePolicy()
            row.policy = policy.proto
            row.backup = backup
            row.last = isLast
            return .restorePolicy(row)
        case .adoptGroup(let adoption): return .adoptGroup(adoption.proto)
        case .succession(let change): return change.proto
        case .witness(let command): return command.proto
        case .setGroupHolders(let id, let voters, let nonVoters):
            var row = ProtoDirectoryCommandRow.SetGroupHolders()
            row.id = id
            row.voters = voters
            row.nonVoters = nonVoters
            return .setGroupHolders(row)
        }
    }
}

extension GroupAdoption {
    fileprivate init(_ row: ProtoDirectoryCommandRow.AdoptGroup) throws(CodecError) {
        self.init(
            rule: try Placement(row.rule), group: try DirectoryGroup(row.group), lastTerm: row.lastTerm,
            displaced: row.displaced)
    }

    fileprivate var proto: ProtoDirectoryCommandRow.AdoptGroup {
        var row = ProtoDirectoryCommandRow.AdoptGroup()
        row.rule = rule.proto
        row.group = group.proto
        row.lastTerm = lastTerm
        row.displaced = displaced
        return row
    }
}
