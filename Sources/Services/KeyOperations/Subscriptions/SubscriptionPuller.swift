import Cluster
package import KeyModel
import KeyReplication
import ServiceCore
import Synchronization

/// Pulls the copies of the placements that this node leads. Each partner has its own task, so that one that does not
/// answer delays no other.
package struct SubscriptionPuller: Sendable {
    /// What the pulls of one placement share.
    private final class Subscriber: Sendable {
        let runtime: PlacementRuntime
        let trigger: Trigger
        let progress: HolderProgress
        let schedule = Mutex(PullSchedule())

        init(_ runtime: PlacementRuntime, trigger: Trigger, rotations: RotationService) {
            self.runtime = runtime
            self.trigger = trigger
            progress = HolderProgress(of: runtime, rotations: rotations)
        }
    }

    private struct Job: Sendable {
        let subscriber: Subscriber
        let partner: String
    }

    private let rotations: RotationService
    private let transport: any PullTransport
    private let observe: @Sendable (_ problem: String?, _ partner: String, PlacementName) -> Void

    /// `observe` is told when pulls from a partner begin to fail, and with nil when they succeed again.
    package init(
        rotations: RotationService, transport: any PullTransport,
        observe: @escaping @Sendable (_ problem: String?, _ partner: String, PlacementName) -> Void
    ) {
        self.rotations = rotations
        self.transport = transport
        self.observe = observe
        PullSurvey.serve(at: rotations.core)
    }

    /// Works until cancelled.
    package func run() async {
        let (jobs, sink) = AsyncStream<Job>.makeStream()
        await withDiscardingTaskGroup { group in
            group.addTask {
                await rotations.core.controlEach(pause: PullSchedule.granularity) { runtime, trigger in
                    let subscriber = Subscriber(runtime, trigger: trigger, rotations: rotations)
                    return { plan(for: subscriber, into: sink) }
                }
                sink.finish()
            }
            for await job in jobs { group.addTask { await perform(job) } }
        }
    }

    private func plan(for subscriber: Subscriber, into sink: AsyncStream<Job>.Continuation) -> NextPass {
        let runtime = subscriber.runtime
        let mayPull = runtime.status.isLeader && runtime.view.rules.stage == nil && runtime.view.damage == nil
        let subscriptions = mayPull ? runtime.view.subscriptions.filter(\.pulls) : []
        runtime.pulls.keepProblems(of: Set(subscriptions.map(\.partner)))
        let (partners, wait) = subscriber.schedule.withLock { $0.takeDue(among: subscriptions, now: monotonicNow()) }
        for partner in partners { sink.yield(Job(subscriber: subscriber, partner: partner)) }
        return wait.map { .after(.nanoseconds($0)) } ?? .settled
    }

    private func perform(_ job: Job) async {
        let runtime = job.subscriber.runtime
        let pull = PartnerPull(core: rotations.core, runtime: runtime, transport: transport)
        let problem = await pull.run(from: job.partner, progress: job.subscriber.progress)
        guard !Task.isCancelled else { return }
        let wasFailing = runtime.pulls.contact(with: job.partner).problem != nil
        runtime.pulls.notePull(from: job.partner, problem: problem, now: monotonicNow())
        if wasFailing != (problem != nil) {
            observe(runtime.pulls.contact(with: job.partner).problem, job.partner, runtime.name)
        }
        job.subscriber.schedule.withLock { $0.finish(job.partner) }
        job.subscriber.trigger.fire()
    }
}
