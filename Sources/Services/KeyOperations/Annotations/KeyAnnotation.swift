import KeyModel
import KeyReplication
package import ServiceCore

/// A text beside a key. It is not secret, and gives no right.
package protocol KeyAnnotation: ResourceModel {
    /// The most Unicode scalars of the text.
    static var maximumLength: Int { get }

    var text: String { get }

    init(_ text: String)
}

extension KeyAnnotation {
    private static var format: UInt8 { 1 }

    package init?(body: [UInt8]) {
        guard body.first == Self.format, let text = String(validating: body.dropFirst(), as: UTF8.self) else {
            return nil
        }
        self.init(text)
    }

    package var body: [UInt8] { [Self.format] + text.utf8 }

    func check() throws(KMSError) {
        guard text.unicodeScalars.count <= Self.maximumLength else {
            throw KMSError(.invalidRequest, "a \(Self.kindName) has at most \(Self.maximumLength) characters")
        }
    }

    /// The annotation as a part of the command that creates its key.
    func attachment(in view: KeyView) throws(KMSError) -> KeyAttachment {
        try check()
        return KeyAttachment(kind: try view.resourceCatalog.kind(of: Self.self).number, body: body)
    }
}

/// Tells people what a key is for.
package struct KeyDescription: KeyAnnotation {
    package static let kindName = "description"
    package static let maximumLength = 8192

    package let text: String

    package init(_ text: String) { self.text = text }
}

/// A policy document of another product that leaves every decision to the placement's policies. Its clients expect to
/// read it back.
package struct KeyPolicyText: KeyAnnotation {
    package static let kindName = "key-policy"
    package static let maximumLength = 32_768

    package let text: String

    package init(_ text: String) { self.text = text }
}
