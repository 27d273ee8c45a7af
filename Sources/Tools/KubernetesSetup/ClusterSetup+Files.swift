import Addressing

extension ClusterSetup {
    /// A file to write. None contains a secret.
    package struct File: Sendable {
        package let path: String
        package let text: String
    }

    /// All files but those of the identity.
    package var files: [File] {
        var files = keys.map { File(path: "\(settings.folder)/\(policyFile(of: $0))", text: policy(for: $0)) }
        files.append(File(path: pluginPath, text: pluginConfiguration))
        files.append(File(path: podPath, text: pod))
        files.append(File(path: encryptionPath, text: encryptionConfiguration(encrypts: true)))
        if settings.isRunning { files.append(File(path: readingPath, text: encryptionConfiguration(encrypts: false))) }
        if let enrollment = settings.enrollment { return files + self.files(of: enrollment) }
        return files + (settings.signer.map(renewalUnits) ?? [])
    }

    private func policy(for key: KeyAssignment) -> String {
        let principals = list([Self.identityPrefix(settings) + "*"])
        let selectors = "{tenant: \(quoted(key.tenant)), name: \(quoted(key.name))}"
        return """
            # Lets the plugins of the cluster \(settings.cluster) use the key \(key.key).
            statements:
              - id: describe
                effect: allow
                principals: \(principals)
                actions: [describeKey]
                keys: \(selectors)
              - id: wrap-seeds
                effect: allow
                principals: \(principals)
                actions: [encrypt, decrypt]
                keys: \(selectors)
                # Only ciphertexts of a plugin have this entry in their context.
                when: [{key: kubernetes.io/key-id, present: true}]

            """
    }

    private var pluginConfiguration: String {
        var lines = [
            "# For `claviger-kms-plugin --config`.",
            "identity: \(quoted(identityFolder))",
            "trustDomain: \(quoted(settings.trustDomain))",
            "endpoints:",
        ]
        lines += settings.endpoints.map { "  - \(quoted("\($0)"))" }
        if !settings.regions.isEmpty { lines.append("regions: \(list(settings.regions))") }
        lines.append("balance: region")
        if let address = settings.metricsAddress { lines.append("metricsAddress: \(quoted("\(address)"))") }
        if let address = settings.healthAddress { lines.append("healthAddress: \(quoted("\(address)"))") }
        lines += [
            "# Only the API server's user may call the plugin.",
            "socketMode: 0600",
            "socketOwner: \(settings.apiServerUser)",
            "allowedUIDs: [\(settings.apiServerUser)]",
            "sockets:",
        ]
        for key in keys {
            lines.append("  - name: \(quoted(key.socketName))")
            lines.append("    socket: \(quoted(socketPath(of: key)))")
            lines.append("    key: \(quoted(key.key))")
        }
        return text(lines)
    }

    /// An API server writes with the first provider, and reads with all.
    private func encryptionConfiguration(encrypts: Bool) -> String {
        var lines = ["apiVersion: apiserver.config.k8s.io/v1", "kind: EncryptionConfiguration", "resources:"]
        for key in keys {
            let kms = [
                "      - kms:",
                "          apiVersion: v2",
                "          # Every stored object carries this name, so never change it. The key is \(key.key).",
                "          name: \(quoted(key.providerName))",
                "          endpoint: \(quoted("unix://\(socketPath(of: key))"))",
                "          timeout: 3s",
            ]
            let purpose = encrypts ? "Reads objects that are not encrypted yet." : "New objects stay unencrypted."
            let plaintext = ["      # \(purpose)", "      - identity: {}"]
            lines += ["  - resources: \(list(key.resourceNames))", "    providers:"]
            lines += encrypts ? kms + plaintext : plaintext + kms
        }
        return text(lines)
    }

