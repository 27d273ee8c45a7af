import SwiftASN1

/// The fields of an X.509 certificate by which programs find it. Nothing about the certificate is verified.
package struct CertificateFields: Hashable, Sendable {
    /// The longest certificate that a key's version can have, in bytes.
    package static let maximumBytes = 16 << 10

    /// These four are whole elements of DER, with their tags and lengths.
    package let serialNumber: [UInt8]
    package let issuer: [UInt8]
    package let subject: [UInt8]
    package let publicKey: [UInt8]
    /// The end of the validity, as `2030-01-31T23:59:59Z`.
    package let notAfter: String

    /// Nil unless the bytes are one certificate in DER, of at most `maximumBytes`.
    package init?(der: [UInt8]) {
        guard der.count <= Self.maximumBytes, let root = try? DER.parse(der), root.identifier == .sequence,
            root.children.map(\.identifier) == [.sequence, .sequence, .bitString]
        else { return nil }
        let signed = root.children[0].children
        // Version 1 leaves out the version.
        let fields = Array(signed.dropFirst(signed.first?.isTagged(0) == true ? 1 : 0).prefix(6))
        guard fields.map(\.identifier) == [.integer, .sequence, .sequence, .sequence, .sequence, .sequence],
            fields[3].children.count == 2, let end = Self.time(fields[3].children[1])
        else { return nil }
        serialNumber = Array(fields[0].encodedBytes)
        issuer = Array(fields[2].encodedBytes)
        subject = Array(fields[4].encodedBytes)
        publicKey = Array(fields[5].encodedBytes)
        notAfter = end
    }

    private static func time(_ node: ASN1Node) -> String? {
        let parts: [Int]
        if let time = try? UTCTime(derEncoded: node) {
            parts = [time.year, time.month, time.day, time.hours, time.minutes, time.seconds]
        } else if let time = try? GeneralizedTime(derEncoded: node) {
            parts = [time.year, time.month, time.day, time.hours, time.minutes, time.seconds]
        } else {
            return nil
        }
        let digits = parts.map { $0 < 10 ? "0\($0)" : "\($0)" }
        return digits[..<3].joined(separator: "-") + "T" + digits[3...].joined(separator: ":") + "Z"
    }
}
