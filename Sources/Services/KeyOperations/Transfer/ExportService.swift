import Audit
import Bytes
import KeyCrypto
package import KeyModel
package import ServiceCore

/// Lets the material of exportable keys leave, wrapped to a recipient.
package struct ExportService: Sendable {
    let uses: KeyUses

    /// A version's material, wrapped to a SubjectPublicKeyInfo. It leaves only with an approval of exactly this.
    package func exportKey(
        _ key: KeyReference, to recipient: [UInt8], idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> KeyOutput {
        try await uses.serve(.exportKey, of: key, in: context) { admitted, call in
            let version = try uses.unwrap(
                key.version, of: admitted, to: .process, allowingCompromised: key.allowsCompromised, call: &call)
            // Wrapping comes first, so that no approval is asked or spent for a recipient that is unfit.
            let cost = KeyType.rsa(bits: 4096).cost
            let wrapped = try await WorkerPool.operations.run(for: admitted.key.name, cost: cost) { _ in
                try KeyTransport.wrap(version.secret, to: KeyType.publicKey(parsing: recipient))
            }
            let digest = try sha256(of: recipient)
            call.record.effect = .key(.exported(recipientDigest: digest))
            // The command uses up the approval, or is refused with `approvalRequired`.
            let claim = AccessCommand.export(admitted.key.name, version.number, recipient: digest)
            try await uses.core.proposer.propose(.access(claim), idempotencyKey: idempotencyKey, call: &call)
            // The entry's record cannot say how many bytes left, or that the version was compromised.
            call.requireOwnRecord()
            uses.noteUse(of: version, in: admitted.key, bytes: 0, call: &call)
            return call.output(wrapped)
        }
    }
}
