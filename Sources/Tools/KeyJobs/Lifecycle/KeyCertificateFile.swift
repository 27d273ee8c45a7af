import Administration
package import ClientAPI
import Glibc
import KeyFormats
import ProgramSupport
import TextArmor
import TimeFormats

/// An X.509 certificate that is to be stored with a version of a key.
package struct KeyCertificateFile {
    private let der: [UInt8]
    private let fields: CertificateFields

    /// Reads PEM or DER. Of a chain, the first certificate counts.
    package init(_ file: String) throws {
        let bytes = try Input.read(file)
        let der = PEMText(repairing: bytes).blocks.first { $0.label == "CERTIFICATE" }?.bytes ?? bytes
        // A private key that is given by mistake must not travel.
        guard let fields = CertificateFields(der: der) else {
            throw CommandFailure(
                "\(file) has no X.509 certificate in PEM or DER of at most \(CertificateFields.maximumBytes) bytes")
        }
        self.der = der
        self.fields = fields
    }

    /// Stores it with the version whose public key it has.
    package func store(with key: String, by client: FailoverClient) async throws -> Claviger_V1_KeyCertificateResponse {
        let answer = try await client.setKeyCertificate(der, of: key)
        await warn(storedAs: answer, asking: client)
        return answer
    }

    /// A certificate may be expired, or be for another version than the primary one. Either is more often last year's
    /// file than an intention.
    private func warn(storedAs answer: Claviger_V1_KeyCertificateResponse, asking client: FailoverClient) async {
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
