import Addressing
import Authority
import ClientAPI
import Compliance
import Enrollment
import Files
import FoundationEssentials
import Identity
import KeyModel
import KeyReplication
import KubernetesKMS
import NIOSSL
import Peering
import PolicyText
import Sealing
import Topology
import Transport
import YAMLGuard

/// What people write, and what names them.
enum DocumentDecoders {
    static let all: [FuzzedDecoder] =
        [policy, compliancePolicy, holderKeys, drill, topology, plugin, seals, keyName, spiffeID, textInPieces]
        + DatabaseFileDecoders.all

    private static let compliancePolicy = FuzzedDecoder(
        "compliance-policy", from: "an operator", shape: .text,
        seeds: { [Array("{algorithms: [aes-256], minStrength: 128, maxAge: 90d, maxAgeOf: {x25519: none}}".utf8)] },
        examine: { input in
            text(input).flatMap { try? CompliancePolicy(parsing: $0, source: "policy") } == nil ? .refused : .accepted
        })

    private static let drill = FuzzedDecoder(
        "drill-record", from: "an operator", shape: .text,
        seeds: {
            var record = DrillRecord()
            record.probes = [DrillRecord.Probe()]
            record.probes[0].gaps = [.init(from: 1000, until: 2500)]
            record.placements = [DrillRecord.Placement()]
            record.unexported = [DrillRecord.Unexported()]
            record.events = [.init("probes run", at: 0)]
            let encoder = JSONEncoder()
            encoder.outputFormatting = .sortedKeys
            return [Array(try encoder.encode(record))]
        },
        examine: { input in
            guard let record = try? JSONDecoder().decode(DrillRecord.self, from: Data(input)) else { return .refused }
            for format in ReportFormat.allCases { _ = try record.report(.init()).document(as: format) }
            return .accepted
        })

    private static let textInPieces = FuzzedDecoder(
        "text-in-pieces", from: "an operator", shape: .text,
        seeds: { [Array("a report on k\u{e4}se\n".utf8)] },
        examine: { input in
            let whole = (try? TextFile.decode(input, source: "file", droppingMark: true)).map { Array($0.utf8) }
            guard (try? decodeInPieces(input)) == whole else { throw FuzzFinding("the pieces give another text") }
            return whole == nil ? .refused : .accepted
        })

    private static func decodeInPieces(_ input: [UInt8]) throws -> [UInt8] {
        var decoder = TextDecoder(source: "file")
        var text: [UInt8] = []
        for start in stride(from: 0, to: input.count, by: 3) { text += try decoder.add(input[start...].prefix(3)) }
        text += try decoder.finish()
        return text
    }

    private static let holderKeys = FuzzedDecoder(
        "holder-keys", from: "an operator", shape: .text,
        seeds: { [Array("{placement: eu, holders: [{node: eu-west, publicKeys: 00ff}]}".utf8)] },
        examine: { input in
            guard let text = text(input), let keys = try? HolderKeys(parsing: text, source: "keys") else {
                return .refused
            }
            guard try HolderKeys(parsing: keys.text, source: "keys") == keys else {
                throw FuzzFinding("the keys are not read back as they were written")
            }
            return .accepted
        })

    private static let seals = FuzzedDecoder(
        "seals-file", from: "an operator", shape: .text,
        seeds: {
            let text = """
                seals:
                  hsm:
                    pkcs11: {module: /lib/p11.so, token: t, key: root, pinFile: /etc/pin, environment: {CONF: /etc/c}}
                  words: {passphraseFile: /etc/words}
                  safe: {escrow: /etc/safe.pub}
                  a: {awsKMS: {key: "arn:aws:kms:r:1:key/k", credentials: instance, jurisdictions: [CH]}}
                  b: {transit: {address: "https://b", key: k, credentials: certificate, jurisdictions: [CH]}}
                  c: {azureKeyVault: {key: "https://v.example/keys/k", credentials: instance, jurisdictions: [CH]}}
                  d:
                    googleKMS:
                      {key: projects/p/locations/l/keyRings/r/cryptoKeys/k, credentials: instance, jurisdictions: [CH]}
                """
            let kmip = "seals: {e: {kmip: {endpoint: 'k:1', key: 1, credentials: certificate, jurisdictions: [CH]}}}"
            return [Array(text.utf8), Array(kmip.utf8)]
        },
        examine: { input in
            guard let text = text(input), let seals = try? SealDefinition.parse(text, source: "seals.yaml") else {
                return .refused
            }
            guard Set(seals.map(\.name)).count == seals.count else { throw FuzzFinding("two seals have one name") }
            return .accepted
        })

