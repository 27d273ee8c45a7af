import KeyModel
import Sovereignty

/// The policies of a child token. A child never has more than its parent.
struct TokenNarrowing {
    /// Every token shows this name. It allows nothing, even if a policy has it.
    static let defaultPolicy = "default"
    /// Clients ask for this name when they want every right.
    private static let rootPolicy = "root"

    /// The policies that alone may allow; nil for all.
    let policies: [String]?
    private(set) var warnings: [String] = []

    /// `ownName` is the name of the parent's user or role, and `exists` says whether the placement has a policy.
    init(asked: [String], parent: [String]?, ownName: String, exists: (String) -> Bool) throws(KMSError) {
        guard !asked.isEmpty else {
            policies = parent
            return
        }
        let names = try Self.checked(asked)
        if let parent {
            guard names.allSatisfy(parent.contains) else {
                throw KMSError(.invalidRequest, "child policies must be subset of parent")
            }
            policies = names
            return
        }
        // A policy of that name narrows like any other, so that nobody gets more than they have asked for.
        guard !names.contains(ownName) || exists(ownName) else {
            policies = nil
            if names.count > 1 {
                warnings = ["\"\(ownName)\" is the name of the token's user or role, so the child is not narrowed"]
            }
            return
        }
        guard !names.contains(Self.rootPolicy) || exists(Self.rootPolicy) else {
            throw KMSError(.invalidRequest, "there are no root tokens: omit the policies for a child with all rights")
        }
        policies = names
        warnings = names.filter { !exists($0) }.map { "Policy \"\($0)\" does not exist" }
    }

    /// The names in order, each once, without `default`.
    static func checked(_ names: [String]) throws(KMSError) -> [String] {
        let areWellFormed = names.allSatisfy { NameRules.isPrintable($0, 1...LoginLimits.nameBytes) }
        guard names.count <= LoginLimits.policiesOfToken, areWellFormed else {
            throw KMSError(
                .invalidRequest,
                "a token has at most \(LoginLimits.policiesOfToken) policies, whose names have 1 to "
                    + "\(LoginLimits.nameBytes) printable ASCII characters")
        }
        return Set(names).subtracting([defaultPolicy]).sorted()
    }
}
