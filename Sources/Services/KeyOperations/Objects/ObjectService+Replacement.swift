import Audit
import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

/// Replaces an AES key by a new one, which takes over its Names and its tags.
extension ObjectService {
    /// Requires `tagKey` on the key and `createKey` on its replacement. `plan` gets the key and the replacement's id.
    /// It runs again if another write came first. `receivers` gives the principals that can get the tenant's keys.
    package func replace(
        _ id: String, for caller: ObjectCaller, among receivers: (PlacementRuntime) throws(KMSError) -> [String],
        plan: (ManagedObject, KeyID) throws(KMSError) -> ObjectReplacement
    ) async throws(KMSError) -> ManagedObject {
        try await uses.serve([.tagKey, .createKey], in: caller.context) { calls in
            let runtime = try await enter(for: caller, call: &calls[0])
            _ = try await enter(for: caller, call: &calls[1])
            try await core.quorumRead(of: runtime, in: caller.context)
            while true {
                let object = try presentObject(id, of: caller.tenant, in: runtime.view, call: &calls[0])
                do {
                    let made = try await replace(
                        object, at: runtime, for: caller, among: receivers(runtime), call: &calls[1], plan: plan)
                    // The record of the creation names the replaced key.
                    calls[0].omitRecord()
                    return made
                } catch let error as KMSError where error.code == .generationConflict {
                    guard caller.context.deadline > .now else { throw error }
                    calls[1].requireOwnRecord()
                }
            }
        }
    }

    private func replace(
        _ object: ManagedObject, at runtime: PlacementRuntime, for caller: ObjectCaller, among receivers: [String],
        call: inout Call, plan: (ManagedObject, KeyID) throws(KMSError) -> ObjectReplacement
    ) async throws -> ManagedObject {
        let old = object.key
        let (id, name) = try newIdentity(for: caller)
        let target = AccessTarget(name, tags: old.tags)
        call.record.describe(name)
        try core.authorize(target, call: &call)
        try authorizeAlso(.tagKey, on: old, call: &call)
        let replacement = try plan(object, id)
        let template = replacement.template
        try authorize(template.dates, on: target, call: &call)
        try await core.requireFeatureLevel(FeatureLevel.objectProfiles, at: runtime, in: caller.context)

        guard old.isReleasable || template.release != .required else {
            throw call.deny(by: "custody", "the key is not releasable, so its replacement cannot be extractable")
        }
        let isReleasable = try Self.isReleasable(template, for: caller, call: &call) && old.isReleasable
        let policies = runtime.view.policies
        func mayFetch(_ principal: String, _ key: AccessTarget) -> Bool {
            core.access.decide(AccessRequest(principal: principal, action: .releaseKey, target: key), by: policies)
                .isAllowed
        }
        // A statement about the key's own name does not cover the replacement, which has another one.
        if isReleasable, receivers.contains(where: { mayFetch($0, target) && !mayFetch($0, AccessTarget(old)) }) {
            throw call.deny(
                by: "custody",
                "policies keep the key from a client that could fetch its replacement: select the key by a tag, or set "
                    + "Sensitive")
        }
        var record = ObjectRecord(template.part)
        record.dates = replacement.inheritedDates
        for (kind, date) in template.dates.all { record.dates[kind] = date }
        let specification = try KeySpecification(Self.rawAlgorithm(bits: replacement.bits), isReleasable: isReleasable)
        try record.check(for: specification)
        let key = KeyWriter.NewKey(
            name: name, specification: specification, tags: old.tags, id: id, object: record,
            awaitsActivation: !template.isActive,
            replaced: ReplacedObject(old.name, generation: old.generation, link: replacement.link))
        let material = try await KeyMaterial.generate(specification.algorithm, for: name)
        return try await write(key, of: material, at: runtime, call: &call)
    }
}
