import Glibc

/// Notices that files which belong together have changed, and reports once what becomes of each change.
///
/// `FollowedFiles` is the usual way to use it. A program uses the watch itself if it has to wait for a verdict.
package struct FileWatch: Sendable {
    /// The time between two looks of a program that keeps running.
    package static let interval = Duration.seconds(5)
    /// How long new content must stay the same. Half of a token, or the first of two authorities, looks valid.
    private static let settlingMicroseconds: UInt32 = 100_000

    private let subject: String
    private let paths: @Sendable () -> [String]
    private let report: FileNews.Report
    private var inForce: FileVersions
    private var refusal: (versions: FileVersions, problem: String)?

    /// Make it before the files are first read, so that no change is missed. `paths` is asked at each look.
    package init(_ subject: String, at paths: @escaping @Sendable () -> [String], report: @escaping FileNews.Report) {
        self.subject = subject
        self.paths = paths
        self.report = report
        inForce = FileVersions(of: paths())
    }

    /// Why the files on disk are not the ones in force; nil if they are.
    package var problem: String? { refusal?.problem }

    /// Files that are worth reading, to be answered with `adopt` or `refuse`. It blocks.
    ///
    /// Refused files are offered again, because a certificate's time may come. What came from a pipe never changes.
    package mutating func change() -> FileVersions? {
        guard inForce.stream == nil else { return nil }
        let found = FileVersions(of: paths())
        guard found != inForce else {
            refusal = nil
            return nil
        }
        if found != refusal?.versions {
            usleep(Self.settlingMicroseconds)
            guard isCurrent(found) else { return nil }
        }
        guard let stream = found.stream else { return found }
        refuse(found, because: "\(stream): is a pipe or a device; put a regular file there")
        return nil
    }

    /// Whether the files are still these. It blocks.
    package func isCurrent(_ versions: FileVersions) -> Bool { FileVersions(of: paths()) == versions }

    /// Notes that the files are in force.
    package mutating func adopt(_ versions: FileVersions) {
        inForce = versions
        refusal = nil
        report(FileNews(of: subject, problem: nil))
    }

    /// Notes that the files cannot be used.
    package mutating func refuse(_ versions: FileVersions, because problem: String) {
        let isNews = versions != refusal?.versions
        refusal = (versions, problem)
        if isNews { report(FileNews(of: subject, problem: problem)) }
    }

    /// Has the next refusal reported, even if it was before.
    package mutating func forgetRefusal() { refusal = nil }
}
