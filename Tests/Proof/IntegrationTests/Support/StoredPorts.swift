import LocalDeployment
import TestSupport
import Testing

/// The ports of the stored federations, which are those of `make up` too. A stored directory names them to peers and
/// clients, so no others will do.
enum StoredPorts {
    private static let all: [UInt16] = ranges.flatMap { Array($0) }
    private static let ranges: [ClosedRange<UInt16>] = [
        7101...7106, 7121...7123, 7151...7154, 7201...7206, 7221...7223, 7251...7254, 7281...7283, 7301...7306,
    ]

    private static var areFree: Bool { all.allSatisfy { LoopbackProbe.isFree(host: "127.0.0.1", port: $0) } }

    /// Runs the body of a test of `StoredFederationTests` where the ports are free: here, or else in a second run of
    /// the test in a network namespace of its own.
    static func run(test: String = #function, _ body: () async throws -> Void) async throws {
        if areFree { return try await body() }
        let probe = try await isolated("true")
        guard probe.code == 0 else {
            throw TestFailure(
                "ports 7101 to 7306 of 127.0.0.1 are in use; run 'make down' to stop a local federation. "
                    + "A network namespace would do too, but none can be made: \(probe)")
        }
        let name = test.prefix { $0 != "(" }
        let end = try await isolated(
            #""$RUNNER" --testing-library swift-testing --filter 'StoredFederationTests/\#(name)\('"#)
        // A filter that matches nothing ends well too.
        #expect(end.code == 0 && end.text.contains("Test run with 1 test "), "\(end)")
    }

    /// Runs a line of shell in a new network namespace, for which no privilege is needed.
    private static func isolated(_ line: String) async throws -> ProgramEnd {
        try await Shell.run(
            #"export RUNNER=$(readlink /proc/$PPID/exe); unshare --map-root-user --net sh -c "$LINE""#,
            ["LINE": "ip link set lo up && \(line)"])
    }
}
