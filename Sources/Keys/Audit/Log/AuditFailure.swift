import SQLite

/// What a failed write means for the log.
enum AuditFailure: Hashable, Sendable {
    /// Wait for space.
    case noSpace
    /// Try again.
    case transient(String)
    /// The kernel may have dropped what it could not write and report success next time (Rebello et al., USENIX ATC
    /// 2020): the process must end, and read its disk anew at the next start.
    case fatal(String)

    init(_ error: any Error) {
        switch error {
        case let error as SQLiteError: self.init(database: error)
        case let error as AuditError:
            switch error {
            case .noSpace: self = .noSpace
            case .damaged: self = .fatal(error.description)
            default: self = .transient(error.description)
            }
        default: self = .transient("unexpected error of type \(type(of: error))")
        }
    }

    private init(database error: SQLiteError) {
        // The message may quote SQL and paths but no values: arguments are not in it.
        let text = "\(error.code): \(error.message)"
        switch error.code.primary {
        case .full: self = .noSpace
        case .ioError:
            // The shared memory file cannot grow: the disk is full.
            self = error.code == .ioErrorInSharedMemorySize ? .noSpace : .fatal(text)
        case .corrupt, .notADatabase: self = .fatal(text)
        default: self = .transient(text)
        }
    }

    /// What the callers of the batch are told.
    var error: AuditError {
        switch self {
        case .noSpace: .noSpace
        case .transient(let reason), .fatal(let reason): .unavailable(reason)
        }
    }
}
