package import Files
import FoundationEssentials
import StrictJSON
import Transport

/// A file with the authorities of another trust domain: the output of `claviger partner describe`, a bundle in PEM or
/// in SPIFFE's JSON format, or one certificate in DER. Only its syntax is checked here. A node checks the rest when the
/// partner is added.
package struct TrustFile: Hashable, Sendable {
    /// The largest file that is read, in bytes.
    package static let limit = 256 << 10
    private static let format = "claviger-partner-1"
    private static let members = [
        "format", "trustDomain", "authorities", "clusterId", "placement", "jurisdictions", "servePlaintextAt",
        "regions", "endpoints",
    ]

    /// The trust domain of a bundle is empty unless its certificates name exactly one.
    package var declaration: Claviger_V1_PartnerDeclaration

    package init(_ declaration: Claviger_V1_PartnerDeclaration) { self.declaration = declaration }

    package init(path: String) throws(LocatedError) {
        let bytes = try TextFile.bytes(of: path, limit: Self.limit)
        if AuthorityCertificates.isCertificate(bytes) {
            self.init(bundle: [bytes])
        } else {
            try self.init(text: try TextFile.decode(bytes, source: path, droppingMark: true), path: path)
        }
    }

    /// Reads a text; `path` names it in errors.
    package init(text: String, path: String) throws(LocatedError) {
        guard text.first(where: { !$0.isWhitespace }) == "{" else {
            guard text.contains("-----BEGIN") else { throw Self.unknownFormat(path) }
            try Self.checkKinds(inPEM: text, path: path)
            do {
                self.init(bundle: try AuthorityCertificates.all(inPEM: text))
            } catch {
                throw LocatedError(path, error.message)
            }
            return
        }
        let root: Value
        do {
            root = Value(json: try JSON(parsing: Array(text.utf8)), file: path)
        } catch {
            throw LocatedError(path, "this is not JSON: \(error); copy the file again from its source")
        }
        if root.json["format"] != nil {
            self.init(try Self.declaration(in: root))
        } else if root.json["keys"] != nil {
            self.init(bundle: try Self.authorities(inSPIFFEBundle: root))
        } else {
            throw Self.unknownFormat(path)
        }
    }

    private init(bundle authorities: [[UInt8]]) {
        let domains = Set(authorities.compactMap(AuthorityCertificates.trustDomain))
        declaration = Claviger_V1_PartnerDeclaration()
        declaration.trustDomain = domains.count == 1 ? domains.first ?? "" : ""
        declaration.authorities = authorities.map { Data($0) }
    }

    /// Throws if the file names a trust domain that no SPIFFE ID can have, or if a bundle names several.
    package func checkTrustDomain(path: String) throws(LocatedError) {
        let domain = declaration.trustDomain
        let named = Set(declaration.authorities.compactMap { AuthorityCertificates.trustDomain(of: Array($0)) })
        guard !domain.isEmpty || named.count <= 1 else {
            let shown = named.sorted().prefix(16).map { String($0.prefix(255)) }.joined(separator: ", ")
            throw LocatedError(
                path, "the authorities belong to several trust domains (\(shown)): make one file for each partner")
        }
        let allowed = Set("abcdefghijklmnopqrstuvwxyz0123456789.-_".utf8)
        guard domain.utf8.count > 255 || !domain.utf8.allSatisfy(allowed.contains) else { return }
        let source = declaration.hasFederation ? "the field trustDomain" : "the URI of an authority"
        throw LocatedError(
            path,
            "\(source) names '\(domain.prefix(255))', but a trust domain has 1 to 255 characters of a-z, 0-9, '.', '-' "
                + "and '_', as in bank.example: ask the partner for a correct file")
    }

    /// The file of `claviger partner describe`, with one member on each line.
    package var text: String {
        func list(_ texts: [String]) -> JSON { .array(texts.map(JSON.string)) }
        let federation = declaration.federation
        let regions = federation.regions.map {
            JSON(["name": .string($0.name), "cloud": .string($0.cloud), "jurisdictions": list($0.jurisdictions)])
        }
        let values: [JSON] = [
            .string(Self.format), .string(declaration.trustDomain),
            list(declaration.authorities.map { $0.base64EncodedString() }), .string(federation.clusterID),
            .string(federation.placement), list(federation.jurisdictions), list(federation.servePlaintextAt),
            .array(regions), list(federation.endpoints),
        ]
        let lines = zip(Self.members, values).map { "  \"\($0)\": \(String(decoding: $1.bytes, as: UTF8.self))" }
        return "{\n\(lines.joined(separator: ",\n"))\n}\n"
    }

    // MARK: Reading

    private static func unknownFormat(_ path: String) -> LocatedError {
        LocatedError(
            path, "this is neither the output of 'claviger partner describe', nor a bundle in PEM or in SPIFFE's JSON")
    }

    /// A parser skips the parts that are no certificates, so these are looked for first.
    private static func checkKinds(inPEM text: String, path: String) throws(LocatedError) {
        if text.contains("PRIVATE KEY-----") {
            throw LocatedError(
                path,
                "the file contains a private key: ask the partner for its certificates alone, and tell it to replace "
                    + "that key if it has left its hands")
        }
        guard text.contains("-----BEGIN PKCS7-----") else { return }
        throw LocatedError(path, "this is a PKCS #7 file: convert it with 'openssl pkcs7 -print_certs -in FILE'")
    }

    private static func declaration(in root: Value) throws(LocatedError) -> Claviger_V1_PartnerDeclaration {
        guard try root["format"].text() == format else {
            throw try root["format"].error("this program reads only \(format): use a later release")
        }
        try root.allow(only: members)
        var federation = Claviger_V1_PartnerFederation()
        federation.clusterID = try root["clusterId"].text()
        federation.placement = try root["placement"].text()
        federation.jurisdictions = try root["jurisdictions"].texts()
        federation.servePlaintextAt = try root["servePlaintextAt"].texts()
        federation.endpoints = try root["endpoints"].texts()
        for entry in try root["regions"].items() {
            try entry.allow(only: ["name", "cloud", "jurisdictions"])
            var region = Claviger_V1_PartnerFederation.Region()
            region.name = try entry["name"].text()
            region.cloud = try entry["cloud"].text()
            region.jurisdictions = try entry["jurisdictions"].texts()
            federation.regions.append(region)
        }
        var declaration = Claviger_V1_PartnerDeclaration()
        declaration.trustDomain = try root["trustDomain"].text()
        declaration.federation = federation
        for entry in try root["authorities"].items() { declaration.authorities.append(Data(try entry.certificate())) }
        guard !declaration.authorities.isEmpty else { throw try root["authorities"].error("the list is empty") }
        return declaration
    }

    /// The standard tells readers to skip unknown members, keys of other uses, keys without a certificate, and all but
    /// the first certificate of a key (X509-SVID standard, section 6.2).
    private static func authorities(inSPIFFEBundle root: Value) throws(LocatedError) -> [[UInt8]] {
        var authorities: [[UInt8]] = []
        for key in try root["keys"].items() where key.json["use"]?.text == "x509-svid" && key.json["x5c"] != nil {
            if let first = try key["x5c"].items().first { authorities.append(try first.certificate()) }
        }
        guard !authorities.isEmpty else {
            throw root.error("the bundle has no key with the use x509-svid and a certificate in x5c")
        }
        return authorities
    }
}

