import Glibc
import TimeFormats

/// The validity period of a certificate, and the file that contains it. Times are seconds since 1970.
package struct CertificateTerm: Hashable, Sendable {
    /// Empty for a certificate that was not read from a file.
    package var file: String
    package var begins: Int64
    package var ends: Int64

    package init(file: String, begins: Int64, ends: Int64) {
        self.file = file
        self.begins = begins
        self.ends = ends
    }

    /// The current time on this machine.
    package static var now: Int64 { Int64(time(nil)) }

    /// Returns why the certificate cannot be used at a time, or nil within its validity period.
    package func problem(at now: Int64 = CertificateTerm.now) -> ConnectionFailure.Cause? {
        if now >= ends { return .ownCertificateEnded(self, today: Self.startOfDay(now)) }
        if now < begins { return .ownCertificateNotBegun(self, today: Self.startOfDay(now)) }
        return nil
    }

    /// How a message refers to the certificate in the middle of a sentence.
    var name: String { file.isEmpty ? "the certificate" : "the certificate \(file)" }

    /// Formats a time as `2026-12-20T18:00:00Z`.
    package static func text(_ time: Int64) -> String { TimestampFormat.text(seconds: time) }

    /// Messages give only the day of the clock, so that repeated failures have equal texts.
    static func startOfDay(_ time: Int64) -> Int64 { time - time % 86_400 }
}
