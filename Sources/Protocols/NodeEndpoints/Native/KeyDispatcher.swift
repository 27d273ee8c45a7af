package import KeyOperations
import NIOCore
import Synchronization
package import UnaryGRPC

/// Gives each call of `KeyHandler` a task. Short writes run on their connection's event loop, so that they pass one
/// other thread only, the shard's; making a key pair leaves it for the worker pool. Other calls run on the task pool.
package final class KeyDispatcher: UnaryService {
    private static let mostCalls = 256
    /// Longer requests would hold up the loop's other calls while they are decoded and checked.
    private static let mostBytesOnLoop = 4096

    private let handler: KeyHandler
    private let running = Atomic(0)

    package init(service: KeyService, metrics: OperationMetrics) {
        handler = KeyHandler(service: service, metrics: metrics)
    }

    package var methods: [String] { handler.methods }

    package func handle(_ call: UnaryCall) {
        guard running.add(1, ordering: .relaxed).newValue <= Self.mostCalls else {
            running.subtract(1, ordering: .relaxed)
            return call.fail(GRPCStatus(.resourceExhausted, "too many calls at a time", wasProcessed: false))
        }
        let isShort = handler.isShortWrite(call) && call.message.readableBytes <= Self.mostBytesOnLoop
        let executor = isShort ? call.loop.state(LoopExecutor.self) { LoopExecutor(call.eventLoop) } : nil
        let task = Task(executorPreference: executor) { [self] in
            do throws(GRPCStatus) {
                call.respond(try await handler.handle(call))
            } catch {
                call.fail(error)
            }
            running.subtract(1, ordering: .relaxed)
        }
        call.onCancel { task.cancel() }
    }
}

/// Runs tasks on an event loop. They must not block.
private final class LoopExecutor: TaskExecutor {
    private let loop: any EventLoop

    init(_ loop: any EventLoop) { self.loop = loop }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