/// A JSON value, with its place for errors.
private struct Value {
    let json: JSON
    let file: String
    var path = ""

    func error(_ problem: String) -> LocatedError { LocatedError(path.isEmpty ? file : "\(file): \(path)", problem) }

    subscript(name: String) -> Value {
        get throws(LocatedError) {
            guard let member = json[name] else { throw error("the field \(name) is missing") }
            return Value(json: member, file: file, path: path.isEmpty ? name : "\(path).\(name)")
        }
    }

    func allow(only names: [String]) throws(LocatedError) {
        guard case .object(let members) = json else { throw error("an object is required") }
        guard let unknown = members.first(where: { !names.contains($0.key) }) else { return }
        throw error("'\(unknown.key.prefix(64))' is unknown; the fields are \(names.joined(separator: ", "))")
    }

    func text() throws(LocatedError) -> String {
        guard let text = json.text else { throw error("a string is required") }
        return text
    }

    func items() throws(LocatedError) -> [Value] {
        guard case .array(let items) = json else { throw error("a list is required") }
        return items.enumerated().map { Value(json: $1, file: file, path: "\(path)[\($0)]") }
    }

    func texts() throws(LocatedError) -> [String] {
        try items().map { (item) throws(LocatedError) in try item.text() }
    }

    func certificate() throws(LocatedError) -> [UInt8] {
        guard let bytes = Data(base64Encoded: try text()).map(Array.init), AuthorityCertificates.isCertificate(bytes)
        else { throw error("this is not a certificate in base64; copy the file again from its source") }
        return bytes
    }
}
