import FoundationEssentials
import Glibc

/// From when to when a certificate is valid, and in which file it is. Times are seconds since 1970.
package struct CertificateTerm: Hashable, Sendable {
    /// Empty for a certificate that came from no file.
    package var file: String
    package var begins: Int64
    package var ends: Int64

    package init(file: String, begins: Int64, ends: Int64) {
        self.file = file
        self.begins = begins
        self.ends = ends
    }

    /// The clock of this machine.
    package static var now: Int64 { Int64(time(nil)) }

    /// Why the certificate cannot be used at a time; nil within its term.
    package func problem(at now: Int64 = CertificateTerm.now) -> ConnectionFailure.Cause? {
        if now >= ends { return .ownCertificateEnded(self, today: Self.day(now)) }
        return now < begins ? .ownCertificateNotBegun(self, today: Self.day(now)) : nil
    }

    /// For the middle of a sentence.
    var name: String { file.isEmpty ? "the certificate" : "the certificate \(file)" }

    /// A point in time as `2026-12-20T18:00:00Z`.
    package static func text(_ time: Int64) -> String {
        Date(timeIntervalSince1970: TimeInterval(time)).formatted(.iso8601)
    }

    /// The first second of the day: what is told of the clock does not change at every look.
    static func day(_ now: Int64) -> Int64 { now - now % 86_400 }
}

/// Says in time that a certificate ends: when a tenth of its term is left, at most 30 days, and each time when half of
/// what was left then has passed.
package struct CertificateReminder: Sendable {
    private var told: (term: CertificateTerm, left: Int64)?

    package init() {}

    /// The seconds that are left, if it is time to speak of them; zero once the certificate has ended.
    package mutating func due(_ term: CertificateTerm, at now: Int64 = CertificateTerm.now) -> Int64? {
        let left = max(0, term.ends - now)
        let first = min(30 * 86_400, (term.ends - term.begins) / 10)
        let next = told.flatMap { $0.term == term ? $0.left / 2 : nil } ?? first
        let isEnd = left == 0 && (told?.term != term || told?.left != 0)
        guard isEnd || left > 0 && left <= next else { return nil }
        told = (term, left)
        return left
    }
}
