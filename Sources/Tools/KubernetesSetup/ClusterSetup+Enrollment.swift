package import Addressing
import Files
import Identity
import X509

extension ClusterSetup {
    /// How the static pod gets the plugin's certificate by itself.
    package struct Enrollment: Sendable {
        /// The client certificate with which kubeadm's API servers call etcd, whether that runs beside them or not.
        package static let standardCertificate = "/etc/kubernetes/pki/apiserver-etcd-client.crt"
        package static let standardKey = "/etc/kubernetes/pki/apiserver-etcd-client.key"

        let signer: HostPort
        /// In PEM.
        let authorities: String
        /// Absolute paths on each machine.
        let machineCertificate: String
        let machineKey: String

        /// Reads the signer's authority. Only its certificates are kept, so the files of the setup get no secret.
        package init(
            signer: HostPort, authorityFile: String, trustDomain: String, machineCertificate: String, machineKey: String
        ) throws {
            let bundle = try TrustBundle(path: authorityFile)
            guard bundle.certificates.allSatisfy({ CertificateSummary($0).isAuthority }) else {
                throw LocatedError(authorityFile, "contains a certificate that is not a CA certificate")
            }
            if let foreign = bundle.foreignAuthorities(to: trustDomain).first {
                throw LocatedError(authorityFile, "the authority \(foreign) does not belong to \(trustDomain)")
            }
            self.signer = signer
            authorities = try bundle.pem()
            self.machineCertificate = machineCertificate
            self.machineKey = machineKey
        }
    }

    private var signerAuthorityPath: String { "\(settings.folder)/signer-ca.pem" }
    private var callersPath: String { "\(settings.folder)/signer-callers.yaml" }
    private var etcdAuthorityFile: String { "\(settings.cluster)-etcd.pem" }

    func files(of enrollment: Enrollment) -> [File] {
        let callers = """
            # For `claviger ca serve --callers`. The machines of the cluster \(settings.cluster) may get these names.
            clusters:
              \(quoted(settings.cluster)):
                machines:
                  etcdAuthority: \(quoted(etcdAuthorityFile))
                  names: \(list([Self.namePrefix(settings) + (settings.machine ?? "*")]))

            """
        return [File(path: signerAuthorityPath, text: enrollment.authorities), File(path: callersPath, text: callers)]
    }

    var callersStep: Step {
        Step(
            id: "callers", place: .authority,
            text:
                "Once for the cluster: add this file's entry to the signer's --callers. Put the certificate of etcd's "
                + "authority beside that file, as \(etcdAuthorityFile). kubeadm has it in "
                + "/etc/kubernetes/pki/etcd/ca.crt.",
            files: [callersPath])
    }

    /// The plugin starts once this container has ended.
    func initContainers(of enrollment: Enrollment) -> String {
        """
          initContainers:
            # It succeeds if the machine has a valid identity, even while the signer is away.
        \(container("enroll", of: enrollment, options: ["--wait", "10m"]))

        """
    }

    /// It follows the plugin in the list, so that `kubectl logs` shows the plugin.
    func renewer(of enrollment: Enrollment) -> String {
        container("renew", of: enrollment, options: ["--follow"]) + "\n"
    }

    /// Single files are mounted, because their folder also has the keys of the cluster's authorities.
    func volumes(of enrollment: Enrollment) -> String {
        """
            - name: identity
              hostPath: {path: \(quoted(identityFolder)), type: DirectoryOrCreate}
            - name: machine-certificate
              hostPath: {path: \(quoted(enrollment.machineCertificate)), type: File}
            - name: machine-key
              hostPath: {path: \(quoted(enrollment.machineKey)), type: File}

        """
    }

    private func container(_ name: String, of enrollment: Enrollment, options: [String]) -> String {
        let arguments = [
            ["ca", "enroll", "--identity", identityFolder],
            ["--signer", "\(enrollment.signer)", "--ca", signerAuthorityPath],
            ["--name", Self.identityPrefix(settings) + (settings.machine ?? "$(MACHINE)")],
            ["--machine-certificate", "/machine/certificate", "--machine-key", "/machine/key"], options,
        ]
        return """
                - name: \(name)
                  image: \(quoted(settings.image))
                  command: [claviger]
                  args:
            \(arguments.joined().map { "        - \(quoted($0))" }.joined(separator: "\n"))
                  env:
                    - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
                  securityContext:
                    runAsUser: 0
                    runAsGroup: 0
                    readOnlyRootFilesystem: true
                    allowPrivilegeEscalation: false
                    seccompProfile: {type: RuntimeDefault}
                    capabilities: {drop: [ALL]}
                  resources:
                    requests: {cpu: 10m, memory: 32Mi}
                    limits: {memory: 256Mi}
                  volumeMounts:
                    - {name: configuration, mountPath: \(quoted(settings.folder)), readOnly: true}
                    - {name: identity, mountPath: \(quoted(identityFolder))}
                    - {name: machine-certificate, mountPath: /machine/certificate, readOnly: true}
                    - {name: machine-key, mountPath: /machine/key, readOnly: true}
            """
    }
}
