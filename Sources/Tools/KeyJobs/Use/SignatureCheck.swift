import Administration
package import ClientAPI

/// Judges a node's answer about a signature or a MAC, and explains one that is not valid.
package struct SignatureCheck {
    private let key: String
    /// Nil if any usable version may have made it.
    private let version: UInt32?
    private let noun: String
    private let padding: String?
    private let saltLength: String?
    private let format: String?

    /// The last three are the options of the call, as they were typed.
    package init(key: String, version: UInt32?, isMAC: Bool, padding: String?, saltLength: String?, format: String?) {
        self.key = key
        self.version = version
        noun = isMAC ? "MAC" : "signature"
        self.padding = padding
        self.saltLength = saltLength
        self.format = format
    }

    /// Throws unless the node has found `claimed` valid.
    package func requireValid(_ claimed: [UInt8], by answer: Claviger_V1_VerifyResponse) throws {
        if answer.hasMadeBy { throw refusal(of: answer.madeBy) }
        guard answer.valid else {
            let versions = version.map { "version \($0)" } ?? "any usable version"
            let lines = ["the \(noun) is not valid under \(versions) of the key"] + hints(for: answer, claimed)
            throw CommandFailure(lines.joined(separator: "\n"))
        }
    }

    /// The error has the code that naming the version would have given.
    private func refusal(of maker: Claviger_V1_UnusableVersion) -> ClientError {
        let advice =
            maker.isCompromised
            ? "Anyone who has that version's material could have made it; to accept it anyway, add "
                + "--allow-compromised"
            : "`claviger key show \(key)` lists the versions"
        return ClientError(
            .invalidKeyState,
            "the \(noun) matches version \(maker.version) of the key, which may not be used: "
                + "\(maker.reason). \(advice)")
    }

    /// What else than a forgery could explain the answer.
    private func hints(for answer: Claviger_V1_VerifyResponse, _ claimed: [UInt8]) -> [String] {
        var hints: [String] = []
        let untried = answer.untriedVersions
        if !untried.isEmpty {
            let numbers = untried.prefix(10).map { "\($0)" } + (untried.count > 10 ? ["..."] : [])
            hints.append(
                "versions that are destroyed or expired were not tried: \(numbers.joined(separator: ", "))")
        }
        let isPSS = answer.algorithm.hasPrefix("rsa") && padding?.lowercased() != "pkcs1"
        if isPSS, saltLength?.lowercased() != "auto" {
            hints.append("another signer may have used another salt (--salt-length auto) or --padding pkcs1")
        }
        guard answer.algorithm.hasPrefix("ecdsa") else { return hints }
        let looksRaw = [64, 96, 132].contains(claimed.count)
        let isRawAsked = format?.lowercased() == "raw"
        if looksRaw, !isRawAsked { hints.append("the signature has the length of raw r and s: try --format raw") }
        if !looksRaw, isRawAsked {
            hints.append("the signature does not have the length of raw r and s: try --format der")
        }
        return hints
    }
}