    private var pod: String {
        """
        # A static pod. It uses no Secret, ServiceAccount or cluster DNS, so that it runs before the API server does.
        apiVersion: v1
        kind: Pod
        metadata:
          name: claviger-kms-plugin
          namespace: kube-system
          labels: {app.kubernetes.io/name: claviger-kms-plugin}
        spec:
          hostNetwork: true
          dnsPolicy: Default
          automountServiceAccountToken: false
          priorityClassName: system-node-critical
          # The kubelet does not look up the class of a static pod.
          priority: 2000001000
          terminationGracePeriodSeconds: 15
        \(settings.enrollment.map(initContainers) ?? "")  containers:
            - name: plugin
              image: \(quoted(settings.image))
              command: [claviger-kms-plugin]
              args: \(list(["--config", pluginPath]))
        \(probes)      securityContext:
                runAsUser: 0
                runAsGroup: 0
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                seccompProfile: {type: RuntimeDefault}
                capabilities: {drop: [ALL], add: [CHOWN, FOWNER]}
              resources:
                requests: {cpu: 50m, memory: 64Mi}
                limits: {memory: 512Mi}
              volumeMounts:
                - {name: configuration, mountPath: \(quoted(settings.folder)), readOnly: true}
                - {name: sockets, mountPath: \(quoted(settings.socketFolder))}
        \(settings.enrollment.map(renewer) ?? "")  volumes:
            - name: configuration
              hostPath: {path: \(quoted(settings.folder)), type: Directory}
            - name: sockets
              hostPath: {path: \(quoted(settings.socketFolder)), type: DirectoryOrCreate}
        \(settings.enrollment.map(volumes) ?? "")
        """
    }

    /// Empty if the plugin has no port.
    private var probes: String {
        guard let address = probeAddress else { return "" }
        let target = "host: \(quoted(address.host)), port: \(address.port)"
        return text([
            "      # This probe passes while the federation is away, because a restart would not help.",
            "      livenessProbe:",
            "        httpGet: {\(target), path: /livez}",
            "        timeoutSeconds: 5",
            "        failureThreshold: 6",
            "      readinessProbe:",
            "        httpGet: {\(target), path: /readyz}",
            "        timeoutSeconds: 5",
        ])
    }

    /// Where a program on the machine reaches the plugin's probes.
    var probeAddress: HostPort? {
        guard let address = settings.healthAddress ?? settings.metricsAddress else { return nil }
        guard HostKind(address.host) == .unspecified else { return address }
        return HostPort(host: address.host.contains(":") ? "::1" : "127.0.0.1", port: address.port)
    }

    /// Without enrollment, a timer on the machine renews the certificate.
    private func renewalUnits(signer: HostPort) -> [File] {
        // To systemd, a percent sign begins a specifier. The zone of an IPv6 address has one.
        let address = "\(signer)".split(separator: "%").joined(separator: "%%")
        let service = """
            [Unit]
            Description=Renewal of the Claviger plugin's certificate
            Wants=network-online.target
            After=network-online.target

            [Service]
            Type=oneshot
            ExecStart=claviger ca renew --identity \(identityFolder) --signer \(address) --if-due
            TimeoutStartSec=2min
            NoNewPrivileges=yes
            ProtectSystem=strict
            ReadWritePaths=\(identityFolder)

            """
        let timer = """
            [Unit]
            Description=Hourly check of the Claviger plugin's certificate

            [Timer]
            OnCalendar=hourly
            RandomizedDelaySec=10min

            [Install]
            WantedBy=timers.target

            """
        let stem = "\(settings.folder)/\(renewalUnit)"
        return [File(path: "\(stem).service", text: service), File(path: "\(stem).timer", text: timer)]
    }

    /// Without quotes, YAML reads `no` and `1e3` as other things than text, and `*.` not at all. No checked setting
    /// contains a quote or a backslash.
    func quoted(_ value: String) -> String { "\"\(value)\"" }

    func list(_ values: [String]) -> String { "[\(values.map(quoted).joined(separator: ", "))]" }

    private func text(_ lines: [String]) -> String { lines.map { "\($0)\n" }.joined() }
}
