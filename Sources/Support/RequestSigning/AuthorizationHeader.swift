import Bytes

/// The parts of an `Authorization` header of Signature Version 4. Nothing in it is verified yet.
package struct AuthorizationHeader: Sendable {
    /// Bounds the work of collecting the signed headers.
    private static let maximumSignedNames = 64

    package let accessKey: String
    package let scope: SigningScope
    /// Sorted, and each name once.
    package let signedNames: [String]
    /// Empty if it is not hexadecimal.
    package let signature: [UInt8]

    /// Nil if a part is missing, repeated or malformed.
    package init?(_ text: String) {
        let words = Array(text.utf8).split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: ",") }
        func value(of label: String) -> ArraySlice<UInt8>? {
            words.first { $0.starts(with: label.utf8) }?.dropFirst(label.utf8.count)
        }
        guard words.count == 4, words[0].elementsEqual(SigningKey.algorithm.utf8),
            let credential = value(of: "Credential=").map({ Self.parts(of: $0, separator: "/") }),
            let names = value(of: "SignedHeaders=").map({ Self.parts(of: $0, separator: ";") }),
            let digits = value(of: "Signature=")
        else { return nil }
        // A name that is repeated would let a short request stand for a very long canonical one.
        let areNamesCanonical = zip(names, names.dropFirst()).allSatisfy(<) && names.allSatisfy(Self.isLowercase)
        guard credential.count == 5, credential[4] == SigningScope.terminator, areNamesCanonical,
            names.count <= Self.maximumSignedNames
        else { return nil }
        accessKey = credential[0]
        scope = SigningScope(day: credential[1], region: credential[2], service: credential[3])
        signedNames = names
        signature = Hexadecimal.decode(String(decoding: digits, as: UTF8.self)) ?? []
    }

    private static func parts(of bytes: ArraySlice<UInt8>, separator: Unicode.Scalar) -> [String] {
        bytes.split(separator: UInt8(ascii: separator), omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    private static func isLowercase(_ name: String) -> Bool {
        !name.utf8.contains { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
    }
}
