package import Logging
import Telemetry
package import Transport

extension CertificateReminder {
    /// Logs that a certificate in force ends soon or has ended, if that is due. `subject` begins the sentence.
    package mutating func remind(of term: CertificateTerm, as subject: String, in logger: Logger) {
        guard let left = due(term) else { return }
        let metadata: Logger.Metadata = [
            LogKey.path: "\(term.file)", "ends": "\(CertificateTerm.text(term.ends))", "days.left": "\(left / 86_400)",
        ]
        if left > 0 {
            logger.warning("\(subject) expires soon", metadata: metadata)
        } else {
            logger.error("\(subject) has expired: nobody accepts it any more", metadata: metadata)
        }
    }
}
