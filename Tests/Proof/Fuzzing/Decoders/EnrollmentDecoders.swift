import Authority
import Enrollment
import Files
import FoundationEssentials
import Identity
import Signer
import SwiftProtobuf
import Topology

/// What a signer reads in order to enroll pods and machines.
enum EnrollmentDecoders {
    static let all = [callers, machineProof]

    private static let machine = SPIFFEID.node(trustDomain: "d", region: "eu-west", name: "first")
    private static let otherMachine = SPIFFEID.node(trustDomain: "d", region: "eu-west", name: "second")

    private static let callers = FuzzedDecoder(
        "signer-callers", from: "an operator's file", shape: .text,
        seeds: {
            VaultDecoders.seeds(
                """
                operators: [people/ann]
                clusters:
                  aws:
                    serviceAccounts:
                      issuer: https://kubernetes.test
                      audience: claviger-signer
                      keys: aws.jwks
                      names:
                        keys/eu-1: [{name: region/eu-west/node/eu-1, dns: [eu-1.test], addresses: [10.0.0.1]}]
                        shop/till: [workload/till/*]
                """)
        },
        examine: { input in
            let files = ["callers": VaultDecoders.text(input), "aws.jwks": LoginDecoders.webKeys]
            let file = try? SignerCallers(path: "callers", trustDomain: "d") { path in
                files[path].map(Result.success) ?? .failure(LocatedError(path, "is missing"))
            }
            guard let file else { return .refused }
            for name in ["spiffe://d/operator/ann", "spiffe://d/signer"] + (file.operators ?? []) {
                let identity = try SPIFFEID(name)
                if file.grants.contains(where: { $0.covers(identity) }) { throw FuzzFinding("the file gives \(name)") }
            }
            return .accepted
        })

    /// The input is the proof as a message.
    private static let machineProof = FuzzedDecoder(
        "machine-proof", from: "a caller of a signer", hasFixedSeeds: false,
        seeds: {
            let folder = IdentityDirectory("\(FileManager.default.temporaryDirectory.path)/claviger-\(UUID())")
            defer { try? FileManager.default.removeItem(atPath: folder.path) }
            try CertificateAuthority.create(trustDomain: "d").issue(machine).save(to: folder)
            let proof = try MachineProof(
                signing: "request", for: machine, certificateFile: folder.certificatePath, keyFile: folder.keyPath)
            var request = Claviger_V1_EnrollRequest()
            request.machine.certificate = Data(proof.certificate)
            request.machine.signature = Data(proof.signature)
            return [try request.machine.serializedBytes()]
        },
        examine: { input in
            var request = Claviger_V1_EnrollRequest()
            guard (try? request.machine.merge(serializedBytes: input)) != nil else { return .refused }
            let proof = MachineProof(
                certificate: Array(request.machine.certificate), signature: Array(request.machine.signature))
            guard proof.signer(of: "request", for: machine) != nil else { return .refused }
            guard proof.signer(of: "request", for: otherMachine) == nil, proof.signer(of: "other", for: machine) == nil
            else { throw FuzzFinding("a proof also serves another name or request") }
            return .accepted
        })
}
