/// What the nodes have told a signer just now.
package struct FederationReport: Sendable {
    /// A node of the directory.
    package struct Member: Sendable {
        package let region: String
        /// False for a node that a topology has added, and that has never started.
        package let hasRun: Bool

        package init(region: String, hasRun: Bool) {
            self.region = region
            self.hasRun = hasRun
        }
    }

    /// Why no node has described the federation; nil if one has.
    package var silence: String?
    /// Whether nodes run, and do not let the signer ask them.
    package var isRefused = false
    /// By name.
    package var members: [String: Member] = [:]
    /// By region.
    package var jurisdictions: [String: [String]] = [:]
    /// Keys and names. Nil unless a quorum has confirmed them.
    package var revoked: Set<String>?
    /// Empty unless a quorum has confirmed them to a node of 0.4 or later.
    package var operators: Set<String> = []
    /// The nodes that have refused the signer's certificate, in order.
    package var distrusting: [String] = []

    package init() {}

    /// Why `revoked` is nil.
    var lackOfRevocations: String {
        "the signer cannot get the revocation list from " + (silence.map { "any node: \($0)" } ?? "a quorum of nodes")
    }

    /// Why a certificate of the signer's authority would shut its holder out of some nodes.
    var distrust: String? {
        distrusting.isEmpty
            ? nil : "the signer's authority is not trusted yet by \(distrusting.joined(separator: ", "))"
    }
}
