package import Addressing
import Sovereignty
import Topology

/// The files and steps that connect one control-plane machine to its keys. Nothing here touches a disk or a node.
///
/// Only the identity depends on the machine, so all machines of a cluster get equal files from equal settings.
package struct ClusterSetup: Sendable {
    /// What the operator has chosen. Errors name the options of `claviger kubernetes setup`.
    package struct Settings: Sendable {
        package var cluster = ""
        /// Nil, with `enrollment`, for the name that the kubelet has for each machine.
        package var machine: String?
        package var keys: [KeyAssignment] = []
        package var trustDomain = ""
        package var endpoints: [HostPort] = []
        /// The hosts of the topology's nodes, which the endpoints need not name.
        package var nodeHosts: [String] = []
        /// Nearest first.
        package var regions: [String] = []
        package var image = ""
        /// The three folders are absolute paths without a slash at the end.
        package var folder = ""
        package var socketFolder = ""
        package var manifestFolder = ""
        package var apiServerUser: UInt32 = 0
        package var metricsAddress: HostPort?
        package var healthAddress: HostPort?
        /// The signer of a timer that renews the certificate.
        package var signer: HostPort?
        /// Nil if a person has the first certificate signed.
        package var enrollment: Enrollment?
        /// Whether API servers already run without these keys.
        package var isRunning = false

        package init() {}
    }

    /// The policy's name must also have room for a prefix and a digest.
    private static let longestClusterName = 40
    private static let longestSocketPath = 107

    package let settings: Settings
    /// In the order of the EncryptionConfiguration.
    package let keys: [KeyAssignment]
    /// The identity of this machine's plugin; nil if each machine's pod completes the name.
    let identity: SPIFFEID?

    package init(_ settings: Settings) throws(SetupError) {
        self.settings = settings
        keys = try KeyAssignment.ordered(settings.keys)
        try Self.checkNames(settings)
        let uri = Self.identityPrefix(settings) + (settings.machine ?? "")
        do {
            identity = settings.machine == nil ? nil : try SPIFFEID(uri)
        } catch {
            throw SetupError("'\(uri)' is not a SPIFFE ID; check --trust-domain and --machine")
        }
        try checkPaths()
    }

    /// What is allowed, but probably not meant.
    package var warnings: [String] {
        var warnings: [String] = []
        if !keys.contains(where: { $0.resources.contains(where: \.coversSecrets) }) {
            warnings.append("no key encrypts secrets")
        }
        if let host = settings.nodeHosts.first(where: { $0.hasSuffix(".svc") || $0.contains(".svc.") }) {
            warnings.append(
                "the topology has a node at the Service \(host). If that is in this cluster, each would wait for the "
                    + "other after a power cut: never run nodes in a cluster whose Secrets they encrypt")
        }
        if Set(settings.endpoints).count == 1 {
            warnings.append("the plugin cannot start while its only endpoint is down; name a node in each cloud")
        }
        for endpoint in settings.endpoints where [".svc", ".cluster.local"].contains(where: endpoint.host.hasSuffix) {
            warnings.append("\(endpoint) needs a cluster's DNS, which the plugin does not use")
        }
        if let signer = settings.enrollment?.signer, [".svc", ".cluster.local"].contains(where: signer.host.hasSuffix) {
            warnings.append(
                "the signer at \(signer) needs a cluster's DNS, which the plugin does not use: give it a name outside, "
                    + "and never run it in a cluster whose Secrets the federation encrypts")
        }
        return warnings
    }

    /// The SPIFFE ID of the plugin, with `*` for the name of each machine.
    package var identityName: String { Self.identityPrefix(settings) + (settings.machine ?? "*") }
    package var identityFolder: String { "\(settings.folder)/identity" }
    package var requestPath: String { "\(identityFolder)/request.pem" }
    /// A folder of its own, so that the API server can mount it without the plugin's private key.
    package var apiServerFolder: String { "\(settings.folder)/apiserver" }
    var encryptionPath: String { "\(apiServerFolder)/encryption-configuration.yaml" }
    var readingPath: String { "\(apiServerFolder)/read-only-configuration.yaml" }
    var pluginPath: String { "\(settings.folder)/plugin.yaml" }
    var podPath: String { "\(settings.folder)/claviger-kms-plugin.pod.yaml" }
    var renewalUnit: String { "claviger-plugin-renew" }

    /// Where the plugin serves this key to the API server.
    package func socketPath(of key: KeyAssignment) -> String { "\(settings.socketFolder)/\(key.socketName).sock" }

    /// One policy for each cluster and key, so that storing it replaces no other rule.
    package func policyName(of key: KeyAssignment) -> String { "kubernetes-\(settings.cluster)-\(key.digest)" }

    func policyFile(of key: KeyAssignment) -> String { "policy-\(key.socketName).yaml" }

    /// It has more segments than `workload/NAME`, so a policy for `workload/*` gives the plugin nothing.
    static func namePrefix(_ settings: Settings) -> String { "workload/kubernetes/\(settings.cluster)/" }

    static func identityPrefix(_ settings: Settings) -> String {
        "spiffe://\(settings.trustDomain)/\(namePrefix(settings))"
    }

    private static func checkNames(_ settings: Settings) throws(SetupError) {
        guard NameRules.isName(settings.cluster), settings.cluster.utf8.count <= longestClusterName else {
            throw SetupError(
                "'\(settings.cluster)' is not a cluster's name: use 1 to \(longestClusterName) characters of a-z, 0-9 "
                    + "and -")
        }
        if let machine = settings.machine, !NameRules.isKeyPart(machine) {
            throw SetupError("'\(machine)' is not a machine's name: use --machine with a-z, 0-9, '-' and '.'")
        }
        guard SPIFFEID.isTrustDomain(settings.trustDomain) else {
            throw SetupError(
                "--trust-domain: '\(settings.trustDomain)' may contain only a-z, 0-9, '.', '-' and '_'"
                    + SPIFFEID.advice(onTrustDomain: settings.trustDomain))
        }
        if let region = settings.regions.first(where: { !NameRules.isName($0) }) {
            throw SetupError("--region: '\(region)' is not a region's name")
        }
        guard Set(settings.regions).count == settings.regions.count else {
            throw SetupError("--region: a region is given twice")
        }
        guard isPlain(settings.image, besides: "/._-:@") else {
            throw SetupError("--image: '\(settings.image)' is not an image, such as registry.example/claviger:0.4.0")
        }
    }

    private func checkPaths() throws(SetupError) {
        let folders = [
            ("--out", settings.folder), ("--socket-dir", settings.socketFolder),
            ("--manifest-dir", settings.manifestFolder),
        ]
        // A path becomes part of a URL, a systemd unit, a pod's arguments and shell commands. Each escapes differently.
        for (option, path) in folders where !Self.isPlain(path, besides: "/._-+@") {
            throw SetupError(
                "\(option): use a folder below / whose path has only letters, digits and /._-+@: '\(path)'")
        }
        let machineFiles = settings.enrollment.map {
            [("--machine-certificate", $0.machineCertificate), ("--machine-key", $0.machineKey)]
        }
        for (option, path) in machineFiles ?? [] where !Self.isPlain(path, besides: "/._-+@") {
            throw SetupError("\(option): use a file whose path has only letters, digits and /._-+@: '\(path)'")
        }
        for (index, (option, path)) in folders.enumerated() {
            for (otherOption, other) in folders[(index + 1)...] where Self.areNested(path, other) {
                throw SetupError("\(option) and \(otherOption) must be separate folders, and neither inside the other")
            }
        }
        if let path = keys.map(socketPath).first(where: { $0.utf8.count > Self.longestSocketPath }) {
            throw SetupError(
                "the socket's path \(path) has more than \(Self.longestSocketPath) bytes; use a shorter --socket-dir")
        }
    }

    private static func areNested(_ first: String, _ second: String) -> Bool {
        "\(first)/".hasPrefix("\(second)/") || "\(second)/".hasPrefix("\(first)/")
    }

    private static func isPlain(_ text: String, besides signs: String) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy {
                NameRules.isLowercaseOrDigit($0) || NameRules.isCapital($0) || signs.utf8.contains($0)
            }
    }
}
