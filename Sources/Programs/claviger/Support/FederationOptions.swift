import Administration
import ArgumentParser
import ClientAPI
import Files
import Glibc
import Identity
import LocalDeployment
import LocalJobs
import NIOCore
import ProgramSupport
import Topology
import TopologyJobs
import TraceContext
import Transport

/// Which federation a command calls, and how: the endpoints and the identity of the global options, or else those of a
/// local federation.
struct FederationOptions: ParsableArguments, FederationConnector {
    @OptionGroup var global: GlobalOptions

    @Option(
        name: .customLong("dir"),
        help: ArgumentHelp(
            "The directory of the local federation, which is used if no endpoint or identity is specified. The default "
                + "is .local.")
    )
    var directory: String?

    @Flag(help: "Asks only the node at --endpoint, and never fails over to another node.")
    var only = false

    @Option(
        name: .customLong("timeout"),
        help: "How many seconds a call may take. The default is 10, or 60 for creating an RSA key.",
        transform: DurationParser.seconds)
    var seconds: Int?

    var timeout: Int { seconds ?? 10 }

    /// The time for a call that makes or imports a key; nil for the usual one.
    func limit(making algorithm: String) -> TimeAmount? {
        seconds == nil && FailoverClient.extraTime(for: algorithm) > .zero ? .seconds(60) : nil
    }

    var output: Output { Output(global.output) }

    func validate() throws {
        guard (1...3600).contains(timeout) else {
            throw ValidationError("--timeout: \(timeout) is not in the range 1 to 3600")
        }
    }

    func connect() async throws -> FailoverClient { try await client() }

    /// Adds what only the command knows: the caller's name, and whether it has a partner's file.
    func advise(onFailedHandshakes causes: [ConnectionFailure.Cause]) {
        let isCallerRefused = causes.contains { if case .ownCertificateRefused = $0 { true } else { false } }
        let isNodeForeign = causes.contains {
            if case .authorityUnknown(let file) = $0 { !file.isEmpty } else { false }
        }
        if trust != nil, isCallerRefused {
            guard let own = try? identity().summary().identity else { return }
            Console.complain("claviger: the caller's certificate is for \(own)")
        } else if trust == nil, isNodeForeign {
            Console.complain(
                "claviger: to call a partner, specify its file with --trust, and keep its authority out of ca.pem")
        }
    }

    /// Runs the body with a client for a `FederationChange`.
    func reconfigure(_ body: (FailoverClient) async throws -> Void) async throws {
        try await client(attemptTimeout: FederationChange.attemptTimeout).use(body)
    }

    /// Asks every node for its state.
    func survey() async throws -> FederationSurvey { try await use { try await FederationSurvey.take($0) } }

    /// Makes a change, and prints the notes of the answer.
    func change(_ call: (FailoverClient) async throws -> Claviger_V1_ChangeResponse) async throws {
        let notes = try await use(call).notes
        try output.item(["notes": notes], text: notes.isEmpty ? "done" : notes.joined(separator: "\n"))
    }

    /// A client that asks the regions given first. The caller closes it.
    func client(
        preferredRegions: [String] = [], attemptTimeout: TimeAmount? = nil, jurisdictions: [String] = [],
        balance: Balance = .first
    ) async throws -> FailoverClient {
        let (endpoints, identity) = try given()
        let layout = try LocalLayout(named: directory)
        guard !only || endpoints.count == 1 else { throw ValidationError("--only requires exactly one --endpoint") }
        // The file of another federation has its endpoints, so only an identity can be missing then.
        let needsLocalEndpoints = endpoints.isEmpty && trust == nil
        let needsLayout = needsLocalEndpoints || endpoints.isEmpty && identity == nil
        guard !needsLayout || layout.recordedTopologyPath() != nil || TextFile.exists(layout.root) else {
            throw CommandFailure(
                "\(layout.root): there is no local federation; use 'claviger local up', or --endpoint and --identity")
        }
        let remedy = "run 'claviger local up --topology FILE'"
        return try await FailoverClient.connect(
            to: needsLocalEndpoints
                ? try layout.endpoints(of: FederationTopology.load(from: layout.topologyPath(remedy: remedy)))
                : endpoints,
            as: identity ?? layout.identity(named: "admin"), preferredRegions: preferredRegions,
            timeout: .seconds(Int64(timeout)), attemptTimeout: attemptTimeout, asksOthers: !only,
            jurisdictions: jurisdictions, trust: trust, traceParent: try traceParent(), balance: balance)
    }

