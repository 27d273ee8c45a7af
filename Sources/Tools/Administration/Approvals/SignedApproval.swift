import Bytes
package import ClientAPI
import Files
import FoundationEssentials
package import Identity
import SwiftProtobuf

/// The file of an approval: a mark, the public key and the signature.
package enum SignedApproval {
    private static let mark = "claviger-signed-approval-v1"

    /// The text of a recovery's request as the node has made it. Throws if the file has anything else.
    package static func request(at path: String) throws -> String {
        // Mail changes the ends of lines, and the signature is over the text that the node makes.
        let received = try TextFile.read(path, limit: 64 << 10, droppingMark: true).split(whereSeparator: \.isNewline)
        let trimmed = received.map { String($0.reversed().drop(while: \.isWhitespace).reversed()) }
        let lines = trimmed.filter { !$0.isEmpty }
        let text = lines.joined(separator: "\n") + "\n"
        guard lines.first == "claviger approval request v1",
            lines.contains(where: { $0.hasPrefix("change: recover ") }),
            text.utf8.allSatisfy({ $0 == 0x0a || (0x20...0x7e).contains($0) })
        else { throw CommandFailure("\(path) is not a request of `claviger placement recover`") }
        return text
    }

    /// Signs the text of a request, and writes the approval to a new file.
    package static func write(approving text: String, with key: ApproverKey, to path: String) throws {
        let words = [key.publicKey, try key.sign(text, approving: true)].map(Hexadecimal.encode)
        try PrivateFile.write(([mark] + words).joined(separator: "\n") + "\n", to: path, mode: 0o644)
    }

    /// Reads an approval for a recovery's call.
    package static func read(_ path: String) throws -> Claviger_V1_RecoverRequest.Approval {
        let words = try TextFile.read(path, limit: 4096, droppingMark: true).split(whereSeparator: \.isWhitespace)
        let parts = words.dropFirst().compactMap { Hexadecimal.decode($0.lowercased()) }
        guard words.count == 3, words[0].lowercased() == mark, parts.count == 2 else {
            throw CommandFailure("\(path) was not written by `claviger approval sign`")
        }
        return .with {
            $0.publicKey = Data(parts[0])
            $0.signature = Data(parts[1])
        }
    }
}
