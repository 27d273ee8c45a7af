package import AuditFormats
package import ClientAPI

/// Verifies the logs at the nodes against their signed heads.
package enum AuditVerification {
    /// Keys that were saved count in the place of those that nodes show; saved heads count beside theirs.
    package static func verdicts(
        on sources: [AuditSource], by client: FailoverClient, heads: [SignedHead] = [], keys: [HeadKey] = []
    ) async throws -> [HeadVerdict] {
        let sources = sources.filter { !$0.placement.isEmpty }
        let found = try await HeadEvidence(of: sources, fresh: true, by: client)
        var verdicts: [HeadVerdict] = []
        for source in sources {
            let own = (heads + found.heads).filter {
                HeadStatement(text: $0.statement).map { $0.placement == source.placement } ?? true
            }
            do {
                var verifier = try HeadVerifier(
                    heads: own, keys: keys.isEmpty ? found.keys : keys, node: source.node)
                try await read(source, by: client, into: &verifier)
                verdicts += verifier.verdicts()
            } catch  where error is ClientError || error is EvidenceError {
                verdicts.append(HeadVerdict(node: source.node, placement: source.placement, fault: "\(error)"))
            }
        }
        return verdicts
    }

    private static func read(_ source: AuditSource, by client: FailoverClient, into verifier: inout HeadVerifier)
        async throws
    {
        var probe = AuditSource.Request()
        probe.limit = 1
        // What is hidden would look removed.
        guard try await !source.page(probe, by: client).page.partial else {
            throw CommandFailure(
                "heads prove only complete logs, so nothing was examined: verifying placement "
                    + "\(source.placement) requires readAudit for every tenant and key")
        }
        var first = AuditSource.Request()
        var kept = AuditSource.Request()
        first.limit = 1
        kept.conditions.action = HeadStatement.action
        for request in [first, kept] {
            try await source.read(request, by: client) { records in
                for record in records { verifier.survey(record.stored, of: source.node) }
                return request.limit == 0 || records.isEmpty
            }
        }
        verifier.endSurvey()
        try await source.read(AuditSource.Request(), by: client) { records in
            for record in records { verifier.check(record.stored, of: source.node) }
            return true
        }
    }
}