    /// Other programs set the variable too, so a malformed one is ignored, as the standard says.
    private func traceParent() throws -> TraceParent? {
        guard let text = global.traceparent else {
            return EnvironmentVariable.traceParent.value.flatMap { TraceParent($0) }
        }
        guard let parsed = TraceParent(text) else {
            throw ValidationError("--traceparent: expected a W3C traceparent, such as \(TraceParent.example)")
        }
        return parsed
    }

    /// The file of the federation that is called as its partner; nil for the caller's own.
    private var trust: String? { global.trust ?? (directory == nil ? EnvironmentVariable.trust.value : nil) }

    /// Whether the command calls another federation, as its partner.
    var callsAsPartner: Bool { trust != nil }

    /// The identity that calls are made with.
    func identity() throws -> IdentityDirectory {
        try given().identity ?? LocalLayout(named: directory).identity(named: "admin")
    }

    /// The options that lead another command to the same federation and identity, whatever its environment.
    func connectionArguments() throws -> [String] {
        let (endpoints, identity) = try given()
        let folder = directory ?? EnvironmentVariable.directory.value
        return endpoints.flatMap { ["--endpoint", "\($0)"] } + (identity.map { ["--identity", $0.path] } ?? [])
            + (folder.map { ["--dir", $0] } ?? []) + (trust.map { ["--trust", $0] } ?? [])
    }

    /// What the command line names, then the environment. `--dir` names a whole federation, so that no variable changes
    /// a part of it. `--trust` names another federation than the one whose endpoints the environment has.
    private func given() throws -> (endpoints: [ClientEndpoint], identity: IdentityDirectory?) {
        let isWhole = directory != nil
        let identity = global.identity ?? (isWhole ? nil : EnvironmentVariable.identity.value)
        var endpoints = try global.endpoint.map { try ClientEndpoint(typed: $0, in: "--endpoint") }
        if endpoints.isEmpty, !isWhole, global.trust == nil { endpoints = try EnvironmentVariable.endpoints() }
        return (endpoints, identity.map(IdentityDirectory.init))
    }
}

/// The variables that this program reads. Each stands for an option that is not given.
enum EnvironmentVariable: String, CaseIterable {
    case endpoint = "CLAVIGER_ENDPOINT"
    case identity = "CLAVIGER_IDENTITY"
    case directory = "CLAVIGER_DIR"
    case trust = "CLAVIGER_TRUST"
    case traceParent = "TRACEPARENT"

    private var meaning: String {
        switch self {
        case .endpoint: "--endpoint; separate several with commas"
        case .identity: "--identity"
        case .directory: "--dir, in commands about a federation"
        case .trust: "--trust; a command with that option itself ignores CLAVIGER_ENDPOINT"
        case .traceParent: "--traceparent; a malformed value is ignored"
        }
    }

    /// A line for each, for the help.
    static var list: String { allCases.map { "  \($0.rawValue): \($0.meaning)" }.joined(separator: "\n") }

    /// The addresses in `CLAVIGER_ENDPOINT`; none if it is not set.
    static func endpoints() throws -> [ClientEndpoint] {
        // An empty part is a mistake: without any endpoint the command would be about the local federation.
        let parts = endpoint.value?.split(separator: ",", omittingEmptySubsequences: false) ?? []
        return try parts.map { try ClientEndpoint(typed: String($0), in: endpoint.rawValue) }
    }

    /// Nil where it is not set, or empty.
    var value: String? { getenv(rawValue).flatMap { String(cString: $0).unlessEmpty } }
}

extension LocalLayout {
    /// The directory of an option, of the environment, or `.local`.
    init(named directory: String?) throws {
        try self.init(directory ?? EnvironmentVariable.directory.value ?? ".local")
    }
}
