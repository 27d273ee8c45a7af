package import ArgumentParser
import Glibc

/// A command that serves callers. SIGHUP does not end it, because tools that renew certificates send that signal.
package protocol ServerCommand: ParsableCommand {}

/// What signals do to a program that has no handler of its own, or none yet.
package enum Signals {
    /// The signals by which people and service managers end a program.
    private static let endings = [SIGHUP, SIGINT, SIGQUIT, SIGTERM]

    // SAFETY: set before the handler can use it, and never freed. A handler may take no lock.
    nonisolated(unsafe) private static var unfinishedFile: UnsafeMutablePointer<CChar>?
    // SAFETY: set before the command runs, while the program has one thread.
    nonisolated(unsafe) private static var isServer = false

    /// The signals that a command handles if it has to end in order.
    package static var stopRequests: [Int32] { isServer ? [SIGINT, SIGTERM] : [SIGINT, SIGTERM, SIGHUP] }

    /// The kernel drops each signal to process 1 of a pid namespace that has no handler, so that process gets one.
    static func prepare(for root: any ParsableCommand.Type) {
        if getpid() == 1 { handleEndings() }
        adapt(to: root)
        mask(SIG_UNBLOCK)
    }

    static func adapt(to command: any ParsableCommand.Type) {
        guard command is any ServerCommand.Type else { return }
        isServer = true
        signal(SIGHUP, SIG_IGN)
    }

    /// Removes the file if a signal ends the program.
    package static func removeAtEnd(_ file: String) {
        unfinishedFile = strdup(file)
        handleEndings()
    }

    /// For the thread that replaces the process by a program of ours. Signals then wait until that can handle them.
    package static func holdUntilNextProgram() { mask(SIG_SETMASK) }

    private static func mask(_ how: Int32) {
        var set = sigset_t()
        sigemptyset(&set)
        for number in endings { sigaddset(&set, number) }
        pthread_sigmask(how, &set, nil)
    }

    private static func handleEndings() {
        for number in endings {
            var former = sigaction()
            sigaction(number, nil, &former)
            // A signal that is ignored, as under nohup, stays ignored.
            guard former.__sigaction_handler.sa_handler == nil else { continue }
            signal(number) { Signals.end(by: $0) }
        }
    }

    /// The program still ends by the signal, so that its parent learns the cause. Process 1 cannot, and exits with the
    /// code that shells and container runtimes show for that signal.
    private static func end(by number: Int32) {
        if let unfinishedFile { unlink(unfinishedFile) }
        if getpid() == 1 { _exit(128 + number) }
        signal(number, SIG_DFL)
        // The program's worker threads block signals, so this one goes to the process.
        kill(getpid(), number)
    }
}
