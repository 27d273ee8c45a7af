import Dispatch
import Files
import Glibc
import NIOPosix

/// When a server looks at its files.
package enum FileLooks {
    /// Calls `look` at each interval and at each SIGHUP, one call at a time, until cancelled. `isAsked` tells SIGHUP.
    package static func run(every interval: Duration = FileWatch.interval, _ look: (_ isAsked: Bool) async -> Void)
        async
    {
        // A look that hangs on a disk lets no long queue build up.
        let (occasions, continuation) = AsyncStream.makeStream(of: Bool.self, bufferingPolicy: .bufferingNewest(4))
        let queue = DispatchQueue(label: "claviger.files")
        let hangups = DispatchSource.makeSignalSource(signal: SIGHUP, queue: queue)
        hangups.setEventHandler { continuation.yield(true) }
        let pause = DispatchTimeInterval.milliseconds(Int(interval / .milliseconds(1)))
        let timer = DispatchSource.makeTimerSource(queue: queue)
        timer.schedule(deadline: .now() + pause, repeating: pause)
        timer.setEventHandler { continuation.yield(false) }
        hangups.activate()
        timer.activate()
        for await isAsked in occasions where !Task.isCancelled { await look(isAsked) }
        hangups.cancel()
        timer.cancel()
    }

    /// Reading files and parsing certificates blocks, so it has no place among the tasks that serve calls.
    package static func offLoop(_ body: @escaping @Sendable () -> Void) async {
        try? await NIOThreadPool.singleton.runIfActive(body)
    }
}
