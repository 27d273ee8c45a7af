import Addressing
import Sovereignty

/// One of the clouds that run Google's software apart from each other: the public one, or a sovereign one.
struct GoogleUniverse: Hashable, Sendable {
    static let ofPublic = GoogleUniverse(known: "googleapis.com")
    private static let s3ns = GoogleUniverse(known: "s3nsapis.fr")

    /// What the addresses of its services end with, in lower case.
    let domain: String

    /// Nil for a text that is no domain.
    init?(_ text: String) {
        let labels = text.lowercased().split(separator: ".", omittingEmptySubsequences: false)
        guard labels.count > 1, labels.allSatisfy({ NameRules.isName(String($0)) }), HostKind(text) == .name else {
            return nil
        }
        domain = text.lowercased()
    }

    /// The known universe that an address belongs to. Nil for any other, such as a private endpoint.
    init?(of url: WebURL) {
        guard let found = [Self.ofPublic, Self.s3ns].first(where: { Self.isHost(of: url, below: $0.domain) }) else {
            return nil
        }
        self = found
    }

    private init(known domain: String) { self.domain = domain }

    /// What the name of a key tells of its universe.
    enum Sign: Equatable {
        case none
        /// The universe is nil for a sovereign cloud whose domain is not known here.
        case sovereign(GoogleUniverse?)

        /// A sovereign cloud puts a word and a colon before a project's ID, where an older project of the public cloud
        /// has a domain. A project's number has no prefix, but the regions of those clouds begin with `u-`.
        init(project: String, location: String) {
            let prefix = project.contains(":") ? project.lowercased().prefix { $0 != ":" } : nil
            let location = location.lowercased()
            if prefix == "s3ns" || location.hasPrefix("u-france-") {
                self = .sovereign(GoogleUniverse.s3ns)
            } else if prefix?.contains(".") == false || location.hasPrefix("u-") {
                self = .sovereign(nil)
            } else {
                self = .none
            }
        }

        /// Whether the key can be in that universe.
        func allows(_ universe: GoogleUniverse) -> Bool {
            switch self {
            case .none: true
            case .sovereign(let known?): universe == known
            case .sovereign(nil): universe != .ofPublic && universe != GoogleUniverse.s3ns
            }
        }
    }

    /// Only the regional endpoints end TLS in their region. An address such as `europe-west3-cloudkms.googleapis.com`
    /// leads to the front end that is nearest to the caller.
    static func isGlobal(_ url: WebURL) -> Bool {
        isHost(of: url, below: ofPublic.domain) && !isHost(of: url, below: "rep.\(ofPublic.domain)")
    }

    private static func isHost(of url: WebURL, below domain: String) -> Bool {
        let labels = url.host.lowercased().split(separator: ".")
        return labels.reversed().starts(with: domain.split(separator: ".").reversed())
    }
}
