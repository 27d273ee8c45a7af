import Administration
import ArgumentParser
import ClientAPI
import Glibc
import KeyFormats
import ProgramSupport
import TimeFormats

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
            let bytes = try Input.read(file)
            let der = PEMBlock.all(in: bytes).first { $0.label == "CERTIFICATE" }?.bytes ?? bytes
            // A private key that is given by mistake must not travel.
            guard let fields = CertificateFields(der: der) else {
                throw CommandFailure(
                    "\(file) has no X.509 certificate in PEM or DER of at most \(CertificateFields.maximumBytes) bytes")
            }
            let answer = try await key.federation.use(needing: certificatesFeature) { client in
                let answer = try await client.setKeyCertificate(der, of: key.name)
                await Self.warn(of: fields, storedAs: answer, asking: client)
                return answer
            }
            try key.print(answer, saying: "stored")
        }

        /// Both cases are allowed, but they are more often a file of last year than an intention.
        private static func warn(
            of fields: CertificateFields, storedAs answer: Claviger_V1_KeyCertificateResponse,
            asking client: FailoverClient
        ) async {
            // Times in this format sort as texts.
            if fields.notAfter < TimestampFormat.text(seconds: Int64(time(nil))) {
                Console.complain("warning: the certificate expired at \(fields.notAfter)")
            }
            guard let key = await client.keyIfVisible(answer.name), key.primaryVersion != answer.version else { return }
            Console.complain(
                "warning: programs do not see this certificate, because a token shows only the primary version, "
                    + "\(key.primaryVersion): have one issued for `claviger key public \(key.name)`")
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
