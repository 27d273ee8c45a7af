import CPKCS11
import NIOCore

/// Finds objects, page by page: first those of the pairs, and then the certificates of issuers.
extension Token {
    /// What the cursors among the issuers begin with. No token of a page of pairs does.
    private static let issuerMark = "+"

    /// Returns the next cursor, which is empty after the last page, and the objects.
    func find(_ wanted: Template, cursor: String, isLoggedIn: Bool, by deadline: NIODeadline) async throws -> [UInt8] {
        var page: (objects: [TokenObject], next: String)
        if cursor.hasPrefix(Self.issuerMark) {
            page = try await issuers(after: String(cursor.dropFirst()), by: deadline)
            if !page.next.isEmpty { page.next = Self.issuerMark + page.next }
        } else {
            page = try await objectsOfPairs(wanted, cursor: cursor, by: deadline)
            if page.next.isEmpty, wanted.mayFindCertificates { page.next = Self.issuerMark }
        }
        let found = page.objects.filter { object in
            object.attributes.satisfies(wanted) && (isLoggedIn || object.attributes[CKA_PRIVATE] == [0])
        }
        return .field(Array(page.next.utf8)) + found.encoded
    }

    private func objectsOfPairs(
        _ wanted: Template, cursor: String, by deadline: NIODeadline
    ) async throws -> (objects: [TokenObject], next: String) {
        var page: (pairs: [TokenPair], next: String) = ([], "")
        // A label leads to one pair. Certificates can have labels of their own, which only a list shows.
        if let label = wanted[CKA_LABEL], !wanted.mayFindCertificates {
            if let pair = try await catalog.pair(labelled: label, by: deadline) { page.pairs = [pair] }
        } else {
            page = try await catalog.page(cursor: cursor, by: deadline)
        }
        let candidates = page.pairs.filter { $0.maySatisfy(wanted) }
        if wanted[CKA_ID] != nil { warnOfSharedID(candidates) }
        let known = try await catalog.withPublicKeys(candidates, by: deadline)
        return (try known.flatMap { try $0.pair.objects($0.publicKey) }, page.next)
    }

    /// The standard lets keys share an id, but programs take the first key that they find.
    private func warnOfSharedID(_ pairs: [TokenPair]) {
        guard pairs.count > 1 else { return }
        let names = "\(settings.keyName(pairs[0].name)) and \(settings.keyName(pairs[1].name))"
        log.warn("a search by ID finds several keys", because: "\(names) have the same ID: choose keys by label")
    }
}

extension Template {
    /// Whether a search with this template can find a certificate.
    var mayFindCertificates: Bool {
        var certificate = Template()
        certificate.add(CKA_CLASS, number: CKO_CERTIFICATE)
        return self[CKA_CLASS] == nil || satisfies(certificate)
    }
}
