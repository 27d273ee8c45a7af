import Administration
import ArgumentParser
import ClientAPI
import KeyFormats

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
            let bytes = try Input.read(file)
            let der = PEMBlock.all(in: bytes).first { $0.label == "CERTIFICATE" }?.bytes ?? bytes
            // A private key that is given by mistake must not travel.
            guard CertificateFields(der: der) != nil else {
                throw CommandFailure(
                    "\(file) has no X.509 certificate in PEM or DER of at most \(CertificateFields.maximumBytes) bytes")
            }
            try await key.changeCertificate(saying: "stored") { try await $0.setKeyCertificate(der, of: key.name) }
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
            try await key.changeCertificate(saying: "removed") {
                try await $0.removeKeyCertificate(of: key.name, version: version ?? 0)
            }
        }
    }
}

extension KeyOptions {
    private struct CertificateChange: Encodable {
        let key: String
        let version: UInt32
    }

    fileprivate func changeCertificate(
        saying outcome: String, _ call: (FailoverClient) async throws -> Claviger_V1_KeyCertificateResponse
    ) async throws {
        let answer = try await federation.use(needing: "certificates of keys", call)
        try federation.output.item(
            CertificateChange(key: answer.name, version: answer.version),
            text: "the certificate of version \(answer.version) of \(answer.name) is \(outcome)")
    }
}
