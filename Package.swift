// swift-tools-version: 6.2
import PackageDescription

// Rooms and layers are in docs/design/architecture.md; TidyTests holds every target to them.

// MARK: - Packages

let nio: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioEmbedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2: Target.Dependency = .product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioHPACK: Target.Dependency = .product(name: "NIOHPACK", package: "swift-nio-http2")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let nioTLS: Target.Dependency = .product(name: "NIOTLS", package: "swift-nio")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let protobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let x509: Target.Dependency = .product(name: "X509", package: "swift-certificates")
let asn1: Target.Dependency = .product(name: "SwiftASN1", package: "swift-asn1")
let jwt: Target.Dependency = .product(name: "JWTKit", package: "jwt-kit")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let signals: Target.Dependency = .product(name: "UnixSignals", package: "swift-service-lifecycle")
let arguments: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let histogram: Target.Dependency = .product(name: "Histogram", package: "hdrhistogram-swift")

let package = Package(
    name: "claviger",
    products: [
        // For programs of others: see docs/guides/clients.md.
        .library(name: "ClavigerClient", targets: ["ClavigerClient"]),
        // What is loaded into a node's process to make its disk and its clocks go wrong.
        .library(name: "claviger-faults", type: .dynamic, targets: ["CFaults"]),
        // What OpenSSL, OpenSSH, Java and nginx load: see docs/guides/pkcs11.md.
        .library(name: "claviger-pkcs11", type: .dynamic, targets: ["CPKCS11Module"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio.git", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-http2.git", from: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-collections.git", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-protobuf.git", from: "1.39.0"),
        .package(url: "https://github.com/apple/swift-crypto.git", from: "4.5.2"),
        .package(url: "https://github.com/apple/swift-certificates.git", from: "1.21.1"),
        .package(url: "https://github.com/apple/swift-asn1.git", from: "1.7.4"),
        .package(url: "https://github.com/vapor/jwt-kit.git", from: "5.7.1"),
        .package(url: "https://github.com/apple/swift-log.git", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-argument-parser.git", from: "1.8.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle.git", from: "2.13.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift.git", from: "0.2.0"),
    ],
    targets: [
        // 0: C libraries, bytes, rules for names and places, hosts and ports, TLS, the gRPC and HTTP layers
        .systemLibrary(name: "CRocksDB", pkgConfig: "rocksdb", providers: [.apt(["librocksdb-dev"])]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CYAML", providers: [.apt(["libyaml-dev"])]),
        .systemLibrary(name: "CPKCS11", providers: [.apt(["libp11-kit-dev"])]),
        .systemLibrary(name: "CGFShare", providers: [.apt(["libgfshare-dev"])]),
        .systemLibrary(name: "CSQLite", providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "CPostgreSQL", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
        .systemLibrary(name: "CMariaDB", pkgConfig: "libmariadb", providers: [.apt(["libmariadb-dev"])]),
        .target(name: "CPlatform"),
        .target(name: "CTLSChains", dependencies: [nioSSL]),
        .target(name: "CCrashDisk", dependencies: ["CRocksDB"]),
        .target(name: "CFuzzer"),
        .target(name: "CChaos"),
        .target(name: "CFaultPage"),
        // Without start files and a runtime of its own: it is loaded into programs that have theirs, or need none.
        .target(
            name: "CFaults", dependencies: ["CFaultPage"],
            linkerSettings: [.unsafeFlags(["-nostartfiles", "-static-stdlib"])]),
        .target(name: "Bytes"),
        .target(name: "Sovereignty"),
        .target(name: "Addressing"),
        .target(name: "Files"),
        .target(name: "TimeFormats"),
        .target(name: "TTLV"),
        .target(name: "TraceContext", dependencies: ["Bytes"]),
        .target(name: "StrictJSON", dependencies: ["Bytes"]),
        .target(name: "RequestSigning", dependencies: ["Bytes", "TimeFormats", crypto]),
        .target(name: "HTTPClient", dependencies: ["Addressing", "Transport", nio, nioHTTP1, nioPosix, nioSSL]),
        .target(name: "KMIPClient", dependencies: ["Addressing", "TTLV", "Transport", nio, nioPosix, nioSSL]),
        .target(name: "SQLite", dependencies: ["CSQLite"]),
        .target(
            name: "Transport", dependencies: ["Addressing", "Files", "TimeFormats", nio, nioPosix, nioSSL, nioTLS]),
        .target(name: "HTTPServer", dependencies: ["Addressing", "Transport", nio, nioHTTP1, deque, "TraceContext"]),
        .target(name: "MetricsPort", dependencies: ["Addressing", "HTTPServer", nio, nioHTTP1]),
        .target(
            name: "UnaryGRPC",
            dependencies: [
                "Bytes", "Addressing", "Transport", nio, nioPosix, nioHTTP2, nioHPACK, nioSSL, nioTLS, deque,
                "TraceContext",
            ]),

        // 1: pure models, public messages, telemetry
        .target(name: "Raft", dependencies: ["Bytes"]),
        .target(name: "KeyModel", dependencies: ["Bytes", "Sovereignty", "Raft"]),
        .target(name: "ClientMessages", dependencies: [protobuf], exclude: ["Protos"]),
        .target(
            name: "ClientAPI",
            dependencies: [
                "Addressing", "ClientMessages", "Files", "Sovereignty", "StrictJSON", "TraceContext", "Transport",
                "UnaryGRPC", nio, nioPosix, protobuf,
            ]),
        .target(name: "EtcdAPI", dependencies: [protobuf], exclude: ["Protos"]),
        .target(name: "EtcdClient", dependencies: ["EtcdAPI", "Transport", "UnaryGRPC", nio, protobuf]),
        .target(name: "Telemetry", dependencies: ["TimeFormats", logging]),
        // The archive, since machines that run programs need not have the library.
        .target(name: "YAMLGuard", dependencies: ["CYAML"], linkerSettings: [.linkedLibrary(":libyaml.a")]),
        .target(
            name: "ObjectStorage",
            dependencies: [
                "Files", "HTTPClient", "RequestSigning", crypto, nio, nioHTTP1, nioPosix, nioSSL,
            ]),
        .target(name: "ProgramSupport", dependencies: ["StrictJSON", "TimeFormats", arguments]),

        // 2: formats, cryptography, audit, the federation as files
        .target(name: "Wire", dependencies: ["Raft", protobuf], exclude: ["Protos"]),
        .target(name: "KeyCrypto", dependencies: ["COpenSSL", "CPlatform", "Bytes", "Sovereignty", crypto]),
        .target(name: "KeyFormats", dependencies: ["Bytes", "Files", "KeyCrypto", asn1]),
        .target(name: "DatabasePasswords", dependencies: ["Bytes", "COpenSSL", crypto]),
        .target(name: "StreamEncryption", dependencies: ["Bytes", "Files", crypto]),
        .target(name: "DataKeyCaching"),
        .target(name: "RecoveryPlanning", dependencies: ["KeyModel"]),
        .target(
            name: "AuditFormats",
            dependencies: [
                "Addressing", "Bytes", "Files", "KeyCrypto", "KeyModel", "Sovereignty", "Telemetry", "YAMLGuard",
                crypto, "TraceContext", "TimeFormats",
            ]),
        .target(
            name: "Backup",
            dependencies: [
                "KeyModel",
                "Bytes", "CGFShare", "COpenSSL", "Files", "KeyCrypto", "Sovereignty", "TimeFormats", crypto,
            ],
            linkerSettings: [.linkedLibrary(":libgfshare.a")]),
        .target(
            name: "Compliance",
            dependencies: ["Bytes", "KeyCrypto", "KeyModel", "Sovereignty", "TimeFormats", "YAMLGuard"]),
        .target(name: "PolicyText", dependencies: ["KeyModel", "Sovereignty", "YAMLGuard"]),
        .target(
            name: "Audit", dependencies: ["CPlatform", "Bytes", "Telemetry", "AuditFormats", "SQLite", crypto]),
        .target(
            name: "Topology",
            dependencies: ["Bytes", "Sovereignty", "Addressing", "Files", "YAMLGuard", "TimeFormats", crypto]),
        .target(
            name: "Identity",
            dependencies: ["Bytes", "Sovereignty", "Files", "Topology", "TimeFormats", crypto, x509, asn1]),
        .target(name: "Authority", dependencies: ["Bytes", "Files", "Topology", "Identity", crypto, x509, asn1]),
        .target(
            name: "LocalDeployment",
            dependencies: ["Bytes", "Sovereignty", "Addressing", "Files", "Topology", "Identity", "Authority"]),
        .target(name: "Verification", dependencies: ["Sovereignty", "Bytes", "Files", "Topology"]),

        // 3: disk and network
        .target(
            name: "Sealing",
            dependencies: [
                "CPKCS11", "CPlatform", "Bytes", "Sovereignty", "Files", "YAMLGuard", "KeyCrypto", "KeyFormats", asn1,
                "Addressing", "HTTPClient", "RequestSigning", "StrictJSON", "TimeFormats", "Transport", nio, nioHTTP1,
                nioSSL, "KMIPClient", "TTLV", nioPosix,
            ]),
        .target(name: "Storage", dependencies: ["CRocksDB", "CPlatform", "Bytes", "Raft", "Telemetry", crypto]),
        .target(
            name: "Peering",
            dependencies: [
                "Addressing", "Transport", "Raft", "Telemetry", "Wire", nio, nioPosix, nioSSL, nioTLS, logging,
            ]),

        // 4 and 5: groups, and the key state machine on them
        .target(name: "Cluster", dependencies: ["CPlatform", "Bytes", "Raft", "Wire", "Storage", "Peering"]),
        .target(
            name: "KeyReplication",
            dependencies: [
                "Addressing", "Bytes", "Sovereignty", "Raft", "KeyModel", "Peering", "Storage", "Cluster", protobuf,
                crypto,
            ],
            exclude: ["Protos"]),

        // 6: services, simulation
        .target(
            name: "ServiceCore",
            dependencies: [
                "Audit", "Bytes", "Cluster", "KeyCrypto", "KeyModel", "KeyReplication", "Peering", "Raft", "Storage",
                "Telemetry", deque, "TraceContext",
            ]),
        .target(
            name: "RemnantOperations",
            dependencies: [
                "Audit", "Backup", "Bytes", "Cluster", "KeyCrypto", "KeyModel", "KeyReplication", "Peering", "Raft",
                "Files", "ServiceCore", "Storage", crypto,
            ]),
        .target(
            name: "EpochOperations",
            dependencies: [
                "Audit", "Cluster", "KeyCrypto", "KeyModel", "KeyReplication", "Peering", "Raft", "RemnantOperations",
                "ServiceCore",
            ]),
        .target(
            name: "KeyOperations",
            dependencies: [
                "Audit", "Bytes", "Cluster", "Compliance", "EpochOperations", "Files", "KeyCrypto", "KeyFormats",
                "KeyModel", "KeyReplication", "Peering", "Raft", "ServiceCore", "Sovereignty",
            ]),
        .target(
            name: "AccessOperations",
            dependencies: [
                "Audit", "Bytes", "Cluster", "KeyModel", "KeyReplication", "Raft", "ServiceCore", "Sovereignty",
                "PolicyText", "KeyCrypto", "MountOperations", "Topology",
                "Addressing", "Files", "Identity", crypto,
            ]),
        .target(
            name: "LoginOperations",
            dependencies: [
                "AccessOperations", "Addressing", "Audit", "Bytes", "Cluster", "KeyCrypto", "KeyFormats", "KeyModel",
                "KeyReplication", "ServiceCore", "Sovereignty", "StrictJSON", "TimeFormats", "YAMLGuard", crypto, jwt,
            ]),
        .target(
            name: "MountOperations",
            dependencies: ["Audit", "Bytes", "KeyCrypto", "KeyModel", "KeyReplication", "ServiceCore", "Sovereignty"]),
        .target(
            name: "SecretOperations",
            dependencies: [
                "Audit", "Bytes", "Cluster", "Compliance", "KeyCrypto", "KeyModel", "KeyReplication", "MountOperations",
                "Raft", "ServiceCore", "Sovereignty", "StrictJSON",
            ]),
        .target(
            name: "LeaseOperations",
            dependencies: [
                "Audit", "Bytes", "Cluster", "DatabasePasswords", "KeyModel", "KeyReplication", "LoginOperations",
                "MountOperations", "Raft", "ServiceCore", "Sovereignty",
            ]),
        .target(
            name: "TransitOperations",
            dependencies: [
                "Audit", "Bytes", "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "MountOperations",
                "ServiceCore", "Sovereignty", asn1,
            ]),
        .target(
            name: "FederationOperations",
            dependencies: [
                "Addressing", "Audit", "Cluster", "KeyCrypto", "KeyModel", "KeyReplication", "Peering", "Raft",
                "RemnantOperations", "ServiceCore", "Sovereignty", "Storage", "Topology",
            ]),
        .target(
            name: "AuditOperations",
            dependencies: [
                "Audit", "Cluster", "FederationOperations", "KeyCrypto", "KeyModel", "KeyReplication", "Raft",
                "ServiceCore",
            ]),
        .target(
            name: "DrillOperations",
            dependencies: [
                "Audit", "AuditOperations", "Bytes", "Cluster", "Compliance", "KeyCrypto", "KeyModel", "KeyReplication",
                "Peering", "Raft", "ServiceCore", "Storage", "Transport",
            ]),
        .target(
            name: "ComplianceOperations",
            dependencies: [
                "AccessOperations",
                "Audit", "Bytes", "Cluster", "Compliance", "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication",
                "LoginOperations", "Peering", "Raft", "ServiceCore", "YAMLGuard",
            ]),
        .target(
            name: "RecoveryOperations",
            dependencies: [
                "Addressing", "Audit", "Backup", "Bytes", "Cluster", "FederationOperations", "KeyCrypto", "KeyModel",
                "KeyReplication", "MountOperations", "Peering", "Raft", "RemnantOperations", "ServiceCore", "Storage",
                "SecretOperations", "Topology",
            ]),
        .target(
            name: "Simulation",
            dependencies: [
                "Sovereignty", "CCrashDisk", "Raft", "KeyModel", "Wire", "KeyCrypto", "Audit", "Storage", "Peering",
                "Cluster",
                "KeyReplication", "Bytes", "DataKeyCaching", "Addressing", "RecoveryPlanning",
            ]),

        // 7: protocols
        .target(
            name: "Serving",
            dependencies: [
                "AuditFormats", "Bytes", "Cluster", "KeyReplication",
                "KeyModel", "ServiceCore", "Telemetry", "Files", "Identity", "Topology", "Transport", deque, nio,
            ]),
        .target(
            name: "NodeEndpoints",
            dependencies: [
                "HistoryMessages",
                "Sovereignty", "Bytes", "Addressing", "UnaryGRPC", "KeyModel", "ClientAPI", "Telemetry", "Files",
                "Identity",
                "KeyOperations", "AuditFormats", "Compliance", "StrictJSON", "Raft", "Verification", "AccessOperations",
                "AuditOperations", "ComplianceOperations", "DrillOperations", "EpochOperations", "FederationOperations",
                "RecoveryOperations", "ServiceCore", "Serving", "MetricsPort", "LoginOperations", "MountOperations",
                "SecretOperations", "TransitOperations", nio, protobuf, deque,
                "Transport", "LeaseOperations", "PolicyText", "KeyReplication", "Backup", "RemnantOperations",
            ]),
        .target(
            name: "HTTPFormats", dependencies: ["HTTPServer", "StrictJSON", "TimeFormats", "Transport", nio, nioHTTP1]),
        .target(
            name: "HTTPEndpoints",
            dependencies: [
                "AuditFormats", "HTTPFormats", "HTTPServer", "KeyModel", "KeyReplication", "ServiceCore", "Telemetry",
            ]),
        .target(
            name: "AWSKMS",
            dependencies: [
                "AccessOperations", "Bytes", "HTTPEndpoints", "HTTPFormats", "HTTPServer", "KeyCrypto", "KeyModel",
                "KeyOperations", "KeyReplication", "RequestSigning", "ServiceCore", "Serving", "Sovereignty",
                "StrictJSON", "TimeFormats", nio, nioHTTP1,
            ]),
        .target(
            name: "VaultAPI",
            dependencies: [
                "AccessOperations", "Audit", "Bytes", "HTTPEndpoints", "HTTPFormats", "HTTPServer", "Identity",
                "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "LoginOperations", "MountOperations",
                "SecretOperations", "LeaseOperations",
                "ServiceCore", "Serving", "Sovereignty", "StrictJSON", "TimeFormats", "TransitOperations", "Transport",
                nio, nioHTTP1,
            ]),
        .target(
            name: "KMIP",
            dependencies: [
                "KeyModel", "ServiceCore", "Serving", nio,
                "AccessOperations", "Addressing", "Cluster", "Identity", "KeyReplication", "Telemetry", "Transport",
                "TTLV", "Bytes", "KeyCrypto", "KeyOperations", "TraceContext",
            ]),
        .target(
            name: "FailoverProxy",
            dependencies: [
                "Addressing", "Bytes", "HTTPClient", "HTTPFormats", "HTTPServer", "RequestSigning", "Telemetry",
                "Transport", logging, nio, nioHTTP1, nioSSL,
            ]),
        .target(
            name: "VaultMigration",
            dependencies: [
                "Addressing", "Bytes", "ClientAPI", "Files", "HTTPClient", "KeyCrypto", "KeyFormats", "KeyModel",
                "StrictJSON", "TimeFormats", "Transport", nio, nioHTTP1, nioSSL,
            ]),
        .target(
            name: "KubernetesKMS",
            dependencies: [
                "Bytes", "Sovereignty", "Addressing", "Files", "Transport", "UnaryGRPC", "ClientAPI", "Telemetry",
                "YAMLGuard", "TimeFormats", "MetricsPort", nio, nioPosix, protobuf, crypto, logging, "TraceContext",
            ],
            exclude: ["Protos"]),
        .target(name: "KubernetesSetup", dependencies: ["Addressing", "Bytes", "Sovereignty", "Topology", crypto]),
        .target(
            name: "KubernetesStorage",
            dependencies: [
                "Addressing", "Bytes", "EtcdAPI", "Files", "KeyCrypto", "Transport", "UnaryGRPC", crypto, nio, nioPosix,
                protobuf,
            ],
            exclude: ["Protos"]),
        .target(
            name: "KubernetesRewrite",
            dependencies: [
                "Addressing", "Bytes", "CPlatform", "Files", "HTTPClient", "StrictJSON", "TimeFormats", "Transport",
                "YAMLGuard", crypto, nio, nioHTTP1, nioPosix, nioSSL,
            ]),
        .target(
            name: "Enrollment",
            dependencies: [
                "Addressing", "Files", "Transport", "UnaryGRPC", "Topology", "Identity", nio, nioPosix, protobuf, x509,
                asn1,
            ],
            exclude: ["Protos"]),
        .target(
            name: "Signer",
            dependencies: [
                "Addressing", "Files", "Transport", "UnaryGRPC", "ClientAPI", "Telemetry", "Topology", "Identity",
                "Authority", "Enrollment", nio, nioPosix, protobuf, x509, asn1, logging,
            ]),
        .target(name: "HistoryMessages", dependencies: ["ClientMessages", "KeyModel"]),
        .target(
            name: "Administration",
            dependencies: [
                "HistoryMessages", "RecoveryPlanning",
                "AuditFormats", "Backup", "Bytes", "ClientAPI", "Compliance", "Files", "Identity", "KeyModel",
                "ProgramSupport", "Sovereignty", "TimeFormats", "Topology", "Verification", "YAMLGuard", arguments, nio,
                "KeyFormats", asn1, crypto, x509, "TraceContext", "PolicyText",
            ]),
        .target(
            name: "BackupJobs",
            dependencies: [
                "HistoryMessages", "RecoveryPlanning", "Verification",
                "Administration", "AuditFormats", "Backup", "Bytes", "ClientAPI", "Files", "KeyCrypto", "KeyModel",
                "ObjectStorage", "ProgramSupport", "Sovereignty", "YAMLGuard", nio, protobuf,
            ]),
        .target(
            name: "AuditExport",
            dependencies: [
                "Addressing", "Administration", "AuditFormats", "Bytes", "ClientAPI", "Files", "HTTPClient",
                "KeyCrypto", "ProgramSupport", "Transport", nio, nioHTTP1, nioPosix, nioSSL,
            ]),
        .target(name: "CConsoleFiles", exclude: ["Web"]),
        .target(
            name: "ConsoleServer",
            dependencies: [
                "Addressing", "Administration", "AuditFormats", "Bytes", "CConsoleFiles", "ClientAPI", "Compliance",
                "HTTPServer", "Identity", "KeyModel", "Sovereignty", "StrictJSON", "Verification", arguments, crypto,
                nio, nioHTTP1, nioPosix, "TraceContext",
            ]),
        // Its hosts get no Swift runtime, no library but libc, and no symbol but the standard's.
        .target(
            name: "CPKCS11Module", exclude: ["exports.map", "link.cfg"],
            cSettings: [.unsafeFlags(["-fstack-protector-strong"])],
            linkerSettings: [
                .unsafeFlags([
                    "-nostartfiles", "-static-stdlib", "-Xclang-linker",
                    "--config=\(Context.packageDirectory)/Sources/Agents/CPKCS11Module/link.cfg",
                ])
            ]),
        .target(
            name: "PKCS11Daemon",
            dependencies: [
                "Bytes", "CPKCS11", "ClientAPI", "KeyFormats", "KeyModel", "Sovereignty", "Telemetry",
                "Transport", asn1, crypto, logging, nio,
            ]),
        .target(
            name: "DatabaseServing",
            dependencies: [
                "Addressing", "ClientAPI", "DatabasePasswords", "Files", "KeyModel", "MetricsPort", "Sovereignty",
                "StrictJSON", "Telemetry", "TimeFormats", "Transport", "YAMLGuard", logging, nio, nioPosix, protobuf,
            ]),
        // Only claviger-database may depend on it, so that no other program links the libraries of databases.
        .target(
            name: "DatabaseDrivers",
            dependencies: ["CMariaDB", "CPostgreSQL", "DatabasePasswords", "DatabaseServing", "TimeFormats"]),
        .target(name: "SealControl", dependencies: ["UnaryGRPC", nio, nioPosix, protobuf], exclude: ["Protos"]),
        .target(name: "ClientSigning", dependencies: ["ClientAPI", nio, crypto, asn1]),
        // Other packages depend on it, so neither it nor what it stands on may have unsafe flags.
        .target(
            name: "ClavigerClient",
            dependencies: [
                "Addressing", "Transport", "ClientAPI", "ClientSigning", "StreamEncryption", nio, "TraceContext",
                "DataKeyCaching",
            ]),
        .target(
            name: "CacheSidecar",
            dependencies: [
                "Addressing", "ClavigerClient", "ClientAPI", "MetricsPort", "Telemetry", "TraceContext", "Transport",
                "UnaryGRPC", logging, nio, nioPosix, protobuf,
            ],
            exclude: ["Protos"]),

        .target(
            name: "FederationHarness",
            dependencies: [
                "Files", "Transport", "UnaryGRPC", "KeyModel", "ClientAPI", "EtcdClient", "Topology", "Identity",
                "LocalDeployment", "KubernetesKMS", "TestSupport", nio, nioPosix, protobuf, "RequestSigning",
                "StrictJSON", "TimeFormats", nioSSL, "Addressing", "Bytes", "KeyCrypto",
            ]),

        .target(
            name: "Adversary",
            dependencies: [
                "CPKCS11", "PKCS11Daemon",
                "Files", "Transport", "UnaryGRPC", "Raft", "ClientAPI", "Wire", "Topology", "Identity", "Authority",
                "LocalDeployment", "KubernetesKMS", "FederationHarness", "TestSupport", nio, nioPosix, nioSSL, nioTLS,
                protobuf, "StrictJSON", "Audit", "Bytes",
                "Addressing", "KMIPClient", "TTLV",
            ]),

        .target(
            name: "Fuzzing",
            dependencies: [
                "DatabaseServing", "CacheSidecar",
                "PKCS11Daemon",
                "CPlatform", "CFuzzer", "Bytes", "Files", "UnaryGRPC", "Raft", "KeyModel", "ClientAPI", "YAMLGuard",
                "Wire", "KeyCrypto", "Audit", "Topology", "Identity", "Authority", "Storage", "Peering", "Cluster",
                "KeyReplication", "KubernetesKMS", "Addressing", "Enrollment", "Sealing", "Adversary",
                "InMemoryTables", "Backup", "Compliance", "KeyFormats", "StreamEncryption", "AccessOperations",
                "PolicyText",
                "FederationOperations", "ServiceCore", "Transport", nio, nioHPACK, nioSSL, protobuf, "RequestSigning",
                "StrictJSON", "AWSKMS", "HTTPFormats", "Serving", "KeyOperations", nioHTTP1, "HTTPServer", "VaultAPI",
                "LoginOperations", "MountOperations", "SecretOperations", "TransitOperations", "Sovereignty",
                "VaultMigration", "LeaseOperations", nioEmbedded, "KubernetesRewrite", "KubernetesStorage",
                asn1,
                "KMIPClient", "TTLV", "KMIP",
                "NodeEndpoints", "TraceContext",
            ]),

        .target(
            name: "Chaos",
            dependencies: [
                "CChaos", "CFaultPage", "Sovereignty", "Files", "UnaryGRPC", "KeyModel", "KeyCrypto", "Raft",
                "ClientAPI", "EtcdClient", "YAMLGuard", "Audit", "Topology", "Identity", "LocalDeployment",
                "Storage", "Verification", "Simulation", "FederationHarness", "TestSupport", nio, nioPosix, protobuf,
                "Authority", "StrictJSON", "CacheSidecar",
            ]),

        // 8: programs
        .executableTarget(
            name: "clavigerd",
            dependencies: [
                "MetricsPort", "KMIP", "CTLSChains", "LeaseOperations",
                "CPlatform", "Bytes", "Addressing", "Files", "UnaryGRPC", "Raft", "KeyModel", "Telemetry",
                "ProgramSupport", "Wire", "KeyCrypto", "Audit", "Topology", "Identity", "Storage", "Peering",
                "Cluster", "KeyReplication", "KeyOperations", "NodeEndpoints", "Enrollment", "Sealing", "SealControl",
                "Compliance", "Verification", "AccessOperations", "AuditOperations", "ComplianceOperations",
                "Backup", "ClientAPI", "DrillOperations", "RemnantOperations",
                "EpochOperations", "FederationOperations", "RecoveryOperations", "ServiceCore", "Serving", "Transport",
                "AWSKMS", "HTTPEndpoints", "HTTPServer", "LoginOperations", "MountOperations", "SecretOperations",
                "TransitOperations", "VaultAPI", nio, nioPosix, protobuf, logging, lifecycle, signals, arguments,
            ]),
        .executableTarget(
            name: "claviger",
            dependencies: [
                "HistoryMessages", "RecoveryPlanning",
                "Administration", "AuditExport", "BackupJobs", "ConsoleServer", "PKCS11Daemon", "CacheSidecar",
                "KubernetesSetup", "KubernetesKMS", "KubernetesRewrite", "KubernetesStorage",
                "Bytes", "Addressing", "Files", "Transport", "UnaryGRPC", "ClientAPI", "ProgramSupport", "Topology",
                "Identity", "Authority", "LocalDeployment", "Verification", "Sovereignty", "Telemetry", "Enrollment",
                "Signer", "KeyCrypto", "SealControl", "AuditFormats", "Backup", "Compliance", "KeyModel",
                "ObjectStorage", "HTTPClient", "YAMLGuard", "KeyFormats", "ClientSigning", "StreamEncryption",
                "FailoverProxy", "HTTPServer", "StrictJSON", "TimeFormats", "CPlatform", "VaultMigration", nio,
                protobuf, logging, arguments, asn1, nioPosix, nioHTTP1, "TraceContext",
            ]),
        .executableTarget(
            name: "claviger-kms-plugin",
            dependencies: [
                "Addressing", "CPlatform", "Telemetry", "ProgramSupport", "KubernetesKMS", logging, lifecycle, signals,
                arguments,
            ]),
        .executableTarget(
            name: "claviger-database",
            dependencies: [
                "CPlatform", "DatabaseDrivers", "DatabaseServing", "ProgramSupport", "Telemetry", "YAMLGuard", logging,
                lifecycle, signals, arguments,
            ]),
        .executableTarget(name: "claviger-sim", dependencies: ["ProgramSupport", "Simulation", arguments]),
        .executableTarget(name: "claviger-fuzz", dependencies: ["Bytes", "ProgramSupport", "Fuzzing", arguments]),
        .executableTarget(
            name: "claviger-chaos",
            dependencies: ["ProgramSupport", "FederationHarness", "Chaos", "TestSupport", arguments]),
        .executableTarget(
            name: "claviger-demo",
            dependencies: [
                "Bytes", "Files", "UnaryGRPC", "ClientAPI", "ProgramSupport", "Topology", "Identity", "LocalDeployment",
                "Verification", "KubernetesKMS", "FederationHarness", "TestSupport", nio, nioPosix, protobuf, arguments,
            ]),
        .executableTarget(
            name: "claviger-bench",
            dependencies: [
                "Addressing", "Files", "Transport", "UnaryGRPC", "ClientAPI", "EtcdClient", "ProgramSupport",
                "Topology", "Identity", "LocalDeployment", "FederationHarness", "Adversary", "TestSupport", nio,
                nioPosix, protobuf, arguments, histogram, nioHPACK, nioHTTP2, nioSSL, "StrictJSON", "EtcdAPI",
                "KMIPClient", "TTLV", "Audit", "TraceContext", "ClavigerClient",
            ]),

        // Tests, one target per module
        .target(
            name: "TestSupport",
            dependencies: ["Files", "Transport", "Topology", "LocalDeployment", crypto, x509, asn1],
            exclude: ["interop"]),
        .target(name: "InMemoryTables", dependencies: ["KeyModel"]),
        .testTarget(
            name: "FederationHarnessTests",
            dependencies: [
                "Transport", "UnaryGRPC", "KeyModel", "ClientAPI", "Topology", "Identity", "Authority", "KubernetesKMS",
                "FederationHarness", "Chaos", "TestSupport", nio, nioPosix, protobuf,
            ]),
        .testTarget(name: "BytesTests", dependencies: ["Bytes"]),
        .testTarget(name: "TimeFormatsTests", dependencies: ["TimeFormats"]),
        .testTarget(name: "TTLVTests", dependencies: ["Adversary", "Bytes", "TTLV", "TestSupport"]),
        .testTarget(name: "FilesTests", dependencies: ["Files", "TestSupport"]),
        .testTarget(name: "SQLiteTests", dependencies: ["SQLite", "TestSupport"]),
        .testTarget(
            name: "IdentityTests",
            dependencies: ["Files", "Topology", "Identity", "Authority", "TestSupport", x509, asn1]),
        .testTarget(
            name: "AuthorityTests",
            dependencies: ["Files", "Topology", "Identity", "Authority", "TestSupport", x509, asn1]),
        .testTarget(
            name: "LocalDeploymentTests",
            dependencies: ["Files", "Topology", "Identity", "Authority", "LocalDeployment", "TestSupport"]),
        .testTarget(
            name: "VerificationTests",
            dependencies: ["Sovereignty", "Files", "Topology", "Verification", "TestSupport"]),
        .testTarget(name: "AddressingTests", dependencies: ["Addressing"]),
        .testTarget(name: "RaftTests", dependencies: ["Raft", "Simulation", "TestSupport"], exclude: ["scenarios"]),
        .testTarget(name: "KeyModelTests", dependencies: ["Sovereignty", "Raft", "KeyModel", "InMemoryTables"]),
        .testTarget(
            name: "ProgramSupportTests",
            dependencies: ["ProgramSupport", "Backup", "Compliance", "Telemetry", "Topology", arguments]),
        .testTarget(name: "WireTests", dependencies: ["Bytes", "Raft", "Wire"]),
        .testTarget(name: "KeyCryptoTests", dependencies: ["Bytes", "KeyCrypto", "TestSupport", crypto]),
        .testTarget(name: "DatabasePasswordsTests", dependencies: ["Bytes", "DatabasePasswords"]),
        .testTarget(name: "StreamEncryptionTests", dependencies: ["Bytes", "StreamEncryption", "TestSupport"]),
        .testTarget(
            name: "DataKeyCachingTests",
            dependencies: ["ClavigerClient", "ClientAPI", "DataKeyCaching", "StreamEncryption", "TestSupport"]),
        .testTarget(
            name: "SealingTests",
            dependencies: ["Addressing", "Files", "YAMLGuard", "KeyCrypto", "Sealing", "TestSupport"]),
        .testTarget(
            name: "AuditTests",
            dependencies: ["KeyModel", "Telemetry", "Audit", "TestSupport", "KeyCrypto", "SQLite", "TraceContext"]),
        .testTarget(name: "BackupTests", dependencies: ["Backup", "KeyCrypto", "TestSupport"]),
        .testTarget(
            name: "ComplianceTests",
            dependencies: ["Sovereignty", "Compliance", "KeyCrypto", "KeyModel", "TestSupport", "YAMLGuard"]),
        .testTarget(
            name: "ObjectStorageTests", dependencies: ["Files", "ObjectStorage", "RequestSigning", "TestSupport"]),
        .testTarget(name: "TelemetryTests", dependencies: ["Telemetry", logging]),
        .testTarget(name: "TopologyTests", dependencies: ["Sovereignty", "Files", "Topology", "TestSupport"]),
        .testTarget(name: "StorageTests", dependencies: ["CPlatform", "Raft", "Storage", "TestSupport"]),
        .testTarget(
            name: "PeeringTests",
            dependencies: [
                "Addressing", "Raft", "Telemetry", "Wire", "Peering", "TestSupport", nio, nioPosix, nioSSL, nioTLS,
                logging,
            ]),
        .testTarget(
            name: "TransportTests",
            dependencies: ["Addressing", "Transport", "TestSupport", nio, nioPosix, nioEmbedded]),
        .testTarget(
            name: "HTTPServerTests",
            dependencies: [
                "Addressing", "Transport", "HTTPServer", "TestSupport", nio, nioPosix, nioEmbedded, nioHTTP1, nioSSL,
            ]),
        .testTarget(
            name: "UnaryGRPCTests",
            dependencies: [
                "Transport", "UnaryGRPC", "ClientAPI", "TestSupport", nio, nioPosix, nioHTTP2, nioHPACK, nioSSL,
                protobuf, "TraceContext",
            ],
            exclude: ["interop"]),
        .testTarget(
            name: "ClusterTests", dependencies: ["Raft", "Wire", "Storage", "Peering", "Cluster", "TestSupport"]),
        .testTarget(
            name: "KeyReplicationTests",
            dependencies: [
                "Sovereignty", "Bytes", "Raft", "KeyModel", "Storage", "Cluster", "KeyReplication", "InMemoryTables",
                "Identity", "Addressing", "Peering",
            ]),
        .testTarget(
            name: "KeyOperationsTests",
            dependencies: [
                "Addressing", "Raft", "KeyModel", "Wire", "KeyCrypto", "Audit", "Topology", "Storage", "Peering",
                "Cluster", "KeyReplication", "KeyOperations", "TestSupport", "Identity", "Compliance", "SQLite",
                "Backup", "AccessOperations", "AuditOperations", "ComplianceOperations", "EpochOperations",
                "FederationOperations", "LoginOperations", "RecoveryOperations", "ServiceCore", "InMemoryTables",
                "DrillOperations", "LeaseOperations", "MountOperations", logging, "TraceContext", "PolicyText",
                "RemnantOperations",
            ]),
        .testTarget(
            name: "NodeEndpointsTests",
            dependencies: [
                "Sovereignty", "UnaryGRPC", "Raft", "KeyModel", "ClientAPI", "Telemetry", "Wire", "KeyCrypto", "Audit",
                "Storage",
                "Peering", "Cluster", "KeyReplication", "KeyOperations", "NodeEndpoints", "TestSupport",
                "AccessOperations", "EpochOperations", "FederationOperations", "ServiceCore", "Serving", "Transport",
                "MetricsPort", "PolicyText", "Backup", "RemnantOperations", nio, nioPosix, protobuf, logging,
            ]),
        .testTarget(
            name: "KubernetesKMSTests",
            dependencies: [
                "Transport", "UnaryGRPC", "ClientAPI", "YAMLGuard", "Topology", "Identity", "Authority",
                "KubernetesKMS", "Telemetry", "TestSupport", "Addressing", nio, nioPosix, protobuf, crypto, logging,
            ],
            exclude: ["interop"]),
        .testTarget(
            name: "AdversaryTests",
            dependencies: ["Transport", "UnaryGRPC", "MetricsPort", "NodeEndpoints", "Adversary", nio, nioPosix]),
        .testTarget(
            name: "IntegrationTests",
            dependencies: [
                "Bytes", "Files", "Transport", "UnaryGRPC", "Raft", "KeyModel", "ClientAPI", "KeyCrypto", "Audit",
                "Topology", "Identity", "Authority", "LocalDeployment", "Verification", "Storage", "KeyReplication",
                "KubernetesKMS", "ClavigerClient", "FederationHarness", "Adversary", "TestSupport", nio, nioPosix,
                protobuf, crypto, "TraceContext",
            ],
            exclude: ["interop"]),
        .testTarget(name: "KubernetesRewriteTests", dependencies: ["KubernetesRewrite", "StrictJSON"]),
        .testTarget(name: "RecoveryPlanningTests", dependencies: ["KeyModel", "RecoveryPlanning"]),
        .testTarget(
            name: "SimulationTests",
            dependencies: ["Raft", "KeyModel", "Audit", "Simulation", "TestSupport", "InMemoryTables"],
            exclude: ["pinned-seeds.json"]),
        .testTarget(name: "FuzzingTests", dependencies: ["Adversary", "Fuzzing"], exclude: ["Corpus"]),
        .testTarget(
            name: "ChaosTests",
            dependencies: [
                "CChaos", "CFaultPage", "Files", "KeyModel", "KeyCrypto", "Topology", "LocalDeployment", "Verification",
                "Simulation", "FederationHarness", "Chaos", "TestSupport",
            ]),
        .testTarget(
            name: "AWSKMSTests",
            dependencies: [
                "AWSKMS", "FailoverProxy", "HTTPEndpoints", "HTTPFormats", "KeyModel", "Serving", "StrictJSON",
                "HTTPServer", "Transport", nioHTTP1,
            ]),
        .testTarget(name: "VaultAPITests", dependencies: ["HTTPFormats", "KeyModel", "VaultAPI", nioHTTP1]),
        .testTarget(name: "PolicyTextTests", dependencies: ["KeyModel", "PolicyText", "TestSupport"]),
        .testTarget(
            name: "AdministrationTests",
            dependencies: ["Administration", "ClientAPI", "KeyModel", "PolicyText", "Verification"]),
        .testTarget(
            name: "BackupJobsTests",
            dependencies: [
                "Administration", "Backup", "BackupJobs", "Bytes", "ClientAPI", "KeyCrypto", "KeyModel",
                "ObjectStorage", "RecoveryPlanning", "TestSupport", "HistoryMessages",
            ]),
        .testTarget(
            name: "AuditExportTests",
            dependencies: [
                "Administration", "AuditExport", "AuditFormats", "ClientAPI", "Files", "ProgramSupport", "TestSupport",
                nioHTTP1,
            ]),
        .testTarget(name: "ConsoleServerTests", dependencies: ["ClientAPI", "ConsoleServer", protobuf]),
        .testTarget(
            name: "DatabaseServingTests",
            dependencies: [
                "ClientAPI", "DatabasePasswords", "DatabaseServing", "StrictJSON", "Telemetry", "YAMLGuard", logging,
            ]),
        .testTarget(name: "YAMLGuardTests", dependencies: ["YAMLGuard"]),
        // Whether the reference pages of the documentation are true.
        .testTarget(
            name: "ReferenceTests",
            dependencies: [
                "Files", "KeyModel", "YAMLGuard", "Topology", "Sealing", "KubernetesKMS", "TestSupport",
                "PolicyText", "DatabaseServing", "Compliance",
            ]),
        .testTarget(name: "TidyTests", dependencies: ["TestSupport"]),
    ],
    swiftLanguageModes: [.v6],
    cxxLanguageStandard: .cxx17
)

// MARK: - Rooms

// The folder of each target. An arrow between rooms points to one that stands above it here.
let rooms: KeyValuePairs = [
    "Sources/Support": [
        "Addressing", "Bytes", "CPlatform", "CSQLite", "CYAML", "Files", "HTTPClient", "HTTPServer", "ObjectStorage",
        "ProgramSupport", "RequestSigning", "SQLite", "StrictJSON", "Telemetry", "TimeFormats", "Transport",
        "UnaryGRPC", "YAMLGuard", "MetricsPort", "TTLV", "KMIPClient", "CTLSChains", "CMariaDB", "CPostgreSQL",
        "TraceContext",
    ],
    "Sources/Federation": ["Authority", "Identity", "LocalDeployment", "Sovereignty", "Topology", "Verification"],
    "Sources/Consensus": ["CRocksDB", "Cluster", "Peering", "Raft", "Storage", "Wire"],
    "Sources/Keys": [
        "Audit", "AuditFormats", "Backup", "CGFShare", "Compliance", "COpenSSL", "CPKCS11", "KeyCrypto", "KeyModel",
        "KeyFormats", "KeyReplication", "Sealing", "StreamEncryption", "DatabasePasswords", "DataKeyCaching",
        "PolicyText", "RecoveryPlanning",
    ],
    "Sources/Services": [
        "DrillOperations",
        "AccessOperations", "AuditOperations", "ComplianceOperations", "EpochOperations", "FederationOperations",
        "KeyOperations", "LoginOperations", "MountOperations", "RecoveryOperations", "RemnantOperations",
        "SecretOperations", "ServiceCore",
        "TransitOperations", "LeaseOperations",
    ],
    "Sources/Messages": ["ClientMessages", "Enrollment", "HistoryMessages", "HTTPFormats", "SealControl"],
    "Sources/Clients": ["ClavigerClient", "ClientAPI", "ClientSigning"],
    "Sources/Protocols": ["AWSKMS", "HTTPEndpoints", "KMIP", "NodeEndpoints", "Serving", "VaultAPI"],
    "Sources/Agents": [
        "CacheSidecar", "CPKCS11Module", "DatabaseDrivers", "DatabaseServing", "FailoverProxy", "KubernetesKMS",
        "PKCS11Daemon", "Signer",
    ],
    "Sources/Tools": [
        "Administration", "AuditExport", "BackupJobs", "CConsoleFiles", "ConsoleServer", "EtcdAPI", "KubernetesRewrite",
        "KubernetesSetup", "KubernetesStorage", "VaultMigration",
    ],
    "Sources/Programs": ["claviger", "claviger-database", "claviger-kms-plugin", "clavigerd"],
    "Tests/Harness": ["EtcdClient", "FederationHarness", "InMemoryTables", "TestSupport"],
    "Tests/Proof": [
        "Adversary", "CChaos", "CCrashDisk", "CFaultPage", "CFaults", "CFuzzer", "Chaos", "Fuzzing", "IntegrationTests",
        "Simulation", "claviger-bench", "claviger-chaos", "claviger-demo", "claviger-fuzz", "claviger-sim",
    ],
    "Tests/Rules": ["ReferenceTests", "TidyTests"],
]
for target in package.targets {
    let room = rooms.first { $0.value.contains(target.name) }?.key ?? "Tests/Units"
    target.path = "\(room)/\(target.name)"
}

// One list for every Swift target, so that none opts out of strictness.
for target in package.targets where target.type != .system {
    target.swiftSettings = [
        .enableUpcomingFeature("ExistentialAny"),  // SE-0335
        .enableUpcomingFeature("InternalImportsByDefault"),  // SE-0409
        .enableUpcomingFeature("MemberImportVisibility"),  // SE-0444
        .enableUpcomingFeature("NonisolatedNonsendingByDefault"),  // SE-0461
        .enableUpcomingFeature("InferIsolatedConformances"),  // SE-0470
        .enableUpcomingFeature("ImmutableWeakCaptures"),  // SE-0481
    ]
}

// Indices, terms and the core's properties are read all over for every message. Other modules can inline what is
// `package` only with this flag.
for target in package.targets where target.name == "Raft" {
    target.swiftSettings?.append(.unsafeFlags(["-enable-cmo-everything"]))
}

// Tests that wait for sockets and processes gain nothing from the optimizer, which takes minutes for them and crashes
// on some (Swift 6.3).
let waiting = [
    "AdversaryTests", "FederationHarnessTests", "IntegrationTests", "KeyOperationsTests", "KubernetesKMSTests",
    "LocalDeploymentTests", "NodeEndpointsTests", "ObjectStorageTests", "AuditTests", "BackupTests", "ComplianceTests",
    "ChaosTests", "ReferenceTests", "PeeringTests", "SealingTests", "UnaryGRPCTests", "TransportTests",
    "HTTPServerTests", "AWSKMSTests", "VaultAPITests", "ConsoleServerTests", "DatabaseServingTests",
    "DataKeyCachingTests", "AdministrationTests", "PolicyTextTests", "BackupJobsTests", "AuditExportTests",
]
for target in package.targets where waiting.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-Onone"]))
}

// Programs carry the Swift runtime with them: they start on machines without a toolchain, and their many calls into it
// take no detour through a table of addresses. Foundation's parts are named because the linker is not told of them. No
// library calls into a program, so none of its functions has to stay for that. The fuzzer keeps to what the address
// sanitizer knows.
let staticRuntime = [
    "-static-stdlib", "-l_FoundationCollections", "-l_FoundationCShims", "-Xlinker", "--no-export-dynamic",
]
// All of Foundation is 10 to 45 MB more. Programs without its parts here do not link once a module needs it.
let wholeFoundation = ["-lCoreFoundation", "-l_FoundationICU"]
for target in package.targets where target.type == .executable && target.name != "claviger-fuzz" {
    let shipped = ["claviger", "claviger-database", "claviger-demo", "claviger-kms-plugin", "clavigerd"]
    let isSmall = shipped.contains(target.name)
    let flags = (isSmall ? [] : wholeFoundation) + staticRuntime
    target.linkerSettings = [.unsafeFlags(flags, .when(platforms: [.linux]))]
}

// MARK: - The quick build

// The quick build indexes no sources, but SwiftPM does not link tests without an index of theirs.
if let indexStore = Context.environment["CLAVIGER_TEST_INDEX"] {
    for target in package.targets where target.isTest {
        target.swiftSettings?.append(.unsafeFlags(["-index-store-path", indexStore, "-index-ignore-system-modules"]))
    }
}

// `swift build` builds one product or all of them. So that one invocation can build several, CLAVIGER_TARGETS names the
// targets that the package shall have, with commas between them. What they depend on is added.
let demoPrograms = ["claviger", "claviger-demo", "claviger-kms-plugin", "clavigerd"]
let proofTools = [
    "CChaos", "CFaultPage", "CFaults", "CFuzzer", "Chaos", "ChaosTests", "FederationHarnessTests", "Fuzzing",
    "FuzzingTests", "claviger-bench", "claviger-chaos", "claviger-fuzz",
]
let selections = [
    "demo": demoPrograms + ["CPKCS11Module", "claviger-database"],
    "quick": package.targets.map(\.name).filter { !proofTools.contains($0) },
]

/// The named targets and all targets of this package that they depend on.
@MainActor func targetsNeeded(by names: [String]) -> Set<String> {
    var needed: Set<String> = []
    var waiting = names
    while let name = waiting.popLast() {
        guard let target = package.targets.first(where: { $0.name == name }) else {
            fatalError("CLAVIGER_TARGETS names '\(name)', which is neither a target nor 'demo' or 'quick'")
        }
        guard needed.insert(name).inserted else { continue }
        for case .byNameItem(let dependency, _) in target.dependencies { waiting.append(dependency) }
    }
    return needed
}

if let selection = Context.environment["CLAVIGER_TARGETS"], !selection.isEmpty {
    let names = selection.split(separator: ",").map(String.init).flatMap { selections[$0] ?? [$0] }
    let needed = targetsNeeded(by: names)
    package.targets.removeAll { !needed.contains($0.name) }
    package.products.removeAll { ($0 as? Product.Library)?.targets.allSatisfy(needed.contains) == false }
}
