import KeyModel

extension Key {
    /// Refuses an expected generation unless the caller has sent the key's own name. Another name may have been pointed
    /// elsewhere since the caller read the generation, and two keys can have the same one. The refusal names the key,
    /// so the call must have been authorized.
    func requireOwnName(_ sent: String, ifExpecting generation: UInt64) throws(KMSError) {
        guard generation != 0, try KeyName(parsing: sent) != name else { return }
        throw KMSError(
            .invalidRequest,
            "an expected generation requires the key's own name, because an alias can be pointed to another key: "
                + "\(sent) now stands for \(name), so use that name if it is the key that you mean")
    }
}
