/// Closes requests for approval that would undo the end of a publication or of a partner. Several operators can each
/// have an approval for the same change, and using one leaves the others open.
extension KeyStateMachine {
    static func closeRequests<Table: KeyTable>(toPublish name: KeyName, to partner: String, in table: inout Table) {
        let summary = ApprovalGate.summary(ofPublishing: name, to: partner)
        for request in table.approvalRequests() where request.summary == summary { table.remove(request) }
    }

    /// Does nothing unless the resource that was deleted is a partner. Policies name its trust domain, so a request to
    /// add that under another name would bring its callers back too.
    static func closeRequests<Table: KeyTable>(afterDeleting resource: Resource, in table: inout Table) {
        guard resource.id.kind == .partner else { return }
        let trustDomain = Partner(body: resource.body)?.trustDomain
        for request in table.approvalRequests() {
            let addsItsDomain = trustDomain.map(request.addsPartner(ofTrustDomain:)) ?? false
            if addsItsDomain || request.partner == resource.id.name { table.remove(request) }
        }
    }

    /// The writes that a recovery has lost may have used any of these approvals, and then ended what it allowed.
    static func closeRequestsAboutPartners<Table: KeyTable>(in table: inout Table) {
        for request in table.approvalRequests() where request.partner != nil { table.remove(request) }
    }
}

extension ApprovalRequest {
    fileprivate func addsPartner(ofTrustDomain trustDomain: String) -> Bool {
        let beginning = "  " + Partner.beginningOfFacts(trustDomain: trustDomain)
        return partner != nil && text.split(separator: "\n").contains { $0.hasPrefix(beginning) }
    }

    /// The partner that the request would add, renew, or publish a key to. No name in these summaries has a space.
    fileprivate var partner: String? {
        let words = summary.split(separator: " ").map(String.init)
        if words.count == 5, words[0] == "publish" { return words[4] }
        guard words.count == 3, words[0] == "create" || words[0] == "replace", words[1] == "partner" else { return nil }
        return words[2].filter { $0 != "\"" }
    }
}
