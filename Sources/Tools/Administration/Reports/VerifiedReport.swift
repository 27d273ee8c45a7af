package import ClientAPI
package import Compliance
import Files
import KeyModel
import ProgramSupport

/// A report or a receipt that a holder of its placement has signed.
package struct VerifiedReport {
    /// The size of the largest report with its signature.
    package static let largestFile = ReportSignature.largestInPages + ReportSignature.room

    /// The name of the node.
    package let signer: String
    package let placement: String
    package let digest: [UInt8]
    package let purpose: ReportSignature.Purpose

    /// Throws unless the file `report` is signed by a holder in the file `keys`, and is about the same placement.
    package init(at report: String, keys: String) throws {
        let trusted = try HolderKeys(parsing: TextFile.read(keys, limit: HolderKeys.largest), source: keys)
        let verifier = try ReportVerifier()
        // UTF-16 takes twice the room.
        try TextFile.readInPieces(report, limit: 2 * Self.largestFile) { verifier.add($0) }
        let found: (signer: HolderKeys.Entry, digest: [UInt8], purpose: ReportSignature.Purpose)
        do {
            found = try verifier.finish(by: trusted.holders)
        } catch {
            throw CommandFailure("\(report): not verified: \(error.message)")
        }
        // A node can hold several placements, and signs for all with the same keys.
        let subject = DocumentPlacement.find(in: verifier.beginning, purpose: found.purpose)
        if let subject, subject != trusted.placement {
            throw CommandFailure(
                "\(report): not verified: it is about placement \(subject), but \(keys) has the keys of "
                    + "\(trusted.placement); get the right keys with 'claviger report public-keys \(subject)'")
        }
        signer = found.signer.node
        placement = trusted.placement
        digest = found.digest
        purpose = found.purpose
    }
}

extension FailoverClient {
    /// The keys that verify a placement's reports. A holder whose keys the first answer lacks is asked itself.
    package func holderKeys(of name: String) async throws -> HolderKeys {
        let known = try await reportKeys(of: name)
        var holders = known.holders
        for node in known.missing {
            do throws(ClientError) {
                holders += try await reportKeys(of: name, at: node).holders.filter { !holders.contains($0) }
            } catch {
                Console.complain("warning: the public keys of \(node) are omitted: \(error)")
            }
        }
        holders.sort { $0.node < $1.node }
        let entries = holders.map { HolderKeys.Entry(node: $0.node, publicKeys: Array($0.publicKeys)) }
        return HolderKeys(placement: name, holders: entries)
    }
}
