package import Files
import Glibc
import Identity
import Sovereignty

/// To which key a signer gives the name of a node.
package enum NodePin: Hashable, Sendable {
    /// Only to the key with this fingerprint.
    case key(String)
    /// The node has run with a key that the signer has not seen, so only to a key that has a certificate for the name.
    case unseenKey
    /// To the next key that asks, by an operator's decision.
    case released

    /// Whether the name may go to a key. `isCertified` says that the key has, or had, a certificate for it.
    package func admits(_ key: String, isCertified: Bool) -> Bool {
        switch self {
        case .key(let pinned): pinned == key
        case .unseenKey: isCertified
        case .released: true
        }
    }

    /// The pin after the signer has seen that a node exists. What it sees never replaces a key, or undoes a release.
    package static func noting(_ seen: NodePin, over present: NodePin?) -> NodePin {
        guard let present, present != .unseenKey else { return seen }
        return present
    }

    fileprivate var text: String {
        switch self {
        case .key(let key): key
        case .unseenKey: "unseen"
        case .released: "released"
        }
    }

    fileprivate init?(text: String) {
        switch text {
        case Self.unseenKey.text: self = .unseenKey
        case Self.released.text: self = .released
        case _ where text.hasPrefix(KeyFingerprint.prefix): self = .key(text)
        default: return nil
        }
    }
}

/// A signer's pins, in a file for each node. Changes take turns across processes, and are on disk when they return.
package struct NodePinStore: Sendable {
    private let path: String

    package init(state directory: String) { path = "\(directory)/pins" }

    /// Makes the directory, and throws unless this process may write there.
    package func prepare() throws(LocatedError) {
        try PrivateFile.makeDirectory(path)
        guard access(path, W_OK) == 0 else { throw LocatedError(path, "cannot be written: \(SystemError.phrase)") }
    }

    /// Nil for a node of which the signer knows nothing. A damaged pin is an error, so that it admits nobody.
    package func pin(of node: String) throws(LocatedError) -> NodePin? {
        let file = try file(of: node)
        guard access(file, F_OK) == 0 || errno != ENOENT else { return nil }
        guard let pin = NodePin(text: try TextFile.read(file, limit: 256).filter { !$0.isWhitespace }) else {
            throw LocatedError(file, "this is not the pin of a node; 'claviger ca unpin' replaces it")
        }
        return pin
    }

    /// Pins the name to the key and returns nil, or returns the pin that forbids it.
    package func claim(_ node: String, for key: String, isCertified: Bool) throws(LocatedError) -> NodePin? {
        try inTurn { () throws(LocatedError) in
            if let present = try pin(of: node), !present.admits(key, isCertified: isCertified) { return present }
            // An equal pin is written again, because a crash may have come between its renaming and its sync.
            try write(.key(key), of: node)
            return nil
        }
    }

    /// Records a node that got its certificate in another way.
    package func note(_ seen: NodePin, of node: String) throws(LocatedError) {
        try inTurn { () throws(LocatedError) in
            let present = try pin(of: node)
            let next = NodePin.noting(seen, over: present)
            if next != present { try write(next, of: node) }
        }
    }

    /// Pins the name to the key, whichever key had it.
    package func assign(_ node: String, to key: String) throws(LocatedError) {
        try inTurn { () throws(LocatedError) in try write(.key(key), of: node) }
    }

    /// Lets the next key have the name. Returns the fingerprint of the key that had it, if that is known.
    package func release(_ node: String) throws(LocatedError) -> String? {
        guard TextFile.exists(try file(of: node)) else {
            throw LocatedError(path, "there is no pin of the node \(node); check its name, and the signer's directory")
        }
        return try inTurn { () throws(LocatedError) in
            let former = try? pin(of: node)
            try write(.released, of: node)
            guard case .key(let key)? = former else { return nil }
            return key
        }
    }

    private func inTurn<Result>(_ body: () throws(LocatedError) -> Result) throws(LocatedError) -> Result {
        try PrivateFile.makeDirectory(path)
        return try DirectoryMutex.hold(path, body)
    }

    private func file(of node: String) throws(LocatedError) -> String {
        guard NameRules.isName(node) else { throw LocatedError("", "'\(node)' is not the name of a node") }
        return "\(path)/\(node)"
    }

    /// Everybody may read the file, because root may release a pin of a signer that runs as another user.
    private func write(_ pin: NodePin, of node: String) throws(LocatedError) {
        try PrivateFile.write(pin.text + "\n", to: file(of: node), mode: 0o644, replacing: true)
    }
}
