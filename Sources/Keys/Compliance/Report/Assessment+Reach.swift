import KeyModel

/// What was taken away, and what may serve all the same.
extension Assessment {
    var stillServing: Report.Table {
        Report.Table(
            "stillServing", ["key", "state", "kind", "subject", "until", "meaning"],
            note: "What may still serve of versions that are out of use, and of publications that have ended. Without "
                + "a date it does not end by itself. A disabled key and a floor have no date of their own, so their "
                + "caches count from this report. Holders, Kubernetes clusters and wrapped answers are left out: "
                + "`claviger key show` names those too.", forEach: keys
        ) { key, row in
            var reach = Reach(now: now, rule: state.rule, lifecycle: state.lifecycle)
            reach.longestCacheAge = key.longestCacheAge(tenant: tenants[key.tenant])
            for remainder in reach.remainders(after: .keyState(key, only: nil)) {
                row([
                    .text(key.name.description), .text(key.status(at: now).text), .text(remainder.kind.rawValue),
                    .unlessEmpty(remainder.subject), .date(remainder.until), .text(remainder.text),
                ])
            }
        }
    }

    var revokedNames: Report.Table {
        Report.Table(
            "revokedNames", ["principal", "since", "reason"],
            note: "The names that only this placement refuses. A report on one tenant has those of its users and "
                + "roles, and a partial report has none. `claviger ca revoked` lists those of the federation.",
            of: source.revocations.filter { isReported(principal: $0.subject) }
        ) { [.text($0.subject), .date($0.revokedAt), .unlessEmpty($0.reason)] }
    }
}
