/// A seal that opens a node without a person, as far as it can be compared with those of other nodes.
package struct AutomaticSeal: Sendable {
    package let name: String
    /// What fails as one, such as "AWS KMS in eu-central-2". Empty, like the rest, unless it is a key service.
    package let service: String
    /// Equal for seals with the same key.
    package let keyDigest: [UInt8]
    package let keyVersion: String

    package init(_ name: String, service: String = "", keyDigest: [UInt8] = [], keyVersion: String = "") {
        self.name = name
        self.service = service
        self.keyDigest = keyDigest
        self.keyVersion = keyVersion
    }
}

extension NodeFacts.Seal.Flaw {
    /// What is wrong with the named seal, and what to do on its node's machine.
    package func words(about seal: String) -> (text: String, advice: String) {
        let replace = "add another seal, and run 'claviger seal remove \(seal)'"
        return switch self {
        case .serviceIgnoresBinding:
            (
                "seal \(seal) is not bound to this node, because its key service has ignored the associated data",
                "upgrade the service (Vault to 1.13 or later), and run 'claviger seal rewrap' on the node's machine; "
                    + "or \(replace)"
            )
        case .tokenIgnoresBinding:
            (
                "seal \(seal) opens with a wrong IV, so an update of its token could close it",
                "before you update the token or its module, \(replace)"
            )
        case .bindingUntested:
            (
                "seal \(seal) has not answered the test of whether it refuses a wrong binding",
                "run 'claviger seal prove \(seal)' on the node's machine"
            )
        case .globalEndpoint:
            (
                "seal \(seal) sends the root key to a global endpoint, where TLS may end outside its jurisdictions",
                "set the seal's endpoint to a regional one, as https://cloudkms.LOCATION.rep.googleapis.com"
            )
        }
    }
}

extension Diagnosis {
    /// A global endpoint has a check of its own, because it does not make the node's service any worse.
    mutating func report(_ flaw: NodeFacts.Seal.Flaw, of seal: String, at node: String) {
        let (text, advice) = flaw.words(about: seal)
        let severity: Severity = flaw == .bindingUntested ? .note : .warning
        add(severity, flaw == .globalEndpoint ? .jurisdiction : .seal, node, text, advice: advice)
    }
}

/// What only a comparison of the nodes' seals shows.
extension Diagnosis {
    /// Warns where a majority of the holders needs one key service to start.
    mutating func examineSeals(of group: GroupHealth, among nodes: [FederationHealth.Node]) {
        let holders = nodes.filter { group.voters.contains($0.name) && !$0.seals.isEmpty }
        for service in Set(holders.flatMap(\.seals).map(\.service)).sorted() where !service.isEmpty {
            let dependent = holders.filter { $0.seals.allSatisfy { $0.service == service } }
            guard !group.isMeantToSurvive(lossOf: dependent.map(\.name)) else { continue }
            let isOneKey = Set(dependent.flatMap(\.seals).map(\.keyDigest)).count == 1
            add(
                .warning, .seal, group.name,
                "a majority of the voters (\(dependent.map(\.name).joined(separator: ", "))) can start only with "
                    + "\(isOneKey ? "one key of " : "")\(service)",
                advice: "give these nodes seals in different places, or each a second seal, with 'claviger seal add'",
                placement: group.name)
        }
    }

    /// Notes the keys whose nodes are under different versions.
    mutating func examineKeyVersions(among nodes: [FederationHealth.Node]) {
        let uses = nodes.flatMap { node in node.seals.map { (node: node.name, seal: $0) } }
        var examined: Set<[UInt8]> = [[]]
        for (_, seal) in uses where examined.insert(seal.keyDigest).inserted {
            let sharing = uses.filter { $0.seal.keyDigest == seal.keyDigest }
            guard Set(sharing.map(\.seal.keyVersion)).count > 1 else { continue }
            let versions = sharing.map { "\($0.node) has \($0.seal.keyVersion)" }.joined(separator: ", ")
            add(
                .note, .seal, "federation",
                "nodes are under different versions of a key of \(seal.service): \(versions)",
                advice: "destroy no version of the key yet; wait an hour, or run 'claviger seal rewrap' on each machine"
            )
        }
    }
}
