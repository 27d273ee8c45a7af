import Addressing
import Administration
import ArgumentParser
import Authority
import CertificateJobs
import Enrollment
import Identity
import Logging
import ProgramSupport
import Sovereignty
import Telemetry
import Topology

extension AuthorityCommand {
    struct Enroll: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "enroll",
            abstract: "Gets the certificate of a pod or a control-plane machine from a signer, without a join token.",
            discussion: "The command generates the key in --identity. It succeeds without the signer if a valid "
                + "identity of that name is already there.")

        @OptionGroup var options: GlobalOptions

        @Option(
            help: ArgumentHelp("The address of the signer.", valueName: "host:port"), transform: HostPort.init(option:))
        var signer: HostPort

        @Option(name: .customLong("ca"), help: ArgumentHelp("The ca.pem of the signer's authority.", valueName: "file"))
        var authorityFile: String

        @Option(help: ArgumentHelp("The SPIFFE ID to request.", valueName: "uri"), transform: { try SPIFFEID($0) })
        var name: SPIFFEID

        @Option(help: ArgumentHelp("The token of the pod's service account.", valueName: "file"))
        var tokenFile: String?

        @Option(help: ArgumentHelp("A client certificate of the authority of the cluster's etcd.", valueName: "file"))
        var machineCertificate: String?

        @Option(help: ArgumentHelp("The key of --machine-certificate.", valueName: "file"))
        var machineKey: String?

        @Option(
            help: ArgumentHelp(
                "How long to retry while the signer or the nodes do not answer, up to a day.", valueName: "duration"),
            transform: DurationParser.seconds)
        var wait: Int?

        @Flag(help: "Keeps running, renews the certificate when it is due, and follows the signer's authorities.")
        var follow = false

        @Option(
            help: ArgumentHelp(
                "With --follow: the time between two requests to the signer. (default: 60)", valueName: "seconds"),
            transform: DurationParser.seconds)
        var interval: Int?

        func validate() throws {
            _ = try credential()
            guard follow || interval == nil else { throw ValidationError("--interval requires --follow") }
            if let interval, !(1...3600).contains(interval) {
                throw ValidationError("--interval: \(interval) is not in the range 1 to 3600")
            }
            guard (0...86_400).contains(wait ?? 0) else { throw ValidationError("--wait: specify at most a day") }
        }

        func run() async throws {
            let directory = try options.identityDirectory()
            let enrollment = try IdentityEnrollment(
                of: name, into: directory, signer: signer, authorityFile: authorityFile, credential: credential())
            guard !follow else { return try await keep(enrollment) }
            let outcome = try await enrollment.run(waiting: .seconds(wait ?? 0)) { Console.complain("waiting: \($0)") }
            switch outcome {
            case .issued: try options.report(directory)
            case .current: try options.report(directory, note: "not due yet")
            case .kept(let reason):
                Console.complain("warning: \(reason)")
                try options.report(directory, note: "the present certificate stays")
            }
        }

        private func keep(_ enrollment: IdentityEnrollment) async throws {
            LogBootstrap.start(level: .notice)
            let logger = Logger(label: "enroll")
            do {
                try await Interruption.guarding { [wait, interval] in
                    logger.notice("enrollment started", metadata: [LogKey.programVersion: "\(ProgramVersion.reported)"])
                    if let wait {
                        let outcome = try await enrollment.run(waiting: .seconds(wait)) {
                            logger.warning("waiting", metadata: [LogKey.errorReason: "\($0)"])
                        }
                        if case .issued = outcome { logger.notice("certificate issued") }
                    }
                    await enrollment.follow(every: .seconds(interval ?? 60), logger: logger)
                }
            } catch is CommandFailure {
                logger.notice("enrollment stopped")
            }
        }

        private func credential() throws -> EnrollmentCredential {
            switch (tokenFile, machineCertificate, machineKey) {
            case (let token?, nil, nil): return .token(file: token)
            case (nil, let certificate?, let key?): return .machine(certificateFile: certificate, keyFile: key)
            default: throw ValidationError("specify either --token-file, or --machine-certificate and --machine-key")
            }
        }
    }

    struct Unpin: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unpin", abstract: "Lets a node that has lost its key enroll with a new one.",
            discussion: "Run this command where the signer runs. The signer needs no restart.")

        @OptionGroup var options: GlobalOptions
        @Argument(help: "The name of the node.") var node: String

        @Option(help: ArgumentHelp("The signer's --state, or its --ca if it has none.", valueName: "dir"))
        var state: String

        private struct Result: Encodable {
            let node: String
            @Nullable var formerKey: String?
        }

        func validate() throws {
            guard NameRules.isName(node) else { throw ValidationError("'\(node)' is not the name of a node") }
        }

        func run() throws {
            let former = try NodePinStore(state: state).release(node)
            let advice = former.map { "; if somebody may have the former key, run 'claviger ca revoke --key \($0)'" }
            try Output(options.output).item(
                Result(node: node, formerKey: former),
                text: "the next key that enrolls as \(node) gets the name\(advice ?? "")")
        }
    }
}