    static func text(_ input: [UInt8]) -> String? { String(validating: input, as: UTF8.self) }

    /// As an editor may have written it.
    private static func file(_ input: [UInt8]) -> String? { try? TextFile.decode(input, source: "file") }

    private static let policy = FuzzedDecoder(
        "policy-document", from: "a caller", shape: .text,
        seeds: {
            [
                """
                # Who may use the clusters' keys.
                statements:
                  - id: clusters
                    effect: allow
                    principals: ["spiffe://example.org/workload/*", spiffe://example.org/node/eu-1]
                    actions: [use, describeKey]
                    keys: {tenant: acme, name: "k8s*", tags: {team: platform}}
                    when: [{key: purpose, equals: backup}, {key: zone, prefix: eu-}, {key: run, present: true}]
                  - id: shop
                    effect: allow
                    principals: [spiffe://example.org/tenant/acme/role/web]
                    actions: [secrets]
                    secrets: {tenant: acme, path: "secret/shop/*"}
                  - id: sops
                    effect: allow
                    principals: [spiffe://example.org/tenant/acme/role/web]
                    actions: [use]
                    keys: {tenant: acme, mount: "teams/*", name: "Main*"}
                  - id: nobody
                    effect: forbid
                    principals: [spiffe://example.org/workload/old]
                    actions: [decrypt]
                    keys:
                      placement: eu
                """, #"{"statements":[{"id":"s","effect":"allow","principals":["spiffe://d/x"],"actions":["use"]}]}"#,
            ].map { Array($0.utf8) }
        },
        examine: { input in
            guard let text = text(input),
                let policy = FuzzedDecoder.decoded(input, { _ in try PolicyDocument.parse(text, name: "p") })
            else { return .refused }
            // What is stored is the statements; the text made of them must say the same.
            let again = try FuzzedDecoder.proven("the text of a policy is not read") {
                try PolicyDocument.parse(PolicyDocument.text(of: policy), name: "p")
            }
            guard again.statements == policy.statements else { throw FuzzFinding("the text of a policy says less") }
            return .accepted
        })

    private static let topology = FuzzedDecoder(
        "topology", from: "an operator", shape: .text, seeds: { [Array(localTopology.utf8)] },
        examine: { input in
            guard let text = file(input),
                let topology = FuzzedDecoder.decoded(input, { _ in try FederationTopology.parse(text, source: "t") })
            else { return .refused }
            let names = topology.directoryVoters.allSatisfy { topology.node(named: $0) != nil }
            let regions = topology.nodes.allSatisfy { topology.region(named: $0.region) != nil }
            guard names, regions, topology.clusterID.count == 16 else {
                throw FuzzFinding("a topology with names that nothing bears")
            }
            return .accepted
        })

    private static let localTopology = """
        cluster:
          name: local
        trustDomain: claviger.local
        operators:
          - spiffe://claviger.local/operator/admin
        clouds: [aws, gcp]
        regions:
          eu-west: {cloud: aws, jurisdictions: [EU]}
          eu-central: {cloud: gcp, jurisdictions: [DE, EU]}
          eu-north: {cloud: aws, jurisdictions: [EU]}
        nodes:
          - {name: a, number: 1, region: eu-west, host: 127.0.0.1, peerPort: 7101, apiPort: 7201, metricsPort: 7301}
          - {name: b, number: 2, region: eu-central, host: "::1", peerPort: 7102, apiPort: 7202, metricsPort: 7302}
          - {name: c, number: 3, region: eu-north, host: node-c, peerPort: 7103, apiPort: 7203, metricsPort: 7303}
        directory:
          voters: [a, b, c]
        placements:
          eu: {jurisdictions: [EU, DE], replicas: 3, leaderPreference: [eu-west], survive: region, maxStaleness: 60s}
        timing: {heartbeat: 100ms, election: 1s, tick: 10ms}
        """

