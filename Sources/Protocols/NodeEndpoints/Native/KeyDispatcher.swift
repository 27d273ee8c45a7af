package import KeyOperations
import NIOCore
import Synchronization
package import UnaryGRPC

/// Gives each call of `KeyHandler` a task. Short writes run on their connection's event loop, so that they pass one
/// other thread only, the shard's; making a key pair leaves it for the worker pool. Other calls run on the task pool.
package final class KeyDispatcher: UnaryService {
    private static let mostCalls = 256
    /// Beyond `mostCalls` a connection with few calls is still served, so that no flood shuts it out.
    private static let reserve = (ofConnection: 8, inAll: 1024)
    /// Longer requests would hold up the loop's other calls while they are decoded and checked.
    private static let mostBytesOnLoop = 4096

    private let handler: KeyHandler
    private let running = Mutex<(inAll: Int, byConnection: [UInt64: Int])>((0, [:]))

    package init(service: KeyService, metrics: OperationMetrics) {
        handler = KeyHandler(service: service, metrics: metrics)
    }

    package var methods: [String] { handler.methods }

    package func handle(_ call: UnaryCall) {
        let connection = call.peer.number
        guard begin(on: connection) else {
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
            end(on: connection)
        }
        call.onCancel { task.cancel() }
    }

    private func begin(on connection: UInt64) -> Bool {
        running.withLock { running in
            let own = running.byConnection[connection] ?? 0
            guard running.inAll < (own < Self.reserve.ofConnection ? Self.reserve.inAll : Self.mostCalls) else {
                return false
            }
            running.inAll += 1
            running.byConnection[connection] = own + 1
            return true
        }
    }

    private func end(on connection: UInt64) {
        running.withLock { running in
            let own = running.byConnection[connection] ?? 1
            running.inAll -= 1
            running.byConnection[connection] = own > 1 ? own - 1 : nil
        }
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
