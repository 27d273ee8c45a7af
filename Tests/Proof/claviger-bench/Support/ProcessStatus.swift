import Files

/// What /proc/PID/status says of a process (proc(5)).
enum ProcessStatus {
    /// Resident memory, in millions of bytes.
    static func residentMegabytes(of pid: Int32) throws -> Double { try megabytes("VmRSS", of: pid) }

    /// The most resident memory since the process began, in millions of bytes.
    static func peakMegabytes(of pid: Int32) throws -> Double { try megabytes("VmHWM", of: pid) }

    private static func megabytes(_ name: String, of pid: Int32) throws -> Double {
        guard let kibibytes = Double(try field(name, of: "\(pid)").prefix { $0.isNumber }) else {
            throw BenchFailure("the memory of process \(pid) is not known")
        }
        return kibibytes * 1024 / 1e6
    }

    /// The numbers of the cores that this process may run on.
    static func allowedCores() throws -> [Int] {
        try field("Cpus_allowed_list", of: "self").split(separator: ",").flatMap { range -> [Int] in
            let ends = range.split(separator: "-").compactMap { Int($0) }
            guard let first = ends.first, let last = ends.last, first <= last else { return [] }
            return Array(first...last)
        }
    }

    private static func field(_ name: String, of process: String) throws -> Substring {
        let path = "/proc/\(process)/status"
        let lines = try TextFile.read(path, limit: 1 << 16).split(separator: "\n")
        guard let line = lines.first(where: { $0.hasPrefix("\(name):") }) else {
            throw BenchFailure("\(path) has no \(name)")
        }
        return line.dropFirst(name.count + 1).drop(while: \.isWhitespace)
    }
}
