import CPlatform
import Glibc
import ProgramSupport
import Telemetry

/// Replaces this process by a fresh one of the same program, arguments and pid.
enum ProcessRestart {
    /// Does not return. Call after everything that must be on disk is there, and after all event loops have ended: the
    /// sockets that they accept do not close on exec by themselves, and one accepted after the call below would live on
    /// in the new process, where nobody answers on it.
    static func begin() -> Never {
        ProcessLog.flush()
        guard claviger_close_on_exec(3) == 0 else { end("the process's file descriptors cannot be closed") }
        Signals.holdUntilNextProgram()
        var arguments: [UnsafeMutablePointer<CChar>?] = CommandLine.arguments.map { strdup($0) }
        arguments.append(nil)
        execv("/proc/self/exe", arguments)
        end("the program cannot restart itself")
    }

    private static func end(_ problem: String) -> Never {
        ProcessLog.exit(75, after: "clavigerd: \(problem): \(String(cString: strerror(errno))); start it again\n")
    }
}
