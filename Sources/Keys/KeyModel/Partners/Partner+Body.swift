import Bytes

/// The stored form of a partner.
extension Partner {
    private static let format: UInt8 = 1

    /// Nil for bytes that `body` cannot have made.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([Self.format]), let name = reader.utf8Field(), let issuer = reader.utf8Field(),
            let operatedUnder = reader.textList(), let trustDomain = reader.utf8Field(),
            let authorities = reader.countedList({ Authority(from: &$0) }), let hasFederation = reader.flag()
        else { return nil }
        let federation = hasFederation ? Federation(from: &reader) : nil
        let partner = try? Self(
            name: name, trustDomain: trustDomain, authorities: authorities, federation: federation,
            operatedUnder: operatedUnder, issuer: issuer)
        guard let partner, partner.body == body else { return nil }
        self = partner
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.append(sized: name.utf8)
        bytes.append(sized: issuer.utf8)
        bytes.append(textList: operatedUnder)
        return bytes + declaration
    }

    /// The part of the body that comes from the partner, and is therefore the same on both sides.
    var declaration: [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(sized: trustDomain.utf8)
        bytes.append(UInt8(clamping: authorities.count))
        for authority in authorities {
            bytes.append(sized: authority.certificate)
            bytes.append(sized: authority.key.utf8)
            bytes.append(bigEndian: UInt64(clamping: authority.expiresAt))
        }
        guard let federation else { return bytes + [0] }
        bytes.append(1)
        bytes.append(sized: federation.clusterID)
        bytes.append(sized: federation.placement.rawValue.utf8)
        bytes.append(textList: federation.allowedJurisdictions)
        bytes.append(textList: federation.servePlaintextAt)
        bytes.append(UInt8(clamping: federation.regions.count))
        for region in federation.regions {
            bytes.append(sized: region.name.utf8)
            bytes.append(sized: region.cloud.utf8)
            bytes.append(textList: region.jurisdictions)
        }
        bytes.append(textList: federation.endpoints)
        return bytes
    }
}

extension Partner.Authority {
    fileprivate init?(from reader: inout ByteReader<[UInt8]>) {
        guard let certificate = reader.field(), let key = reader.utf8Field(), let end = reader.integer(Int64.self)
        else { return nil }
        self.init(certificate: certificate, key: key, expiresAt: end)
    }
}

extension Partner.Federation {
    fileprivate init?(from reader: inout ByteReader<[UInt8]>) {
        guard let clusterID = reader.field(), let placement = reader.utf8Field().flatMap({ try? PlacementName($0) }),
            let allowed = reader.textList(), let plaintext = reader.textList(),
            let regions = reader.countedList(Self.region), let endpoints = reader.textList()
        else { return nil }
        self.init(
            clusterID: clusterID, placement: placement, allowedJurisdictions: allowed, servePlaintextAt: plaintext,
            regions: regions, endpoints: endpoints)
    }

    private static func region(from reader: inout ByteReader<[UInt8]>) -> Region? {
        guard let name = reader.utf8Field(), let cloud = reader.utf8Field(), let jurisdictions = reader.textList()
        else { return nil }
        return Region(name: name, cloud: cloud, jurisdictions: jurisdictions)
    }
}

extension ByteReader<[UInt8]> {
    /// Reads one byte of count, and then the items.
    fileprivate mutating func countedList<Item>(_ read: (inout Self) -> Item?) -> [Item]? {
        guard let count = integer(UInt8.self) else { return nil }
        var items: [Item] = []
        for _ in 0..<count {
            guard let item = read(&self) else { return nil }
            items.append(item)
        }
        return items
    }

    fileprivate mutating func textList() -> [String]? { countedList { $0.utf8Field() } }
}

extension [UInt8] {
    fileprivate mutating func append(textList texts: [String]) {
        append(UInt8(clamping: texts.count))
        for text in texts { append(sized: text.utf8) }
    }
}
