import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
import Sovereignty

/// Lists the names below a mount or a folder.
extension SecretService {
    /// Secrets that are read at once: whoever encrypts waits for the view meanwhile.
    private static let readAtOnce = 256

    /// At most `limit` names behind `after`, relative to the folder and in the order of their bytes. Unless the list is
    /// recursive, it has one level, and the names of folders end with a slash. A caller sees the secrets that it may
    /// list, and the folders that have one.
    package func list(
        _ folder: SecretName, isRecursive: Bool = false, after: String = "", limit: Int = .max,
        in context: RequestContext
    ) async throws(KMSError) -> [String] {
        try await core.serve(.listSecrets, in: context) { call in
            let runtime = try await enter(folder.folderTarget, of: folder, exposing: .metadata, call: &call)
            try core.authorize(folder.folderTarget, call: &call)
            _ = try await admitToMount(of: folder, at: runtime, call: &call)
            let page = Page(folder: folder, isRecursive: isRecursive, after: after, limit: limit)
            let found = try await names(in: page, at: runtime, in: context)
            guard found.isEmpty else { return found }
            try await confirmAbsence(at: runtime, in: context)
            return try await names(in: page, at: runtime, in: context)
        }
    }

    /// Whether policies may hide secrets of the folder from the caller's list.
    package func mayHideSecrets(in folder: SecretName, from context: RequestContext) -> Bool {
        core.mayHideEntries(within: folder.folderTarget, from: .listSecrets, in: context)
    }

    private struct Page {
        let folder: SecretName
        let isRecursive: Bool
        let after: String
        let limit: Int

        var prefix: String { folder.path + "/" }

        /// How the list shows a secret: by its own name, or by that of its folder.
        func name(ofSecret path: String) -> (text: String, isFolder: Bool) {
            let rest = path.utf8.dropFirst(folder.path.utf8.count + 1)
            guard !isRecursive, let slash = rest.firstIndex(of: UInt8(ascii: "/")) else {
                return (String(decoding: rest, as: UTF8.self), false)
            }
            return (String(decoding: rest[...slash], as: UTF8.self), true)
        }
    }

    private func names(in page: Page, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError) -> [String]
    {
        let tenant = page.folder.tenant
        let visibility = core.access.secretVisibility(of: tenant, at: runtime, in: context)
        let query = ResourceQuery.named(.secret, tenant: tenant, prefix: page.prefix)
        var names: [String] = []
        var last = ResourceID(secret: page.prefix + page.after, of: tenant)
        while .now < context.deadline {
            let secrets = runtime.view.resources(query, after: last, limit: Self.readAtOnce)
            for secret in secrets where last < secret.id {
                last = secret.id
                let name = page.name(ofSecret: secret.id.name)
                if NameRules.precedes(names.last ?? page.after, name.text) {
                    guard visibility.shows(secret.id.name) else { continue }
                    names.append(name.text)
                    guard names.count < page.limit else { return names }
                }
                // The rest of a folder adds nothing to the list, so the next page begins behind it.
                if name.isFolder {
                    last = max(last, ResourceID(secret: page.prefix + name.text + "\u{10FFFF}", of: tenant))
                }
            }
            guard secrets.count == Self.readAtOnce else { return names }
            await Task.yield()
        }
        throw KMSError(.deadlineExceeded, "the list took too long: name a folder with fewer secrets")
    }
}
