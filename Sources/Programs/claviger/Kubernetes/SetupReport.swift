import Administration
import KubernetesSetup

/// What `claviger kubernetes setup` prints.
struct SetupReport: Encodable {
    struct Provider: Encodable {
        let key: String
        let resources: [String]
        let provider: String
        let socketName: String
        let socket: String
        let policy: String
    }

    let cluster: String
    let identity: String
    @Nullable var requestedKey: String?
    let providers: [Provider]
    let files: [SetupFolder.Entry]
    let steps: [ClusterSetup.Step]

    init(_ setup: ClusterSetup, result: SetupFolder.Result) {
        cluster = setup.settings.cluster
        identity = setup.identityName
        providers = setup.keys.map {
            Provider(
                key: $0.key, resources: $0.resourceNames, provider: $0.providerName, socketName: $0.socketName,
                socket: setup.socketPath(of: $0), policy: setup.policyName(of: $0))
        }
        files = result.files
        steps = setup.steps(needsCertificate: result.requestedKey != nil)
        requestedKey = result.requestedKey
    }

    /// - Parameter enrolls: whether the static pod gets the certificate.
    func text(enrolls: Bool) -> String {
        var lines = files.map { "\($0.written ? "wrote" : "kept ") \($0.path)" }
        let signed = requestedKey.map { "request of \(identity), key \($0)" } ?? "\(identity) has its certificate"
        lines.append(enrolls ? "the static pod enrolls as \(identity)" : signed)
        lines.append("")
        lines.append(
            Output.table(
                ["resources", "key", "provider"],
                providers.map { [$0.resources.joined(separator: ","), $0.key, $0.provider] }))
        let spreading =
            enrolls
            ? "Put these files on each control-plane machine. They contain no secret."
            : "Run this command on each control-plane machine, with the same keys."
        lines += ["", "\(spreading) The next steps are:"]
        for (index, step) in steps.enumerated() {
            lines += ["", "\(index + 1). \(Self.heading(of: step.place))"] + Self.wrapped(step.text)
            lines += step.files.map { "     copy to the working directory: \($0)" }
            lines += step.commands.map { "     \($0)" }
            lines += step.flags.map { "     flag: \($0)" }
            lines += step.mounts.map { "     mount, read-only and at the same path: \($0)" }
        }
        return lines.joined(separator: "\n")
    }

    private static func wrapped(_ text: String) -> [String] {
        var lines = ["  "]
        for word in text.split(separator: " ") {
            if lines[lines.count - 1].count + word.count >= 100 { lines.append("  ") }
            lines[lines.count - 1] += " \(word)"
        }
        return lines
    }

    private static func heading(of place: ClusterSetup.Step.Place) -> String {
        switch place {
        case .machine: "On this machine"
        case .authority: "At the certificate authority"
        case .operator: "Once for the cluster, as an operator"
        }
    }
}
