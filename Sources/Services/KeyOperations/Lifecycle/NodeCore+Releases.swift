package import KeyModel
import KeyReplication
package import ServiceCore

extension NodeCore {
    /// Those who have fetched the key, after every holder that answers in time has reported its latest releases.
    package func releases(of key: Key, at runtime: PlacementRuntime, in context: RequestContext) async
        -> [KeyUsage.Caller]
    {
        guard key.isReleasable else { return [] }
        _ = await UsageReporter(core: self, runtime: runtime)
            .collect(key.id, within: min(.seconds(1), context.remaining / 4))
        await tryQuorumRead(of: [runtime.name], in: context)
        return runtime.view.usage(of: key.id)?.releases ?? []
    }
}

extension KeyService {
    /// As above, for a key that the caller has just read. Nil if the caller lacks `getKeyUsage`.
    package func releases(of key: Key, in context: RequestContext) async -> [KeyUsage.Caller]? {
        guard key.isReleasable, let runtime = core.placements[key.placement] else { return [] }
        guard core.permits(.getKeyUsage, on: AccessTarget(key), at: runtime, in: context) else {
            return nil
        }
        return await core.releases(of: key, at: runtime, in: context)
    }
}
