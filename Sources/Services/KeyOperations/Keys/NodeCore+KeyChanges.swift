import KeyModel
import ServiceCore

extension NodeCore {
    /// Admits a change of an existing key. A `generation` of zero stands for any.
    ///
    /// An expected generation requires the key's own name. Another name may have been pointed elsewhere since the
    /// caller read the generation, and two keys can have the same one. The refusal names the key, so it follows the
    /// authorization.
    func admitToChange(
        of text: String, expecting generation: UInt64, call: inout Call
    ) async throws(KMSError) -> (runtime: PlacementRuntime, key: Key) {
        let admitted = try await admitToKey(text, reading: .localForChange, call: &call)
        guard generation != 0, try KeyName(parsing: text) != admitted.key.name else { return admitted }
        throw KMSError(
            .invalidRequest,
            "an expected generation requires the key's own name, because an alias can be pointed to another key: "
                + "\(text) now stands for \(admitted.key.name), so use that name if it is the key that you mean")
    }
}
