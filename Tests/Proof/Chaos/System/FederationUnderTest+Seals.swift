package import FederationHarness
import Files
import Glibc
import LocalDeployment
import TestSupport
import Topology

extension FederationUnderTest {
    private func token(_ which: NodeHSM, of node: String) -> SoftHSM {
        SoftHSM(at: "\(federation.layout.node(node).path)/hsm-\(which.rawValue)")
    }

    /// Gives every node two tokens as its only seals, before its first start. Blocks.
    func prepareSeals() throws {
        for node in topology.nodes.map(\.name) {
            let files = federation.layout.node(node)
            var text = "seals:\n"
            for which in NodeHSM.allCases {
                try token(which, of: node).make()
                text += "  \(which.rawValue): \(token(which, of: node).definition())\n"
            }
            try PrivateFile.write(text, to: files.sealsPath)
            try PrivateFile.write("", to: files.passphrasePath, replacing: true)
        }
    }

    package func killModules(of nodes: [String]) throws {
        for node in nodes {
            let modules = try processes[node].pid.map(SoftHSM.moduleProcesses(of:)) ?? []
            guard !modules.isEmpty else { throw TestFailure(node, "has no process of a module that could be killed") }
            for pid in modules { Glibc.kill(pid, SIGKILL) }
        }
    }

    package func setHSM(_ which: NodeHSM, of nodes: [String], isAway: Bool) throws {
        for node in nodes { try token(which, of: node).setAway(isAway) }
    }

    /// Gives every node a moto and an OpenBao on its own loopback as its only seals, before its first start.
    func prepareKeyServices() async throws {
        for node in topology.nodes {
            let folder = federation.layout.node(node.name).path
            try await blocking { [self] in
                try network.run(at: .node(node.name, region: node.region)) { [self] in
                    try keyServers.start(for: node.name, in: folder)
                }
            }
        }
        for node in topology.nodes {
            let files = federation.layout.node(node.name)
            let jurisdiction = topology.region(named: node.region)?.jurisdictions.first ?? ""
            var text = "seals:\n"
            for which in NodeKeyService.allCases {
                let definition = try await keyServers.definition(of: which, for: node.name, in: jurisdiction)
                text += "  \(which.rawValue): \(definition)\n"
            }
            try PrivateFile.write(text, to: files.sealsPath)
            try PrivateFile.write("", to: files.passphrasePath, replacing: true)
        }
    }

    package func setKeyService(_ which: NodeKeyService, of nodes: [String], isAway: Bool) throws {
        for node in nodes { try keyServers.send(isAway ? SIGSTOP : SIGCONT, to: which, of: node) }
    }
}
