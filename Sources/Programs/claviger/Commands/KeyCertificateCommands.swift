import Administration
import ArgumentParser
import ClientAPI
import KeyJobs

private let certificatesFeature = "certificates of keys"

extension KeyCommand {
    /// `claviger key set-certificate`
    struct SetCertificate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-certificate",
            abstract: "Stores an X.509 certificate with the version whose public key it has, for PKCS #11.")

        @OptionGroup var key: KeyOptions

        @Argument(help: ArgumentHelp("The certificate in PEM or DER. Of a chain, the first counts.", valueName: "file"))
        var file: String

        func run() async throws {
            let certificate = try KeyCertificateFile(file)
            let answer = try await key.federation.use(needing: certificatesFeature) {
                try await certificate.store(with: key.name, by: $0)
            }
            try key.print(answer, saying: "stored")
        }
    }

    /// `claviger key remove-certificate`
    struct RemoveCertificate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove-certificate", abstract: "Removes the X.509 certificate of a version.")

        @OptionGroup var key: KeyOptions

        @Option(help: ArgumentHelp("The default is the primary one.", valueName: "n"))
        var version: UInt32?

        func validate() throws {
            guard version != 0 else { throw ValidationError("--version: versions are counted from 1") }
        }

        func run() async throws {
            let answer = try await key.federation.use(needing: certificatesFeature) {
                try await $0.removeKeyCertificate(of: key.name, version: version ?? 0)
            }
            try key.print(answer, saying: "removed")
        }
    }
}

extension KeyOptions {
    private struct CertificateChange: Encodable {
        let key: String
        let version: UInt32
    }

    fileprivate func print(_ answer: Claviger_V1_KeyCertificateResponse, saying outcome: String) throws {
        try federation.output.item(
            CertificateChange(key: answer.name, version: answer.version),
            text: "the certificate of version \(answer.version) of \(answer.name) is \(outcome)")
    }
}
