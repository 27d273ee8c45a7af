import Addressing

extension ClusterSetup {
    /// Something that the operator does after the files are written.
    package struct Step: Sendable, Encodable {
        /// Where, and how often, a step is done.
        package enum Place: String, Sendable, Encodable {
            /// On the control-plane machine for which the files were written.
            case machine
            /// On the machine of the certificate authority.
            case authority
            /// Once for the cluster, by an operator of the federation.
            case `operator`
        }

        /// Stays the same when the text is reworded, for scripts.
        package let id: String
        package let place: Place
        package let text: String
        /// Public files that the commands expect in their working directory.
        package var files: [String] = []
        package var commands: [String] = []
        /// What to add to the command line of kube-apiserver.
        package var flags: [String] = []
        /// Folders that kube-apiserver must see under the same path.
        package var mounts: [String] = []
    }

    /// The steps in their order.
    ///
    /// - Parameter needsCertificate: false if this machine's request has already been signed and accepted.
    package func steps(needsCertificate: Bool) -> [Step] {
        let last = apiServerSteps + finalSteps
        guard settings.enrollment == nil else { return [callersStep] + keySteps + [pluginStep] + last }
        return (needsCertificate ? certificateSteps : []) + keySteps + [pluginStep, renewalStep] + last
    }

    private var certificateSteps: [Step] {
        let signed = "\(settings.cluster)-\(settings.machine ?? "machine").pem"
        return [
            Step(
                id: "sign", place: .authority,
                text:
                    "Sign the request. CA is the authority's folder. Compare the key's fingerprint with the one above.",
                files: [requestPath],
                commands: [
                    "claviger ca sign --ca \"$CA\" --request request.pem --uri \(identityName) --out \(signed)"
                ]),
            Step(
                id: "accept", place: .machine, text: "Install the certificate.", files: [signed],
                commands: ["claviger ca accept \(signed) --identity \(identityFolder)"]),
        ]
    }

    private var keySteps: [Step] {
        [
            Step(
                id: "keys", place: .operator,
                text: "Create each key that does not exist yet. A policy must give you `manage` for it.",
                commands: keys.map { "claviger key create \($0.key)" }),
            Step(
                id: "policies", place: .operator,
                text: "Let the plugins use the keys. These policies are this cluster's own, and replace no others.",
                files: keys.map { "\(settings.folder)/\(policyFile(of: $0))" },
                commands: keys.map { "claviger policy put \($0.placement) \(policyName(of: $0)) \(policyFile(of: $0))" }
            ),
            Step(
                id: "backup", place: .operator,
                text: "Back up each key's placement. Without the keys, nobody can read etcd or its snapshots."),
        ]
    }

    private var pluginStep: Step {
        let sign =
            probeAddress.map { "http://\($0)/readyz answers ok" } ?? "each key has a socket in \(settings.socketFolder)"
        return Step(
            id: "plugin", place: .machine, text: "Start the plugin. It works when \(sign).",
            commands: ["install -D -m 600 \(podPath) \(settings.manifestFolder)/claviger-kms-plugin.yaml"])
    }

    private var renewalStep: Step {
        guard settings.signer != nil else {
            return Step(
                id: "renewal", place: .machine,
                text: "Plan the certificate's renewal, or run setup again with --signer to get a timer for it.")
        }
        let stem = "\(settings.folder)/\(renewalUnit)"
        return Step(
            id: "renewal", place: .machine, text: "Try the renewal of the certificate, and schedule it.",
            commands: [
                "install -m 644 \(stem).service \(stem).timer /etc/systemd/system",
                "systemctl start \(renewalUnit).service",
                "systemctl enable --now \(renewalUnit).timer",
            ])
    }

    private var apiServerSteps: [Step] {
        let flag = "--encryption-provider-config="
        let mounts = [apiServerFolder, settings.socketFolder]
        guard settings.isRunning else {
            return [
                Step(
                    id: "encrypt", place: .machine, text: "Start kube-apiserver with this flag and these folders.",
                    flags: [flag + encryptionPath], mounts: mounts)
            ]
        }
        return [
            Step(
                id: "read", place: .machine,
                text: "If the cluster has other providers, add them to both files in \(apiServerFolder). Restart "
                    + "kube-apiserver with this flag and these folders, so that it can read what others will write.",
                flags: [flag + readingPath], mounts: mounts),
            Step(
                id: "encrypt", place: .machine,
                text: "Only when every API server has done the previous step: change the flag, and restart again.",
                flags: [flag + encryptionPath], mounts: mounts),
        ]
    }

    private var finalSteps: [Step] {
        let names = keys.map(\.key)
        let resources = keys.flatMap(\.resourceNames)
        // Only the API server knows what a wildcard covers. Without --resource, the command finds that out.
        let selection = resources.contains { $0.hasPrefix("*") } ? [] : resources.map { "--resource \($0)" }
        let recorded = names.map { "--record-key \($0)" }.joined(separator: " ")
        return [
            Step(
                id: "rewrite", place: .operator,
                text: "When every API server uses the keys, encrypt the objects that were stored before. The command "
                    + "uses your kubeconfig. If it cannot find every API server, name each with --api-server URL.",
                commands: ["claviger kubernetes rewrite \((names + selection).joined(separator: " "))"]),
            Step(
                id: "record", place: .operator,
                text: "Check what etcd contains, and protect the key versions that the cluster needs. ETCD is the URL "
                    + "of a member. For TLS, add --etcd-ca, --etcd-cert and --etcd-key.",
                commands: ["claviger kubernetes inspect --etcd \"$ETCD\" --record \(settings.cluster) \(recorded)"]),
        ]
    }
}
