import Identity
import Signer
import Testing
import Topology
import UnaryGRPC

/// What the answers of the federation, or their absence, mean for an enrollment.
@Suite struct EnrollmentCheckTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let path: String
        let refusal: GRPCCode?
        let change: @Sendable (inout FederationReport, inout EnrollmentCheck) -> Void

        init(
            _ name: String, _ path: String, _ refusal: GRPCCode?,
            change: @escaping @Sendable (inout FederationReport, inout EnrollmentCheck) -> Void = { _, _ in }
        ) {
            testDescription = name
            self.path = path
            self.refusal = refusal
            self.change = change
        }
    }

    private static let node = "region/eu/node/a"
    private static let job = "workload/job"
    private static let key = "sha256:01"

    static let nodeCases: [Case] = [
        Case("a member", node, nil),
        Case("a node that is no member yet", "region/eu/node/new", nil),
        Case("a node while no node answers", node, nil) { report, _ in report = FederationReport() },
        Case("a member's name in another region", "region/other/node/a", .permissionDenied),
        Case("a node outside the authority's scope", "region/us/node/b", .permissionDenied),
        Case("a revoked node", node, .permissionDenied) { report, _ in report.revoked = ["spiffe://d/\(node)"] },
        Case("a key that was revoked before the nodes went", node, .permissionDenied) { report, check in
            report = FederationReport()
            check.lastRevoked = [key]
        },
        Case("a key that is no longer revoked", node, nil) { _, check in check.lastRevoked = [key] },
        Case("nodes that refuse the signer", node, .failedPrecondition) { report, _ in report.isRefused = true },
    ]

    static let callerCases: [Case] = [
        Case("a workload", job, nil),
        Case("a revoked key", job, .permissionDenied) { report, _ in report.revoked = [key] },
        Case("no quorum", job, .unavailable) { report, _ in report.revoked = nil },
        Case("an operator of any name", "workload/boss", .permissionDenied),
        Case("an operator by a pattern", job, .permissionDenied) { report, _ in report.operators = ["spiffe://d/w*"] },
        Case("nodes that name no operators", job, .failedPrecondition) { report, _ in report.operators = [] },
        Case("operators from the file", job, nil) { report, check in
            report.operators = []
            check.statedOperators = ["spiffe://d/workload/boss"]
        },
        Case("an operator that the file omits", "workload/boss", .permissionDenied) { _, check in
            check.statedOperators = ["spiffe://d/operator/ann"]
        },
        Case("one distrusting node", job, nil) { report, _ in report.distrusting = ["a"] },
        Case("a change to an authority that a node distrusts", job, .failedPrecondition) { report, check in
            report.distrusting = ["a"]
            check.changesAuthority = true
        },
    ]

    @Test(arguments: nodeCases + callerCases) func decides(_ row: Case) throws {
        var report = FederationReport()
        report.members = ["a": .init(region: "eu", hasRun: true)]
        report.jurisdictions = ["eu": ["EU"], "us": ["US"]]
        report.revoked = []
        report.operators = ["spiffe://d/workload/boss"]
        var check = EnrollmentCheck(try SPIFFEID("spiffe://d/\(row.path)"), key: Self.key, scope: .jurisdiction("EU"))
        row.change(&report, &check)
        #expect(check.refusal(given: report)?.code == row.refusal)
    }
}
