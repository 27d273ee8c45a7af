import Raft

/// When a shard last did what it does by the clock, and when it must next.
struct Schedule {
    /// The time between two looks at deadlines.
    static let sweepInterval: UInt64 = 50_000_000
    /// Ticks that are made up for when a turn comes late.
    static let mostLateTicks: UInt64 = 3

    var lastTick: UInt64 = 0
    var lastSweep: UInt64 = 0
    var lastSecond: UInt64 = 0
    /// The first tick at which a group that is not quiescent has anything to do.
    var groupsDue = UInt64.max
    /// The first moment between two ticks that a group waits for.
    var timerDue = UInt64.max
    var nodeHeartbeatDue: UInt64 = 0
}

/// The shard sleeps until something is due, and counts the ticks of that time when it wakes.
extension ShardCore {
    /// Gives the groups the ticks that the shard meant to sleep through. They come before the turn's events and do
    /// nothing. Returns the ticks that come after them. Time that passed while the process was stopped is not made up
    /// for: a replica that slept must first hear from others before it thinks of an election.
    func catchUp() -> UInt64 {
        if schedule.lastTick == 0 { schedule.lastTick = now }
        let elapsed = (now - schedule.lastTick) / configuration.tick
        guard elapsed > 0 else { return 0 }
        let planned = (max(nextTurn, schedule.lastTick) - schedule.lastTick) / configuration.tick
        let idle = max(1, min(elapsed, planned)) - 1
        schedule.lastTick += elapsed * configuration.tick
        tick(idle)
        return min(elapsed - idle, Schedule.mostLateTicks)
    }

    /// Does what is due by the clock.
    func advance(by ticks: UInt64) {
        for group in touched.groups { wake(group) }
        if ticks > 0 {
            // Every group that is not quiescent is touched now, and says anew when it is due.
            schedule.groupsDue = .max
            tick(ticks)
        }
        runTimers()
        if now - schedule.lastSweep >= Schedule.sweepInterval {
            schedule.lastSweep = now
            sweepDeadlines()
        }
        if now - schedule.lastSecond >= 1_000_000_000 {
            schedule.lastSecond = now
            onceASecond()
        }
    }

    /// Ends a turn.
    func planNextTurn() {
        if now >= schedule.nodeHeartbeatDue {
            schedule.nodeHeartbeatDue = now + configuration.nodeHeartbeatInterval
            if configuration.quiesces { sendNodeHeartbeats() }
        }
        schedule.timerDue = .max
        for group in touched.groups where group.stopped == nil && !group.quiescence.isQuiescent {
            schedule.groupsDue = min(schedule.groupsDue, due(group))
            // Such groups stay touched until then.
            schedule.timerDue = min(schedule.timerDue, group.candidacyAt ?? .max, group.commitNotices.due ?? .max)
        }
    }

    private func tick(_ count: UInt64) {
        guard count > 0 else { return }
        for group in groups where !group.quiescence.isQuiescent && group.stopped == nil {
            for _ in 0..<count { group.core.tick() }
        }
    }

    /// The tick at which the group must be looked at again.
    private func due(_ group: ShardGroup) -> UInt64 {
        // No longer than between two heartbeats: so much of a stop of the process counts as time without them.
        var ticks = UInt64(min(group.core.ticksUntilDue, configuration.heartbeatTicks))
        let until = { [schedule, tick = configuration.tick] (time: UInt64) in
            time <= schedule.lastTick ? 1 : (time - schedule.lastTick + tick - 1) / tick
        }
        if group.core.leader != .none { ticks = min(ticks, until(group.lastRoundAt + configuration.freshnessInterval)) }
        if group.hasWaiters { ticks = min(ticks, until(schedule.lastSweep + Schedule.sweepInterval)) }
        return schedule.lastTick + ticks * configuration.tick
    }
}
