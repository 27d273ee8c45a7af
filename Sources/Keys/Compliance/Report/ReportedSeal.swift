/// A seal of a holder, as that holder has described it. Only key services have more than a name and a kind.
package struct ReportedSeal: Hashable, Sendable {
    package let name: String
    package let kind: String
    package let key: String
    package let endpoint: String
    package let jurisdictions: [String]

    package init(name: String, kind: String, key: String, endpoint: String, jurisdictions: [String]) {
        self.name = name
        self.kind = kind
        self.key = key
        self.endpoint = endpoint
        self.jurisdictions = jurisdictions
    }
}
