import Synchronization

/// Follows files for code that reads them at each use, such as for each request or each run of a schedule.
package final class FileMemory: Sendable {
    private struct Entry {
        let files: any Sendable
        let look: @Sendable (_ isAsked: Bool) -> Void
    }

    /// Set while a command repeats its work. A command that runs once has nothing to remember.
    @TaskLocal package static var current: FileMemory?

    private let report: FileNews.Report
    /// By a subject and its paths. Those come from options, so there are few.
    private let entries = Mutex<[[String]: Entry]>([:])

    package init(report: @escaping FileNews.Report) { self.report = report }

    /// What `load` makes of the files now, or else what it made of the last good ones. It throws only as long as no
    /// files were good. It blocks.
    package func read<Value: Sendable, Failure: Error>(
        _ subject: String, at paths: [String], load: @escaping @Sendable () throws(Failure) -> Value
    ) throws(Failure) -> Value {
        try follow(subject, at: paths, load: load).value
    }

    /// As `read`, by the task's memory. Without one, it only calls `load`.
    package static func read<Value: Sendable, Failure: Error>(
        _ subject: String, at paths: [String], load: @escaping @Sendable () throws(Failure) -> Value
    ) throws(Failure) -> Value {
        guard let current else { return try load() }
        return try current.read(subject, at: paths, load: load)
    }

    /// As `read`, for a caller that also asks whether the files on disk are refused.
    package func follow<Value: Sendable, Failure: Error>(
        _ subject: String, at paths: [String], load: @escaping @Sendable () throws(Failure) -> Value
    ) throws(Failure) -> FollowedFiles<Value> {
        try keep([subject] + paths) { () throws(Failure) in
            try FollowedFiles(subject, at: { paths }, report: report, load: load)
        }
    }

    /// The files that are kept under a name, after a look at them. The first use makes them.
    package func keep<Value: Sendable, Failure: Error>(
        _ name: [String], make: () throws(Failure) -> FollowedFiles<Value>
    ) throws(Failure) -> FollowedFiles<Value> {
        if let known = entries.withLock({ $0[name]?.files }) as? FollowedFiles<Value> {
            known.look()
            return known
        }
        let files = try make()
        let entry = Entry(files: files) { files.look(isAsked: $0) }
        entries.withLock { $0[name] = entry }
        return files
    }

    /// Looks at all files that were read so far. It blocks.
    package func look(isAsked: Bool) {
        for entry in entries.withLock({ Array($0.values) }) { entry.look(isAsked) }
    }
}
