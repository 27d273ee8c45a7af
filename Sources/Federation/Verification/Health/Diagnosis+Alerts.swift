/// The states for which monitoring/alerts.yaml has a rule of its own, with that rule's threshold. They add a finding
/// only while something is wrong, so that the command lines of earlier releases show a healthy node as before.
extension Diagnosis {
    mutating func examine(_ heads: NodeFacts.AuditHeads, of node: String) {
        if let fault = heads.fault {
            // A placement never takes a head of another log from the same replica. Only a new replica begins anew.
            add(
                .warning, .audit, node,
                "the audit log was lost, set back or damaged, so the node signs no more heads: \(fault)",
                advice: "put the audit files back, and restart the node. If they are lost, keep what is left as "
                    + "evidence, and check that 'claviger doctor --without REGION' passes and names no remnant. Then "
                    + "start the node without its folders 'store' and 'audit' (in Kubernetes, delete both of its "
                    + "volume claims and its pod), and run 'claviger node rejoin \(node)'")
        } else if heads.wait > 5 * Span.minute {
            add(
                .warning, .audit, node,
                "audit records have had no signed head for \(Span.text(heads.wait)), so a change of them is not found",
                advice: "give each placement of the node a majority; if all have one, the node's log says why")
        }
    }

    mutating func examineRenewal(of node: NodeFacts) {
        if node.renewalFailures > 0 {
            let requests = node.renewalFailures == 1 ? "request" : "\(node.renewalFailures) requests"
            add(
                .warning, .certificate, node.name,
                "its last \(requests) to the signer failed, so its certificate is not renewed",
                advice: "start the signer; if it runs, the logs of node and signer say why they do not agree")
        }
        if let days = node.authorityDaysLeft, days < 90 {
            add(
                .warning, .certificate, node.name,
                "the authority of its certificate \(days < 0 ? "has expired" : "expires in \(days) days")",
                advice: "roll over to a new authority, then remove the old one from ca.pem")
        }
    }

    mutating func examine(_ memory: NodeFacts.Memory, of node: String) {
        guard memory.resident > memory.limit / 4 * 3 else { return }
        add(
            .warning, .limits, node,
            "uses \(Self.size(memory.resident)) of the \(Self.size(memory.limit)) of memory that it may have",
            advice: "raise MemoryMax or the pod's memory limit, or add memory: the node is ended at its limit")
    }

    mutating func examineWatches(of placement: NodeFacts.Placement, at node: String) {
        let name = placement.name
        if let epochs = placement.epochs { examine(epochs, of: name) }
        for departure in placement.departures {
            add(
                .warning, .compliance, name, "fails \(departure.check) (\(departure.count)): \(departure.meaning)",
                advice: "bring the placement back to what was declared; 'claviger report residency \(name)' and "
                    + "'claviger report keys \(name)' name the subjects", placement: name)
        }
        guard placement.flaggedPrincipals > 0 else { return }
        let callers = placement.flaggedPrincipals == 1 ? "1 caller" : "\(placement.flaggedPrincipals) callers"
        add(
            .warning, .anomaly, name, "\(node) flags \(callers) for unusual use of the placement's keys",
            advice: "run 'claviger audit search \(name) --action anomaly'; if nobody expected that use, take the "
                + "caller's access away, and otherwise wait until the flag expires", placement: name)
    }
}