    private static let plugin = FuzzedDecoder(
        "plugin-configuration", from: "an operator", shape: .text,
        seeds: {
            [
                """
                socket: /run/claviger/kms.sock
                socketMode: 0660
                socketOwner: 0
                key: eu/acme/k8s.orders_1
                endpoints: [127.0.0.1:7201, "[::1]:7202"]
                regions: [eu-west]
                identity: /etc/claviger/identity
                trustDomain: claviger.local
                statusRefresh: 2s
                proofInterval: 1m
                allowedUIDs: [0, 1000]
                logLevel: info
                """,
                """
                endpoints: [127.0.0.1:7201]
                identity: /etc/claviger/identity
                metricsAddress: 127.0.0.1:7311
                sockets:
                  - {name: a, socket: /run/a.sock, key: eu/acme/a}
                  - {name: b, socket: /run/b.sock, key: us/acme/b, regions: [us-east]}
                """,
            ].map { Array($0.utf8) }
        },
        examine: { input in
            guard let text = file(input),
                let plugin = FuzzedDecoder.decoded(input, { _ in try PluginConfiguration.parse(text, source: "p") })
            else { return .refused }
            let endpoints = plugin.sockets.flatMap(\.endpoints)
            guard !endpoints.isEmpty, endpoints.allSatisfy({ (1...65_535).contains($0.port) && !$0.host.isEmpty }),
                plugin.sockets.allSatisfy({ $0.key.utf8.split(separator: UInt8(ascii: "/")).count == 3 }),
                Set(plugin.sockets.map(\.name)).count == plugin.sockets.count
            else { throw FuzzFinding("a configuration that says nothing") }
            return .accepted
        })

    private static let keyName = FuzzedDecoder(
        "key-name", from: "a caller", shape: .text, isCanonical: true,
        seeds: { ["eu/acme/orders", "eu/a-1/k8s.orders_1"].map { Array($0.utf8) } },
        decode: { input in try text(input).map { try KeyName(parsing: $0) } }, encode: { Array($0.description.utf8) })

    private static let spiffeID = FuzzedDecoder(
        "spiffe-id", from: "a certificate", shape: .text, isCanonical: true,
        seeds: {
            [
                "spiffe://claviger.local/region/eu-west/node/eu-west-1", "spiffe://claviger.local",
                "spiffe://a.b_c-1/workload/kms.Plugin",
            ].map { Array($0.utf8) }
        }, decode: { input in try text(input).map { try SPIFFEID($0) } }, encode: { Array($0.uri.utf8) },
        and: NodeNames.compare)
}

/// Who a certificate says that its holder is.
enum CertificateDecoders {
    static let all = [certificate, request, joinToken, authority, revocation]

    private static let node = SPIFFEID.node(trustDomain: "claviger.local", region: "eu-west", name: "eu-west-1")

    private static let request = FuzzedDecoder(
        "certificate-request", from: "a new node", hasFixedSeeds: false,
        seeds: {
            let path = "\(FileManager.default.temporaryDirectory.path)/claviger-\(UUID())"
            defer { try? FileManager.default.removeItem(atPath: path) }
            return [try bytes(ofPEM: IdentityDirectory(path).request(for: node))]
        },
        examine: { input in
            let text = pem(of: input, kind: "CERTIFICATE REQUEST")
            guard let request = try? CertificateRequest(pem: text, for: node, source: "r") else { return .refused }
            let leaf = try CertificateAuthority.create(trustDomain: node.trustDomain).sign(
                request.publicKey, as: node, days: 1)
            let summary = try CertificateSummary(pem: CertificateFile.pem([leaf]), path: "c")
            guard summary.identity == node, !summary.isAuthority else { throw FuzzFinding("a request got more") }
            return .accepted
        })

