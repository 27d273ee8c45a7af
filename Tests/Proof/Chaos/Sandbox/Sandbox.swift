import CChaos
import Files
import Glibc
package import TestSupport

/// A process tree in its own namespaces for processes, mounts, network and System V IPC. Its processes cannot outlive
/// it, and its mounts and settings do not show outside. Files, users and the host name are the machine's.
///
/// The tree's pid 1 reaps orphans and ends with the program; the kernel then kills the rest. The kernel also kills pid
/// 1 when its creator ends, in whatever way.
package enum Sandbox {
    /// Has the PID namespace outside, so that a copied environment alone does not mean to be inside.
    private static let mark = "CLAVIGER_SANDBOX_OUTSIDE"

    /// Whether this process is in a sandbox that `enter` made.
    package static let isInside: Bool = {
        guard let outside = getenv(mark), let here = linkTarget("/proc/self/ns/pid") else { return false }
        return String(cString: outside) != here
    }()

    /// Passes `runName` to the program inside.
    private static let nameVariable = "CLAVIGER_SANDBOX_NAME"

    /// Six letters that tell this run of the program from others on the machine. They are the same inside the sandbox
    /// that it enters.
    package static let runName: String = {
        if isInside, let inherited = getenv(nameVariable) { return String(cString: inherited) }
        let letters = (0..<6).map { _ in UInt8.random(in: UInt8(ascii: "a")...UInt8(ascii: "z")) }
        return String(decoding: letters, as: UTF8.self)
    }()

    /// The reason why no sandbox can be made; nil if it can, or if this process is in one.
    package static func obstacle() -> String? { found }

    /// Found by making an empty one.
    private static let found: String? = {
        if isInside { return nil }
        return problem(of: claviger_sandbox_run(nil, nil, nil, false))
    }()

    /// Runs this program again in a sandbox, with the same arguments, and waits for its end. Call it first, on a thread
    /// that does not end and before there are others.
    ///
    /// Returns nil inside, where the program goes on. Outside it returns the status to exit with: that of the inner
    /// program, or 128 and the number of the signal that ended it. SIGINT, SIGTERM and SIGHUP are passed on to it.
    ///
    /// Throws if the system refuses.
    package static func enter() throws(TestFailure) -> Int32? {
        if isInside { return nil }
        guard let outside = linkTarget("/proc/self/ns/pid") else {
            throw TestFailure("sandbox", "/proc is not there: \(SystemError.privilegePhrase())")
        }
        // The program's path shows in lists of processes. The link also works if the file is gone.
        let link = "/proc/self/exe"
        let target = linkTarget(link)
        let executable = target.flatMap { access($0, X_OK) == 0 ? $0 : nil } ?? link
        let others = standingEnvironment().filter { !$0.hasPrefix(mark + "=") && !$0.hasPrefix(nameVariable + "=") }
        let environment = others + ["\(mark)=\(outside)", "\(nameVariable)=\(runName)"]
        return try execute(executable, CommandLine.arguments, environment, forward: true)
    }

    /// Runs a program in a sandbox and waits for the end of all its processes. Returns its exit status, or 128 and the
    /// number of the signal that ended it. It has this process's standard streams, and its environment unless
    /// `environment` has `NAME=VALUE`.
    ///
    /// The kernel kills it when the calling thread ends. Throws if the system refuses or the program cannot be
    /// executed.
    package static func run(
        executable: String, arguments: [String], environment: [String]? = nil
    ) throws(TestFailure) -> Int32 {
        try execute(executable, [executable] + arguments, environment ?? standingEnvironment(), forward: false)
    }

    private static func execute(
        _ executable: String, _ arguments: [String], _ environment: [String], forward: Bool
    ) throws(TestFailure) -> Int32 {
        var arguments: [UnsafeMutablePointer<CChar>?] = arguments.map { strdup($0) }
        var environment: [UnsafeMutablePointer<CChar>?] = environment.map { strdup($0) }
        defer { for text in arguments + environment { free(text) } }
        arguments.append(nil)
        environment.append(nil)
        let result = claviger_sandbox_run(executable, arguments, environment, forward)
        if let problem = problem(of: result) {
            let isProgram = result.stage == CLAVIGER_SANDBOX_EXECUTE
            throw TestFailure(isProgram ? executable : "sandbox", problem)
        }
        return result.status
    }

    private static func problem(of result: claviger_sandbox_result) -> String? {
        let what: String
        switch result.stage {
        case CLAVIGER_SANDBOX_NOTHING: return nil
        case CLAVIGER_SANDBOX_PREPARE: what = "no pipe can be made"
        case CLAVIGER_SANDBOX_CLONE: what = "no process can be made in namespaces of its own"
        case CLAVIGER_SANDBOX_MOUNTS: what = "its mounts cannot be kept from the machine's"
        case CLAVIGER_SANDBOX_PROC: what = "/proc cannot be mounted for its processes"
        case CLAVIGER_SANDBOX_LOOPBACK: what = "its loopback device cannot be set up"
        case CLAVIGER_SANDBOX_FORK: what = "no process can be made"
        case CLAVIGER_SANDBOX_EXECUTE: return "cannot be executed: \(SystemError.phrase(for: result.error))"
        default: what = "it failed"
        }
        return "\(what): \(SystemError.privilegePhrase(for: result.error))"
    }

    private static func standingEnvironment() -> [String] {
        var found: [String] = []
        var next = environ
        while let text = next.pointee {
            found.append(String(cString: text))
            next += 1
        }
        return found
    }

    static func linkTarget(_ path: String) -> String? {
        var bytes = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count = bytes.withUnsafeMutableBytes { bytes in
            guard let base = bytes.bindMemory(to: CChar.self).baseAddress else { return -1 }
            return readlink(path, base, bytes.count)
        }
        return count > 0 ? String(decoding: bytes.prefix(count), as: UTF8.self) : nil
    }
}
