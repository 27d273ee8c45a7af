package import ClientAPI
import Compliance
import KeyModel
import NIOCore
import ProgramSupport

/// A policy that is to be stored, in place of any with its name.
package struct PolicyChange {
    private let name: String
    /// Empty for a policy of the federation.
    private let placement: String
    private let document: String

    package init(_ name: String, in placement: String, document: String) {
        self.name = name
        self.placement = placement
        self.document = document
    }

    /// Stores the policy, and warns of what may serve although it allows less.
    ///
    /// - Parameter isStrict: refuses a policy with a statement that names an action which it cannot affect.
    package func store(expectedGeneration: UInt64, isStrict: Bool, by client: FailoverClient) async throws
        -> Claviger_V1_Policy
    {
        if isStrict { try await check(by: client) }
        let allowedNothing = await isKnownToAllowNothing(by: client)
        let policy = try await put(expectedGeneration: expectedGeneration, by: client)
        guard PolicyRow.mayTakeAccessAway(policy) else { return policy }
        // A forbid stops grants too, so they outlast only the end of a permission.
        let onlyAddsForbids = allowedNothing || policy.generation == 1
        let remainders = await client.remainders(afterPolicyOf: placement)
        remainders.filter { !onlyAddsForbids || $0.kind != Remainder.Kind.grants.rawValue }.warn()
        return policy
    }

    /// Warns of names in the document that match nobody, or that now leave their placement.
    package func warnOfNames(asking federation: some FederationConnector) async {
        PrincipalNames.warnOfWildcardsForDomains(in: document)
        if placement.isEmpty, PolicyRow.namesTenant(document) {
            Console.complain(
                "warning: this policy names a tenant, and every node and every backup now has it, in every "
                    + "jurisdiction: use names without a tenant for work on the federation")
        }
        await federation.warnOfOtherTrustDomains(in: document, placements: placement.isEmpty ? [] : [placement])
    }

    /// Whether the policy that is replaced only forbids. That is worth a call only if its successor does so too.
    private func isKnownToAllowNothing(by client: FailoverClient) async -> Bool {
        guard !placement.isEmpty, PolicyRow.onlyForbids(document),
            let former = try? await client.getPolicy(placement: placement, name: name, timeout: .seconds(2))
        else { return false }
        return PolicyRow.onlyForbids(former.document)
    }

    /// A node of 0.2 takes the words of a later release for mistakes, and cannot name the remedy.
    private func put(expectedGeneration: UInt64, by client: FailoverClient) async throws -> Claviger_V1_Policy {
        let refusal: ClientError
        do throws(ClientError) {
            return try await client.putPolicy(
                placement: placement, name: name, document: document, expectedGeneration: expectedGeneration
            ).policy
        } catch {
            refusal = error
        }
        let laterActions = Action.allCases.filter { $0.featureLevel >= FeatureLevel.resources }
        let laterWords = [ActionGroup.secrets.rawValue] + laterActions.map(\.rawValue)
        guard let word = refusal.wordRefusedInPolicy(among: laterWords) else { throw refusal }
        do throws(ClientError) {
            _ = try await client.checkPolicy(placement: placement, name: name, document: document)
        } catch {
            // Only a node of this release checks policies, so its refusal is about the document.
            guard error.code == .unsupported else { throw error }
        }
        throw CommandFailure(
            "nothing was stored, because a node runs a release without '\(word)': finish the upgrade first, by "
                + "upgrading every node and running `claviger federation upgrade`")
    }

    /// A call of its own, because a node of 0.2 would ignore a field of the put and store the policy.
    private func check(by client: FailoverClient) async throws {
        let defects: [String]
        do throws(ClientError) {
            defects = try await client.checkPolicy(placement: placement, name: name, document: document)
        } catch {
            guard error.code == .unsupported else { throw error }
            throw CommandFailure("nothing was stored: the node runs an older release; upgrade it, or omit --strict")
        }
        guard !defects.isEmpty else { return }
        for defect in defects { Console.complain("policy \(name): \(defect)") }
        throw CommandFailure("nothing was stored: move those actions to a statement that can decide them")
    }
}