    /// The input is what stands in base64 behind the prefix.
    private static let joinToken = FuzzedDecoder(
        "join-token", from: "an operator", hasFixedSeeds: false,
        seeds: {
            let token = JoinToken(
                secret: Array(0..<32), identity: node, signer: HostPort(host: "::1", port: 7401),
                authority: try CertificateAuthority.create(trustDomain: node.trustDomain).certificate)
            return [try bytes(ofPEM: String(token.text().drop { $0 != "." }.dropFirst()))]
        },
        examine: { input in
            let text = "claviger-join-1." + Data(input).base64EncodedString()
            guard let token = try? JoinToken(parsing: text, source: "t") else { return .refused }
            guard try JoinToken(parsing: token.text(), source: "t") == token else {
                throw FuzzFinding("another token comes back")
            }
            return .accepted
        })

    private static let authority = FuzzedDecoder(
        "authority", from: "a signer", hasFixedSeeds: false,
        seeds: {
            [try bytes(ofPEM: CertificateAuthority.create(trustDomain: "d", scope: .jurisdiction("EU")).bundle.pem())]
        },
        examine: { input in
            guard let bundle = try? TrustBundle(pem: pem(of: input), path: "a") else { return .refused }
            _ = bundle.issuer(ofDER: input)
            guard try TrustBundle(pem: bundle.pem(), path: "a") == bundle else {
                throw FuzzFinding("what is written to ca.pem is another authority")
            }
            return .accepted
        })

    private static let revocation = FuzzedDecoder(
        "revocation", from: "another node", isCanonical: true,
        seeds: {
            let key = "sha256:" + String(repeating: "0f", count: 32)
            let bodies: [DirectoryCommand.Body] = [
                .revoke(subject: key, reason: "lost", after: node.uri), .unrevoke(subject: key),
            ]
            return bodies.map { DirectoryCommandCodec.encode(.init($0, header: .init(proposedAt: 5, principal: "x"))) }
        }, decode: { try DirectoryCommandCodec.decode($0) }, encode: { DirectoryCommandCodec.encode($0) },
        and: { command in
            guard case .revoke(let subject, let reason, _) = command.body else { return }
            try? Revocation.check(subject: subject, reason: reason)
        })

    private static let certificate = FuzzedDecoder(
        "certificate", from: "another node", hasFixedSeeds: false,
        seeds: {
            let authority = try CertificateAuthority.create(trustDomain: "claviger.local")
            return try [authority.issue(node).certificatePEM].map { try bytes(ofPEM: $0) }
        },
        examine: { input in
            let summary = FuzzedDecoder.decoded(input) { try CertificateSummary(pem: pem(of: $0), path: "c") }
            let uri = FuzzedDecoder.decoded(input) { bytes in
                PeerCertificate.uri(of: try NIOSSLCertificate(bytes: bytes, format: .der))
            }
            guard let identity = summary?.identity else { return .refused }
            try NodeNames.compare(identity)
            // The TLS library's reader is the one that admits; it may refuse what ours takes, never see another name.
            guard uri == nil || uri == identity.uri else {
                throw FuzzFinding("one reader sees \(identity.uri), the other \(uri ?? "nobody")")
            }
            return .accepted
        })

    private static func pem(of bytes: [UInt8], kind: String = "CERTIFICATE") -> String {
        let text = Data(bytes).base64EncodedString(options: [.lineLength64Characters, .endLineWithLineFeed])
        return "-----BEGIN \(kind)-----\n\(text)\n-----END \(kind)-----\n"
    }

    private static func bytes(ofPEM text: String) throws -> [UInt8] {
        let body = text.split(separator: "\n").filter { !$0.hasPrefix("-----") }.joined()
        guard let bytes = Data(base64Encoded: body) else { throw FuzzFinding("a certificate that is no PEM") }
        return [UInt8](bytes)
    }
}

/// A node's name is read in more than one place; all must read the same.
enum NodeNames {
    @Sendable static func compare(_ id: SPIFFEID) throws(FuzzFinding) {
        if let node = NodeIdentity(uri: id.uri) {
            guard node.description == id.uri, id.nodeName == node.name, id.trustDomain == node.trustDomain else {
                throw FuzzFinding("two readers see two nodes in \(id.uri)")
            }
        }
        // A pattern without a star that is read at all speaks of this name and of no other.
        if !id.segments.isEmpty, let pattern = try? PrincipalPattern(parsing: id.uri) {
            guard pattern.matches(id.uri), !pattern.matches(id.uri + "/x") else {
                throw FuzzFinding("the pattern of a name does not match it")
            }
        }
    }
}
