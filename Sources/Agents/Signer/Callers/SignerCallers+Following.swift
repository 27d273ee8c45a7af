import Files
import Synchronization

extension SignerCallers {
    /// Reads the file of `--callers`, and the files that it names.
    static func follow(_ path: String, trustDomain: String, report: @escaping FileNews.Report) throws(LocatedError)
        -> FollowedFiles<SignerCallers>
    {
        let reader = RecordingReader(path: path, trustDomain: trustDomain)
        // The watch has to know all files before the reading that counts.
        if !FileVersions.isStream(path) { _ = try reader.read() }
        return try FollowedFiles(
            "file of callers", at: { reader.paths }, report: report,
            load: { () throws(LocatedError) in try reader.read() })
    }
}

/// Remembers which files the last reading has opened, whether it could use them or not.
private final class RecordingReader: Sendable {
    private let path: String
    private let trustDomain: String
    private let opened = Mutex<[String]>([])

    init(path: String, trustDomain: String) {
        self.path = path
        self.trustDomain = trustDomain
    }

    var paths: [String] { [path] + opened.withLock { $0 } }

    func read() throws(LocatedError) -> SignerCallers {
        var files: [String] = []
        defer { opened.withLock { [files] in $0 = files } }
        return try SignerCallers(path: path, trustDomain: trustDomain) { file in
            files.append(file)
            return Result { () throws(LocatedError) in
                try TextFile.read(file, limit: SignerCallers.fileLimit, droppingMark: true)
            }
        }
    }
}
