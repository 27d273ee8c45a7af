import Files
import Foundation
import LocalDeployment
import Testing
import Topology

/// Documents as people's editors save them, through the operator's program and real nodes.
@Suite(
    "Documents that people write", .serialized, .enabled(if: Programs.areBuilt, Programs.absence),
    .timeLimit(.minutes(5)))
struct WrittenDocumentTests {
    private static let policy = """
        statements:
          - id: till
            effect: allow
            principals: [spiffe://claviger.local/workload/till]
            actions: [use]
            keys: {tenant: acme}

        """

    /// As PowerShell and older editors write it.
    private static func writeUTF16(_ text: String, to path: String) throws {
        let units = [0xFEFF] + Array(text.replacing("\n", with: "\r\n").utf16)
        let bytes = units.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        try Data(bytes).write(to: URL(fileURLWithPath: path))
    }

    @Test("UTF-16 with Windows line ends is read, and a misspelt selector is refused with its line")
    func editors() async throws {
        try await TestFederation.run { made, _ in
            let root = made.federation.layout.root
            try Self.writeUTF16(Self.policy, to: "\(root)/till.yaml")
            let put = try await OperatorCommand.run(["policy", "put", "eu", "till", "\(root)/till.yaml"], in: made)
            #expect(put.code == 0, "\(put)")
            let got = try await OperatorCommand.run(["policy", "get", "eu", "till"], in: made)
            #expect(got.text.hasPrefix(Self.policy.replacing("\n", with: "\r\n")), "\(got)")

            try Self.writeUTF16(Self.policy.replacing("tenant:", with: "tenants:"), to: "\(root)/till.yaml")
            let refused = try await OperatorCommand.run(["policy", "put", "eu", "till", "\(root)/till.yaml"], in: made)
            #expect(refused.code == 1, "\(refused)")
            #expect(refused.text.contains("line 6: statements[0].keys.tenants: unknown field; did you mean 'tenant'?"))

            let topology = try TextFile.read(made.federation.topologyPath, limit: FederationTopology.fileLimit)
            try Self.writeUTF16(topology, to: "\(root)/again.yaml")
            let plan = try await OperatorCommand.run(["topology", "plan", "\(root)/again.yaml"], in: made)
            #expect(plan.code == 0 && plan.text.contains("the federation matches"), "\(plan)")
        }
    }
}
