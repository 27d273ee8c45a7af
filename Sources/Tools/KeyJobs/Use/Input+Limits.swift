package import Administration
import ClientAPI
import KeyCrypto
package import KeyFormats
package import StreamEncryption

/// The inputs of operations on keys. Each is refused above the limit that its operation has, with the way around it.
extension Input {
    /// What `decrypt` found on standard input.
    package enum Encrypted {
        case ciphertext([UInt8])
        /// The segments are still unread.
        case stream(StreamHeader)
    }

    /// The longest header, which has a placement's name of 63 bytes, the longest plaintext and the tag.
    private static let ciphertextLimit = 155 + MessageCipher.plaintextLimit + 16
    /// The modulus of `rsa-4096`.
    private static let oaepCiphertextLimit = 512
    /// OAEP takes two hashes and two bytes from the modulus.
    private static let oaepPlaintextLimit = oaepCiphertextLimit - 2 * 32 - 2
    /// Leaves room for the longest signature or encapsulation as text.
    private static let resultLimit = 32 << 10

    /// What a node encrypts in one call.
    package static func plaintext() throws -> [UInt8] {
        try plaintext(
            limit: MessageCipher.plaintextLimit,
            advice: ", the most that a node encrypts; use --stream for input of any size")
    }

    /// What OAEP encrypts with the largest key. A node names the lower limits of other keys and hashes.
    package static func oaepPlaintext() throws -> [UInt8] {
        try plaintext(
            limit: oaepPlaintextLimit,
            advice: ", the most that OAEP encrypts with rsa-4096 (318 with rsa-3072, 190 with rsa-2048); "
                + "use an aes-256 key and --stream for input of any size")
    }

    /// A ciphertext of OAEP.
    package static func oaepCiphertext() throws -> [UInt8] {
        try ciphertext(
            after: [], limit: oaepCiphertextLimit,
            advice: "the longest ciphertext of OAEP; omit --oaep for a ciphertext of aes-256 or of --stream")
    }

    /// A ciphertext of one call, or the header of a stream.
    package static func ciphertextOrStream() throws -> Encrypted {
        let beginning = try InputFile.standard.read(upTo: StreamHeader.magic.count)
        guard beginning == StreamHeader.magic else {
            guard !beginning.isEmpty else {
                throw ClientError(
                    .ciphertextRejected,
                    "standard input is empty: provide the ciphertext there, for example with < FILE")
            }
            // A terminal would wait for a second end of input.
            if beginning.count < StreamHeader.magic.count { return .ciphertext(beginning) }
            let advice = "the longest ciphertext of a node, and does not begin like the output of 'encrypt --stream'"
            return .ciphertext(try ciphertext(after: beginning, limit: ciphertextLimit, advice: advice))
        }
        do {
            return .stream(try InputFile.standard.readHeader(after: beginning))
        } catch let error as StreamError {
            throw ClientError(error)
        }
    }

    /// Refuses a stream: its segments are bound to its wrapped data key, so a node cannot move it to another key.
    package static func ciphertextToReencrypt() throws -> [UInt8] {
        guard case .ciphertext(let bytes) = try ciphertextOrStream() else {
            throw CommandFailure(
                "standard input is from 'encrypt --stream' or a cache, which a node cannot re-encrypt. Give any "
                    + "--context and --associated-data to both of these commands: set -o pipefail; "
                    + "claviger decrypt < OLD | claviger encrypt KEY --stream --out NEW")
        }
        return bytes
    }

    /// A signature or a MAC.
    package static func signature(_ path: String?) throws -> [UInt8] {
        let advice = ", and the longest signature has 4627; provide the message on standard input, not as the signature"
        return printed(try read(path, limit: resultLimit, advice: advice)).bytes
    }

    /// The ciphertext that `encapsulate` made.
    package static func encapsulation() throws -> PrintedBytes {
        let advice = ", and the longest ciphertext of 'encapsulate' has 1568; 'decrypt' opens other ciphertexts"
        return printed(try read(limit: resultLimit, advice: advice))
    }

    /// A key that was wrapped elsewhere for `key import`.
    static func wrappedMaterial() throws -> [UInt8] {
        let input = try read(limit: KeyFile.limit, advice: ", so it is not a wrapped key")
        guard (try? KeyFile(input, path: nil).privateKey()) == nil else {
            throw CommandFailure(
                "standard input is an unwrapped private key, so it was not sent: specify it with --material FILE, or "
                    + "with --material - for standard input")
        }
        return printed(input).bytes
    }

    /// Takes raw bytes, hexadecimal, base64, or a command's table or JSON.
    private static func printed(_ bytes: [UInt8]) -> PrintedBytes {
        PrintedBytes(bytes, fields: ["ciphertext", "output"])
    }

    /// Reads the rest of standard input.
    private static func ciphertext(after beginning: [UInt8], limit: Int, advice: String) throws -> [UInt8] {
        let input = try beginning + InputFile.standard.read(upTo: 1 << 20)
        try refuseStreamAsText(input)
        let bytes = printed(input).bytes
        guard bytes.count <= limit else {
            throw ClientError(.ciphertextRejected, "standard input has more than \(limit) bytes, \(advice)")
        }
        return bytes
    }

    /// The refusal has the code that a node would answer with.
    private static func plaintext(limit: Int, advice: String) throws -> [UInt8] {
        do {
            return try read(limit: limit, advice: advice)
        } catch let failure as CommandFailure {
            throw ClientError(.invalidRequest, failure.description)
        }
    }

    /// Recognizes a stream's first bytes in base64 or hexadecimal digits.
    private static func refuseStreamAsText(_ bytes: [UInt8]) throws(ClientError) {
        // This drops blanks, a byte-order mark and the zeros of UTF-16.
        let text = String(decoding: bytes.prefix(64).filter { (0x21...0x7E).contains($0) }, as: UTF8.self)
        let forms = [
            (isPresent: text.hasPrefix("Q0xWRg"), name: "base64", command: "base64 -di"),
            (isPresent: text.lowercased().hasPrefix("434c5646"), name: "hexadecimal digits", command: "xxd -r -p"),
        ]
        guard let form = forms.first(where: { $0.isPresent }) else { return }
        throw ClientError(
            .ciphertextRejected,
            "standard input is the output of 'encrypt --stream' in \(form.name); decode it with '\(form.command)'")
    }
}
