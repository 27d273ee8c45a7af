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
        // MARK: Sources/Support

        .target(name: "Addressing"),
        .target(name: "Bytes"),
        .systemLibrary(name: "CMariaDB", pkgConfig: "libmariadb", providers: [.apt(["libmariadb-dev"])]),
        .target(name: "CPlatform"),
        .systemLibrary(name: "CPostgreSQL", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
        .systemLibrary(name: "CSQLite", providers: [.apt(["libsqlite3-dev"])]),
        .target(name: "CTLSChains", dependencies: [nioSSL]),
        .systemLibrary(name: "CYAML", providers: [.apt(["libyaml-dev"])]),
        .target(
            name: "FileFollowing",
            dependencies: ["Files", "ProgramSupport", "Telemetry", "Transport", logging, nioPosix]),
        .target(name: "Files"),
        .target(
            name: "HTTPClient", dependencies: ["Addressing", "Files", "Transport", nio, nioHTTP1, nioPosix, nioSSL]),
        .target(name: "HTTPServer", dependencies: ["Addressing", "TraceContext", "Transport", deque, nio, nioHTTP1]),
        .target(name: "KMIPClient", dependencies: ["Addressing", "Transport", "TTLV", nio, nioPosix, nioSSL]),
        .target(name: "MetricsPort", dependencies: ["Addressing", "HTTPServer", nio, nioHTTP1]),
        .target(
            name: "ObjectStorage",
            dependencies: [
                "Files", "HTTPClient", "RequestSigning", crypto, nio, nioHTTP1, nioPosix, nioSSL,
            ]),
        .target(name: "ProgramSupport", dependencies: ["StrictJSON", "TimeFormats", arguments]),
        .target(name: "ProtobufWriting"),
        .target(name: "RequestSigning", dependencies: ["Bytes", "TimeFormats", crypto]),
        .target(name: "Retrying"),
        .target(name: "SQLite", dependencies: ["CSQLite"]),
        .target(name: "StrictJSON", dependencies: ["Bytes"]),
        .target(name: "Telemetry", dependencies: ["TimeFormats", logging]),
        .target(name: "TextArmor", dependencies: ["Files"]),
        .target(name: "TimeFormats"),
        .target(name: "TraceContext", dependencies: ["Bytes"]),
        .target(
            name: "Transport",
            dependencies: ["Addressing", "Files", "TextArmor", "TimeFormats", nio, nioPosix, nioSSL, nioTLS]),
        .target(name: "TTLV"),
        .target(
            name: "UnaryGRPC",
            dependencies: [
                "Addressing", "Bytes", "Files", "Retrying", "TraceContext", "Transport", deque, nio, nioHPACK, nioHTTP2,
                nioPosix, nioSSL, nioTLS,
            ]),
        // The archive, since machines that run programs need not have the library.
        .target(name: "YAMLGuard", dependencies: ["CYAML"], linkerSettings: [.linkedLibrary(":libyaml.a")]),

        // MARK: Sources/Federation

        .target(
            name: "Authority",
            dependencies: ["Bytes", "Files", "Identity", "Sovereignty", "TextArmor", "Topology", asn1, crypto, x509]),
        .target(
            name: "Identity",
            dependencies: [
                "Bytes", "Files", "Sovereignty", "TextArmor", "TimeFormats", "Topology", asn1, crypto, x509,
            ]),
        .target(
            name: "LocalDeployment",
            dependencies: ["Addressing", "Authority", "Bytes", "Files", "Identity", "Sovereignty", "Topology"]),
        .target(name: "Sovereignty"),
        .target(
            name: "Topology",
            dependencies: ["Addressing", "Bytes", "Files", "Sovereignty", "TimeFormats", "YAMLGuard", crypto]),
        .target(name: "Verification", dependencies: ["Bytes", "Files", "Sovereignty", "TimeFormats", "Topology"]),
        .target(name: "WebTokens", dependencies: ["Sovereignty", "StrictJSON", "TextArmor", jwt]),

        // MARK: Sources/Consensus

        .target(name: "Cluster", dependencies: ["Bytes", "CPlatform", "Peering", "Raft", "Storage", "Wire"]),
        .systemLibrary(name: "CRocksDB", pkgConfig: "rocksdb", providers: [.apt(["librocksdb-dev"])]),
        .target(
            name: "Peering",
            dependencies: [
                "Addressing", "Raft", "Retrying", "Telemetry", "Transport", "Wire", logging, nio, nioPosix, nioSSL,
                nioTLS,
            ]),
        .target(name: "Raft", dependencies: ["Bytes"]),
        .target(name: "Storage", dependencies: ["Bytes", "CPlatform", "CRocksDB", "Raft", "Telemetry", crypto]),
        .target(name: "Wire", dependencies: ["ProtobufWriting", "Raft", protobuf], exclude: ["Protos"]),

        // MARK: Sources/Keys

        .target(name: "Audit", dependencies: ["AuditFormats", "Bytes", "CPlatform", "SQLite", "Telemetry", crypto]),
        .target(
            name: "AuditFormats",
            dependencies: [
                "Addressing", "Bytes", "Files", "KeyCrypto", "KeyModel", "Sovereignty", "Telemetry", "TimeFormats",
                "TraceContext", "YAMLGuard", crypto,
            ]),
        .target(
            name: "Backup",
            dependencies: [
                "Bytes", "CGFShare", "COpenSSL", "Files", "KeyCrypto", "KeyModel", "Sovereignty", "TimeFormats", crypto,
            ],
            linkerSettings: [.linkedLibrary(":libgfshare.a")]),
        .systemLibrary(name: "CGFShare", providers: [.apt(["libgfshare-dev"])]),
        .target(
            name: "Compliance",
            dependencies: ["Bytes", "KeyCrypto", "KeyModel", "Sovereignty", "TimeFormats", "YAMLGuard"]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CPKCS11", providers: [.apt(["libp11-kit-dev"])]),
        .target(name: "DatabasePasswords", dependencies: ["Bytes", "COpenSSL", crypto]),
        .target(name: "DataKeyCaching"),
        .target(name: "KeyCrypto", dependencies: ["Bytes", "COpenSSL", "CPlatform", "Sovereignty", crypto]),
        .target(name: "KeyFormats", dependencies: ["Bytes", "Files", "KeyCrypto", "TextArmor", asn1]),
        .target(name: "KeyModel", dependencies: ["Bytes", "Raft", "Sovereignty"]),
        .target(
            name: "KeyReplication",
            dependencies: [
                "Addressing", "Bytes", "Cluster", "KeyModel", "Peering", "ProtobufWriting", "Raft", "Sovereignty",
                "Storage", "TimeFormats", crypto, protobuf,
            ],
            exclude: ["Protos"]),
        .target(name: "PolicyText", dependencies: ["KeyModel", "Sovereignty", "YAMLGuard"]),
        .target(name: "RecoveryPlanning", dependencies: ["KeyModel", "Sovereignty"]),
        .target(
            name: "Sealing",
            dependencies: [
                "Addressing", "Bytes", "CPKCS11", "CPlatform", "Files", "HTTPClient", "KeyCrypto", "KeyFormats",
                "KMIPClient", "RequestSigning", "Sovereignty", "StrictJSON", "TextArmor", "TimeFormats", "Transport",
                "TTLV", "YAMLGuard", asn1, nio, nioHTTP1, nioPosix, nioSSL,
            ]),
        .target(name: "StreamEncryption", dependencies: ["Bytes", "Files", crypto]),

        // MARK: Sources/Services

        .target(
            name: "AccessOperations",
            dependencies: [
                "Addressing", "Audit", "Bytes", "Cluster", "Files", "Identity", "KeyCrypto", "KeyModel",
                "KeyReplication", "MountOperations", "PolicyText", "Raft", "ServiceCore", "Sovereignty", "Topology",
                crypto,
            ]),
        .target(
            name: "AuditOperations",
            dependencies: [
                "Audit", "Cluster", "FederationOperations", "KeyCrypto", "KeyModel", "KeyReplication", "Raft",
                "ServiceCore",
            ]),
        .target(
            name: "ComplianceOperations",
            dependencies: [
                "AccessOperations",
                "Audit", "Bytes", "Cluster", "Compliance", "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication",
                "LoginOperations", "Peering", "Raft", "ServiceCore", "YAMLGuard",
            ]),
        .target(
            name: "DrillOperations",
            dependencies: [
                "Audit", "AuditOperations", "Bytes", "Cluster", "Compliance", "KeyCrypto", "KeyModel", "KeyReplication",
                "Peering", "Raft", "ServiceCore", "Sovereignty", "Storage", "Transport",
            ]),
        .target(
            name: "EpochOperations",
            dependencies: [
                "Audit", "Cluster", "KeyCrypto", "KeyModel", "KeyReplication", "Peering", "Raft", "RemnantOperations",
                "ServiceCore",
            ]),
        .target(
            name: "FederationOperations",
            dependencies: [
                "Addressing", "Audit", "Cluster", "KeyCrypto", "KeyModel", "KeyReplication", "Peering", "Raft",
                "RemnantOperations", "ServiceCore", "Sovereignty", "Storage", "Topology",
            ]),
        .target(
            name: "KeyOperations",
            dependencies: [
                "Audit", "Bytes", "Cluster", "Compliance", "EpochOperations", "Files", "KeyCrypto", "KeyFormats",
                "KeyModel", "KeyReplication", "Peering", "Raft", "ServiceCore", "Sovereignty",
            ]),
        .target(
            name: "LeaseOperations",
            dependencies: [
                "Audit", "Bytes", "Cluster", "DatabasePasswords", "KeyModel", "KeyReplication", "LoginOperations",
                "MountOperations", "Raft", "ServiceCore", "Sovereignty",
            ]),
        .target(
            name: "LoginOperations",
            dependencies: [
                "AccessOperations", "Addressing", "Audit", "Bytes", "Cluster", "KeyCrypto", "KeyFormats", "KeyModel",
                "KeyReplication", "ServiceCore", "Sovereignty", "StrictJSON", "TextArmor", "TimeFormats", "WebTokens",
                "YAMLGuard", crypto,
            ]),
        .target(
            name: "MountOperations",
            dependencies: ["Audit", "Bytes", "KeyCrypto", "KeyModel", "KeyReplication", "ServiceCore", "Sovereignty"]),
        .target(
            name: "RecoveryOperations",
            dependencies: [
                "Addressing", "Audit", "Backup", "Bytes", "Cluster", "FederationOperations", "KeyCrypto", "KeyModel",
                "KeyReplication", "MountOperations", "Peering", "Raft", "RemnantOperations", "SecretOperations",
                "ServiceCore", "Storage", "Topology",
            ]),
        .target(
            name: "RemnantOperations",
            dependencies: [
                "Audit", "Backup", "Bytes", "Cluster", "Files", "KeyCrypto", "KeyModel", "KeyReplication", "Peering",
                "Raft", "ServiceCore", "Storage", crypto,
            ]),
        .target(
            name: "SecretOperations",
            dependencies: [
                "Audit", "Bytes", "Cluster", "Compliance", "KeyCrypto", "KeyModel", "KeyReplication", "MountOperations",
                "Raft", "ServiceCore", "Sovereignty", "StrictJSON",
            ]),
        .target(
            name: "ServiceCore",
            dependencies: [
                "Audit", "Bytes", "Cluster", "KeyCrypto", "KeyModel", "KeyReplication", "Peering", "Raft", "Storage",
                "Telemetry", "TraceContext", deque,
            ]),
        .target(
            name: "TransitOperations",
            dependencies: [
                "Audit", "Bytes", "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "MountOperations",
                "ServiceCore", "Sovereignty", asn1,
            ]),

        // MARK: Sources/Messages

        .target(name: "ClientMessages", dependencies: [protobuf], exclude: ["Protos"]),
        .target(
            name: "Enrollment",
            dependencies: [
                "Addressing", "Files", "Identity", "Topology", "Transport", "UnaryGRPC", asn1, nio, nioPosix, protobuf,
                x509,
            ],
            exclude: ["Protos"]),
        .target(name: "HistoryMessages", dependencies: ["ClientMessages", "KeyModel"]),
        .target(
            name: "HTTPFormats", dependencies: ["HTTPServer", "StrictJSON", "TimeFormats", "Transport", nio, nioHTTP1]),
        .target(name: "SealControl", dependencies: ["UnaryGRPC", nio, nioPosix, protobuf], exclude: ["Protos"]),

        // MARK: Sources/Clients

        // Other packages depend on it, so neither it nor what it stands on may have unsafe flags.
        .target(
            name: "ClavigerClient",
            dependencies: [
                "Addressing", "ClientAPI", "ClientSigning", "DataKeyCaching", "StreamEncryption", "TraceContext",
                "Transport", nio,
            ]),
        .target(
            name: "ClientAPI",
            dependencies: [
                "Addressing", "ClientMessages", "Files", "Retrying", "Sovereignty", "StrictJSON", "TraceContext",
                "Transport", "UnaryGRPC", nio, nioPosix, protobuf,
            ]),
        .target(name: "ClientSigning", dependencies: ["ClientAPI", asn1, crypto, nio]),

        // MARK: Sources/Protocols

        .target(
            name: "AWSKMS",
            dependencies: [
                "AccessOperations", "Bytes", "HTTPEndpoints", "HTTPFormats", "HTTPServer", "KeyCrypto", "KeyModel",
                "KeyOperations", "KeyReplication", "RequestSigning", "ServiceCore", "Serving", "Sovereignty",
                "StrictJSON", "TimeFormats", nio, nioHTTP1,
            ]),
        .target(
            name: "HTTPEndpoints",
            dependencies: [
                "AuditFormats", "HTTPFormats", "HTTPServer", "KeyModel", "KeyReplication", "ServiceCore", "Telemetry",
            ]),
        .target(
            name: "KMIP",
            dependencies: [
                "AccessOperations", "Addressing", "Bytes", "Cluster", "Identity", "KeyCrypto", "KeyModel",
                "KeyOperations", "KeyReplication", "ServiceCore", "Serving", "Telemetry", "TraceContext", "Transport",
                "TTLV", nio,
            ]),
        .target(
            name: "NodeEndpoints",
            dependencies: [
                "AccessOperations", "Addressing", "AuditFormats", "AuditOperations", "Backup", "Bytes", "ClientAPI",
                "Compliance", "ComplianceOperations", "DrillOperations", "EpochOperations", "FederationOperations",
                "Files", "HistoryMessages", "Identity", "KeyModel", "KeyOperations", "KeyReplication",
                "LeaseOperations", "LoginOperations", "MetricsPort", "MountOperations", "PolicyText", "ProtobufWriting",
                "Raft", "RecoveryOperations", "RemnantOperations", "SecretOperations", "ServiceCore", "Serving",
                "Sovereignty", "StrictJSON", "Telemetry", "Topology", "TransitOperations", "Transport", "UnaryGRPC",
                "Verification", "WebTokens", deque, nio, protobuf,
            ]),
        .target(
            name: "Serving",
            dependencies: [
                "AuditFormats", "Bytes", "Cluster", "Files", "Identity", "KeyModel", "KeyReplication", "ServiceCore",
                "Telemetry", "Topology", "Transport", deque, nio,
            ]),
        .target(
            name: "VaultAPI",
            dependencies: [
                "AccessOperations", "Audit", "Bytes", "HTTPEndpoints", "HTTPFormats", "HTTPServer", "Identity",
                "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "LeaseOperations", "LoginOperations",
                "MountOperations", "SecretOperations", "ServiceCore", "Serving", "Sovereignty", "StrictJSON",
                "TextArmor", "TimeFormats", "TransitOperations", "Transport", nio, nioHTTP1,
            ]),

        // MARK: Sources/Agents

        .target(
            name: "CacheSidecar",
            dependencies: [
                "Addressing", "ClavigerClient", "ClientAPI", "MetricsPort", "Telemetry", "TraceContext", "Transport",
                "UnaryGRPC", logging, nio, nioPosix, protobuf,
            ],
            exclude: ["Protos"]),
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
        // Only claviger-database may depend on it, so that no other program links the libraries of databases.
        .target(
            name: "DatabaseDrivers",
            dependencies: ["CMariaDB", "CPostgreSQL", "DatabasePasswords", "DatabaseServing", "TimeFormats"]),
        .target(
            name: "DatabaseServing",
            dependencies: [
                "Addressing", "ClientAPI", "DatabasePasswords", "FileFollowing", "Files", "KeyModel", "MetricsPort",
                "Retrying", "Sovereignty", "StrictJSON", "Telemetry", "TimeFormats", "Transport", "YAMLGuard", logging,
                nio, nioPosix, protobuf,
            ]),
        .target(
            name: "FailoverProxy",
            dependencies: [
                "Addressing", "Bytes", "FileFollowing", "Files", "HTTPClient", "HTTPFormats", "HTTPServer",
                "RequestSigning", "Telemetry", "Transport", logging, nio, nioHTTP1, nioPosix, nioSSL,
            ]),
        .target(
            name: "KubernetesKMS",
            dependencies: [
                "Addressing", "Bytes", "ClientAPI", "FileFollowing", "Files", "MetricsPort", "Sovereignty", "Telemetry",
                "TimeFormats", "TraceContext", "Transport", "UnaryGRPC", "YAMLGuard", crypto, logging, nio, nioPosix,
                protobuf,
            ],
            exclude: ["Protos"]),
        .target(
            name: "PKCS11Daemon",
            dependencies: [
                "Bytes", "ClientAPI", "CPKCS11", "FileFollowing", "Files", "KeyFormats", "KeyModel", "Sovereignty",
                "Telemetry", "Transport", asn1, crypto, logging, nio,
            ]),
        .target(
            name: "Signer",
            dependencies: [
                "Addressing", "Authority", "ClientAPI", "Enrollment", "FileFollowing", "Files", "Identity",
                "Sovereignty", "Telemetry", "Topology", "Transport", "UnaryGRPC", "WebTokens", "YAMLGuard", asn1,
                logging, nio, nioPosix, protobuf, x509,
            ]),

        // MARK: Sources/Tools

        .target(
            name: "Administration",
            dependencies: [
                "Addressing", "AuditFormats", "Backup", "Bytes", "ClientAPI", "Compliance", "FileFollowing", "Files",
                "HistoryMessages", "HTTPClient", "Identity", "KeyCrypto", "KeyFormats", "KeyModel", "PolicyText",
                "ProgramSupport", "RecoveryPlanning", "SealControl", "Sovereignty", "StreamEncryption", "StrictJSON",
                "TextArmor", "TimeFormats", "Topology", "TraceContext", "Transport", "UnaryGRPC", "Verification",
                "YAMLGuard", arguments, asn1, crypto, nio, nioHTTP1, protobuf, x509,
            ]),
        .target(
            name: "AuditExport",
            dependencies: [
                "Addressing", "Administration", "AuditFormats", "Bytes", "ClientAPI", "FileFollowing", "Files",
                "HTTPClient", "KeyCrypto", "ProgramSupport", "Retrying", "TextArmor", "Transport", nio, nioHTTP1,
                nioPosix, nioSSL,
            ]),
        .target(
            name: "BackupJobs",
            dependencies: [
                "Administration", "AuditFormats", "Backup", "Bytes", "ClientAPI", "FileFollowing", "Files",
                "HistoryMessages", "Identity", "KeyCrypto", "KeyFormats", "KeyModel", "ObjectStorage", "ProgramSupport",
                "RecoveryPlanning", "Sovereignty", "TextArmor", "Topology", "Verification", "YAMLGuard", asn1, nio,
                protobuf,
            ]),
        .target(name: "CConsoleFiles", exclude: ["Web"]),
        .target(
            name: "CertificateJobs",
            dependencies: [
                "Addressing", "Administration", "Authority", "ClientAPI", "Compliance", "Enrollment", "Files",
                "Identity", "KeyModel", "ProgramSupport", "Retrying", "Telemetry", "Topology", logging, nio,
            ]),
        .target(
            name: "ConsoleServer",
            dependencies: [
                "Addressing", "Administration", "AuditFormats", "Bytes", "CConsoleFiles", "ClientAPI", "Compliance",
                "FileFollowing", "Files", "HTTPServer", "Identity", "KeyModel", "Sovereignty", "StrictJSON",
                "TraceContext", "Verification", arguments, crypto, nio, nioHTTP1, nioPosix,
            ]),
        .target(name: "EtcdAPI", dependencies: [protobuf], exclude: ["Protos"]),
        .target(
            name: "KeyJobs",
            dependencies: [
                "Administration", "ClientAPI", "Compliance", "Files", "KeyCrypto", "KeyFormats", "KeyModel",
                "ProgramSupport", "StreamEncryption", "TextArmor", "TimeFormats", nio,
            ]),
        .target(
            name: "KubernetesAPI",
            dependencies: [
                "Addressing", "Bytes", "CPlatform", "Files", "HTTPClient", "StrictJSON", "TextArmor", "Transport",
                "YAMLGuard", crypto, nio, nioHTTP1, nioPosix, nioSSL,
            ]),
        .target(
            name: "KubernetesKeys",
            dependencies: [
                "Administration", "Bytes", "ClientAPI", "KeyModel", "KubernetesKMS", "KubernetesRewrite",
                "KubernetesStorage", "ProgramSupport",
            ]),
        .target(
            name: "KubernetesRelease",
            dependencies: [
                "Addressing", "Administration", "Bytes", "ClientAPI", "Files", "HTTPClient", "Identity",
                "KubernetesAPI", "ProgramSupport", "Sealing", "StrictJSON", "Telemetry", "Topology", "Verification",
                "YAMLGuard", nio, nioHTTP1, nioSSL,
            ]),
        .target(
            name: "KubernetesRewrite",
            dependencies: [
                "Addressing", "Bytes", "Files", "HTTPClient", "KubernetesAPI", "StrictJSON", "TimeFormats", "YAMLGuard",
                crypto,
            ]),
        .target(
            name: "KubernetesSetup",
            dependencies: [
                "Addressing", "Authority", "Bytes", "Files", "Identity", "Sovereignty", "Topology", crypto, x509,
            ]),
        .target(
            name: "KubernetesStorage",
            dependencies: [
                "Addressing", "Bytes", "EtcdAPI", "Files", "KeyCrypto", "Transport", "UnaryGRPC", crypto, nio, nioPosix,
                protobuf,
            ],
            exclude: ["Protos"]),
        .target(
            name: "LocalJobs",
            dependencies: [
                "Addressing", "Administration", "ClientAPI", "Files", "Identity", "LocalDeployment", "ProgramSupport",
                "Topology", "TopologyJobs",
            ]),
        .target(
            name: "TopologyJobs",
            dependencies: [
                "Administration", "BackupJobs", "ClientAPI", "Compliance", "Files", "KeyModel", "ProgramSupport",
                "Topology", "Verification", nio,
            ]),
        .target(
            name: "VaultMigration",
            dependencies: [
                "Addressing", "Bytes", "ClientAPI", "Files", "HTTPClient", "KeyCrypto", "KeyFormats", "KeyModel",
                "Retrying", "StrictJSON", "TextArmor", "TimeFormats", "Transport", nio, nioHTTP1, nioSSL,
            ]),

        // MARK: Sources/Programs

        .executableTarget(
            name: "claviger",
            dependencies: [
                "Addressing", "Administration", "AuditExport", "AuditFormats", "Authority", "Backup", "BackupJobs",
                "Bytes", "CacheSidecar", "CertificateJobs", "ClientAPI", "ClientSigning", "Compliance", "ConsoleServer",
                "CPlatform", "Enrollment", "FailoverProxy", "FileFollowing", "Files", "HTTPServer", "Identity",
                "KeyCrypto", "KeyFormats", "KeyJobs", "KeyModel", "KubernetesAPI", "KubernetesKeys",
                "KubernetesRelease", "KubernetesRewrite", "KubernetesSetup", "KubernetesStorage", "LocalDeployment",
                "LocalJobs", "ObjectStorage", "PKCS11Daemon", "ProgramSupport", "RecoveryPlanning", "SealControl",
                "Signer", "Sovereignty", "StreamEncryption", "StrictJSON", "Telemetry", "TextArmor", "TimeFormats",
                "Topology", "TopologyJobs", "TraceContext", "Transport", "VaultMigration", "Verification", "YAMLGuard",
                arguments, asn1, logging, nio, nioPosix, protobuf,
            ]),
        .executableTarget(
            name: "claviger-database",
            dependencies: [
                "CPlatform", "DatabaseDrivers", "DatabaseServing", "ProgramSupport", "Telemetry", "YAMLGuard",
                arguments, lifecycle, logging, signals,
            ]),
        .executableTarget(
            name: "claviger-kms-plugin",
            dependencies: [
                "Addressing", "CPlatform", "KubernetesKMS", "ProgramSupport", "Telemetry", arguments, lifecycle,
                logging, signals,
            ]),
        .executableTarget(
            name: "clavigerd",
            dependencies: [
                "AccessOperations", "Addressing", "Audit", "AuditOperations", "AWSKMS", "Backup", "Bytes", "ClientAPI",
                "Cluster", "Compliance", "ComplianceOperations", "CPlatform", "CTLSChains", "DrillOperations",
                "Enrollment", "EpochOperations", "FederationOperations", "FileFollowing", "Files", "HTTPEndpoints",
                "HTTPServer", "Identity", "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "KMIP",
                "LeaseOperations", "LoginOperations", "MetricsPort", "MountOperations", "NodeEndpoints", "Peering",
                "ProgramSupport", "Raft", "RecoveryOperations", "RemnantOperations", "SealControl", "Sealing",
                "SecretOperations", "ServiceCore", "Serving", "Sovereignty", "Storage", "Telemetry", "Topology",
                "TransitOperations", "Transport", "UnaryGRPC", "VaultAPI", "Verification", "Wire", arguments, lifecycle,
                logging, nio, nioPosix, protobuf, signals,
            ]),

        // MARK: Tests/Harness

        .target(name: "EtcdClient", dependencies: ["EtcdAPI", "Transport", "UnaryGRPC", nio, protobuf]),
        .target(
            name: "FederationHarness",
            dependencies: [
                "Addressing", "Bytes", "ClientAPI", "EtcdClient", "Files", "Identity", "KeyCrypto", "KeyModel",
                "KubernetesKMS", "LocalDeployment", "RequestSigning", "Sovereignty", "StrictJSON", "TestSupport",
                "TimeFormats", "Topology", "Transport", "UnaryGRPC", nio, nioPosix, nioSSL, protobuf,
            ]),
        .target(name: "InMemoryTables", dependencies: ["KeyModel"]),
        .target(
            name: "ServiceHarness",
            dependencies: [
                "AccessOperations", "Audit", "Backup", "Cluster", "EpochOperations", "FederationOperations",
                "InMemoryTables", "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "Peering", "Raft",
                "RecoveryOperations", "RemnantOperations", "ServiceCore", "Storage", "TestSupport", "Topology", "Wire",
                logging,
            ]),
        // Tests, one target per module
        .target(
            name: "TestSupport",
            dependencies: ["Files", "LocalDeployment", "Topology", "Transport", asn1, crypto, x509],
            exclude: ["interop"]),

        // MARK: Tests/Proof

        .target(
            name: "Adversary",
            dependencies: [
                "Addressing", "Audit", "Authority", "Bytes", "ClientAPI", "CPKCS11", "FederationHarness", "Files",
                "Identity", "KMIPClient", "KubernetesKMS", "LocalDeployment", "PKCS11Daemon", "Raft", "StrictJSON",
                "TestSupport", "Topology", "Transport", "TTLV", "UnaryGRPC", "Wire", nio, nioPosix, nioSSL, nioTLS,
                protobuf,
            ]),
        .target(name: "CChaos"),
        .target(name: "CCrashDisk", dependencies: ["CRocksDB"]),
        .target(name: "CFaultPage"),
        // Without start files and a runtime of its own: it is loaded into programs that have theirs, or need none.
        .target(
            name: "CFaults", dependencies: ["CFaultPage"],
            linkerSettings: [.unsafeFlags(["-nostartfiles", "-static-stdlib"])]),
        .target(name: "CFuzzer"),
        .target(
            name: "Chaos",
            dependencies: [
                "Audit", "Authority", "CacheSidecar", "CChaos", "CFaultPage", "ClientAPI", "EtcdClient",
                "FederationHarness", "Files", "Identity", "KeyCrypto", "KeyModel", "LocalDeployment", "Raft",
                "Simulation", "Sovereignty", "Storage", "StrictJSON", "TestSupport", "Topology", "UnaryGRPC",
                "Verification", "YAMLGuard", nio, nioPosix, protobuf,
            ]),
        .executableTarget(
            name: "claviger-bench",
            dependencies: [
                "Addressing", "Adversary", "Audit", "ClavigerClient", "ClientAPI", "EtcdAPI", "EtcdClient",
                "FederationHarness", "Files", "Identity", "KMIPClient", "LocalDeployment", "ProgramSupport",
                "StrictJSON", "TestSupport", "Topology", "TraceContext", "Transport", "TTLV", "UnaryGRPC", arguments,
                histogram, nio, nioHPACK, nioHTTP2, nioPosix, nioSSL, protobuf,
            ]),
        .executableTarget(
            name: "claviger-chaos",
            dependencies: ["Chaos", "FederationHarness", "ProgramSupport", "TestSupport", arguments]),
        .executableTarget(
            name: "claviger-demo",
            dependencies: [
                "Bytes", "ClientAPI", "FederationHarness", "Files", "Identity", "KubernetesKMS", "LocalDeployment",
                "ProgramSupport", "TestSupport", "Topology", "UnaryGRPC", "Verification", arguments, nio, nioPosix,
                protobuf,
            ]),
        .executableTarget(name: "claviger-fuzz", dependencies: ["Bytes", "Fuzzing", "ProgramSupport", arguments]),
        .executableTarget(
            name: "claviger-sim", dependencies: ["ProgramSupport", "Simulation", "WitnessModel", arguments]),
        .target(
            name: "Fuzzing",
            dependencies: [
                "AccessOperations", "Addressing", "Adversary", "Audit", "Authority", "AWSKMS", "Backup", "Bytes",
                "CacheSidecar", "CFuzzer", "ClientAPI", "Cluster", "Compliance", "CPlatform", "DatabaseServing",
                "Enrollment", "FederationOperations", "Files", "HTTPFormats", "HTTPServer", "Identity",
                "InMemoryTables", "KeyCrypto", "KeyFormats", "KeyModel", "KeyOperations", "KeyReplication", "KMIP",
                "KMIPClient", "KubernetesAPI", "KubernetesKMS", "KubernetesRelease", "KubernetesRewrite",
                "KubernetesStorage", "LeaseOperations", "LoginOperations", "MountOperations", "NodeEndpoints",
                "Peering", "PKCS11Daemon", "PolicyText", "Raft", "RequestSigning", "Sealing", "SecretOperations",
                "ServiceCore", "Serving", "Signer", "Sovereignty", "Storage", "StreamEncryption", "StrictJSON",
                "TextArmor", "Topology", "TraceContext", "TransitOperations", "Transport", "TTLV", "UnaryGRPC",
                "VaultAPI", "VaultMigration", "WebTokens", "Wire", "YAMLGuard", asn1, nio, nioEmbedded, nioHPACK,
                nioHTTP1, nioSSL, protobuf,
            ]),
        .testTarget(
            name: "IntegrationTests",
            dependencies: [
                "Adversary", "Audit", "Authority", "Bytes", "ClavigerClient", "ClientAPI", "FederationHarness", "Files",
                "Identity", "KeyCrypto", "KeyModel", "KeyReplication", "KubernetesKMS", "LocalDeployment", "Raft",
                "Storage", "TestSupport", "Topology", "TraceContext", "Transport", "UnaryGRPC", "Verification", crypto,
                nio, nioPosix, protobuf,
            ],
            exclude: ["interop"]),
        .target(
            name: "Simulation",
            dependencies: [
                "Addressing", "Audit", "Bytes", "CCrashDisk", "Cluster", "DataKeyCaching", "KeyCrypto", "KeyModel",
                "KeyReplication", "Peering", "Raft", "RecoveryPlanning", "Sovereignty", "Storage", "Wire",
            ]),
        .target(name: "WitnessModel", dependencies: ["KeyModel", "Raft", "Sovereignty"]),

        // MARK: Tests/Rules

        // Whether the reference pages of the documentation are true.
        .testTarget(
            name: "ReferenceTests",
            dependencies: [
                "Compliance", "DatabaseServing", "Files", "KeyModel", "KubernetesKMS", "PolicyText", "Sealing",
                "TestSupport", "Topology", "YAMLGuard",
            ]),
        .testTarget(name: "TidyTests", dependencies: ["TestSupport"]),

        // MARK: Tests/Units

        .testTarget(
            name: "AccessOperationsTests",
            dependencies: [
                "AccessOperations", "Audit", "AuditOperations", "Backup", "Cluster", "Compliance",
                "ComplianceOperations", "EpochOperations", "FederationOperations", "Identity", "KeyCrypto", "KeyModel",
                "KeyOperations", "KeyReplication", "PolicyText", "Raft", "RecoveryOperations", "ServiceCore",
                "ServiceHarness", "TestSupport",
            ]),
        .testTarget(name: "AddressingTests", dependencies: ["Addressing"]),
        .testTarget(
            name: "AdministrationTests",
            dependencies: ["Administration", "ClientAPI", "KeyModel", "PolicyText", "SealControl", "Verification"]),
        .testTarget(
            name: "AdversaryTests",
            dependencies: ["Adversary", "MetricsPort", "NodeEndpoints", "Transport", "UnaryGRPC", nio, nioPosix]),
        .testTarget(
            name: "AuditExportTests",
            dependencies: [
                "Administration", "AuditExport", "AuditFormats", "ClientAPI", "Files", "ProgramSupport", "TestSupport",
                nioHTTP1,
            ]),
        .testTarget(
            name: "AuditOperationsTests",
            dependencies: [
                "AccessOperations", "Audit", "AuditOperations", "Cluster", "Compliance", "ComplianceOperations",
                "FederationOperations", "Identity", "KeyCrypto", "KeyModel", "KeyReplication", "Raft", "ServiceCore",
                "ServiceHarness", "SQLite", "TestSupport",
            ]),
        .testTarget(
            name: "AuditTests",
            dependencies: ["Audit", "KeyCrypto", "KeyModel", "SQLite", "Telemetry", "TestSupport", "TraceContext"]),
        .testTarget(
            name: "AuthorityTests",
            dependencies: ["Authority", "Files", "Identity", "TestSupport", "Topology", asn1, x509]),
        .testTarget(
            name: "AWSKMSTests",
            dependencies: [
                "AWSKMS", "FailoverProxy", "HTTPEndpoints", "HTTPFormats", "HTTPServer", "KeyModel", "Serving",
                "StrictJSON", "Transport", nioHTTP1,
            ]),
        .testTarget(
            name: "BackupJobsTests",
            dependencies: [
                "Administration", "Backup", "BackupJobs", "Bytes", "ClientAPI", "HistoryMessages", "KeyCrypto",
                "KeyModel", "ObjectStorage", "RecoveryPlanning", "TestSupport", nio,
            ]),
        .testTarget(name: "BackupTests", dependencies: ["Backup", "KeyCrypto", "TestSupport"]),
        .testTarget(name: "BytesTests", dependencies: ["Bytes"]),
        .testTarget(
            name: "ChaosTests",
            dependencies: [
                "CChaos", "CFaultPage", "Chaos", "FederationHarness", "Files", "KeyCrypto", "KeyModel",
                "LocalDeployment", "Simulation", "TestSupport", "Topology", "Verification",
            ]),
        .testTarget(
            name: "ClusterTests",
            dependencies: ["Cluster", "Peering", "Raft", "Storage", "TestSupport", "Verification", "Wire"]),
        .testTarget(
            name: "ComplianceOperationsTests",
            dependencies: [
                "Compliance", "ComplianceOperations", "FederationOperations", "KeyModel", "KeyOperations",
                "KeyReplication", "ServiceHarness", "TestSupport",
            ]),
        .testTarget(
            name: "ComplianceTests",
            dependencies: ["Compliance", "KeyCrypto", "KeyModel", "Sovereignty", "TestSupport", "YAMLGuard"]),
        .testTarget(name: "ConsoleServerTests", dependencies: ["ClientAPI", "ConsoleServer", protobuf]),
        .testTarget(name: "DatabasePasswordsTests", dependencies: ["Bytes", "DatabasePasswords"]),
        .testTarget(
            name: "DatabaseServingTests",
            dependencies: [
                "ClientAPI", "DatabasePasswords", "DatabaseServing", "StrictJSON", "Telemetry", "YAMLGuard", logging,
            ]),
        .testTarget(
            name: "DataKeyCachingTests",
            dependencies: ["ClavigerClient", "ClientAPI", "DataKeyCaching", "StreamEncryption", "TestSupport"]),
        .testTarget(name: "DrillOperationsTests", dependencies: ["DrillOperations", "Raft"]),
        .testTarget(
            name: "EpochOperationsTests",
            dependencies: [
                "Cluster", "EpochOperations", "FederationOperations", "KeyCrypto", "KeyModel", "KeyOperations",
                "KeyReplication", "Peering", "Raft", "ServiceCore", "ServiceHarness", "TestSupport",
            ]),
        .testTarget(
            name: "FederationHarnessTests",
            dependencies: [
                "Authority", "Chaos", "ClientAPI", "FederationHarness", "Identity", "KeyModel", "KubernetesKMS",
                "TestSupport", "Topology", "Transport", "UnaryGRPC", nio, nioPosix, protobuf,
            ]),
        .testTarget(
            name: "FederationOperationsTests",
            dependencies: [
                "Audit", "Cluster", "EpochOperations", "FederationOperations", "KeyCrypto", "KeyModel", "KeyOperations",
                "KeyReplication", "Peering", "Raft", "ServiceCore", "ServiceHarness", "Sovereignty", "Storage",
                "TestSupport", "Topology", "Wire",
            ]),
        .testTarget(name: "FilesTests", dependencies: ["Files", "TestSupport"]),
        .testTarget(name: "FuzzingTests", dependencies: ["Adversary", "Fuzzing"], exclude: ["Corpus"]),
        .testTarget(
            name: "HTTPServerTests",
            dependencies: [
                "Addressing", "HTTPServer", "TestSupport", "Transport", nio, nioEmbedded, nioHTTP1, nioPosix, nioSSL,
            ]),
        .testTarget(
            name: "IdentityTests",
            dependencies: ["Authority", "Files", "Identity", "TestSupport", "Topology", asn1, x509]),
        .testTarget(name: "KeyCryptoTests", dependencies: ["Bytes", "KeyCrypto", "TestSupport", crypto]),
        .testTarget(name: "KeyJobsTests", dependencies: ["ClientAPI", "KeyJobs"]),
        .testTarget(name: "KeyModelTests", dependencies: ["InMemoryTables", "KeyModel", "Raft", "Sovereignty"]),
        .testTarget(
            name: "KeyOperationsTests",
            dependencies: [
                "AccessOperations", "Audit", "Bytes", "Cluster", "EpochOperations", "FederationOperations", "Identity",
                "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "Raft", "ServiceCore", "ServiceHarness",
                "TestSupport",
            ]),
        .testTarget(
            name: "KeyReplicationTests",
            dependencies: [
                "Addressing", "Bytes", "Cluster", "Identity", "InMemoryTables", "KeyModel", "KeyReplication", "Peering",
                "Raft", "Sovereignty", "Storage", "Wire",
            ]),
        .testTarget(
            name: "KubernetesKMSTests",
            dependencies: [
                "Addressing", "Authority", "ClientAPI", "Identity", "KubernetesKMS", "Telemetry", "TestSupport",
                "Topology", "Transport", "UnaryGRPC", "YAMLGuard", crypto, logging, nio, nioPosix, protobuf,
            ],
            exclude: ["interop"]),
        .testTarget(
            name: "KubernetesReleaseTests",
            dependencies: ["KubernetesRelease", "StrictJSON", "Topology", "Verification"]),
        .testTarget(name: "KubernetesRewriteTests", dependencies: ["KubernetesRewrite", "StrictJSON"]),
        .testTarget(
            name: "LeaseOperationsTests",
            dependencies: [
                "AccessOperations", "Audit", "KeyModel", "KeyReplication", "LeaseOperations", "LoginOperations",
                "MountOperations", "ServiceCore", "ServiceHarness", "TestSupport",
            ]),
        .testTarget(
            name: "LocalDeploymentTests",
            dependencies: ["Authority", "Files", "Identity", "LocalDeployment", "TestSupport", "Topology"]),
        .testTarget(
            name: "LoginOperationsTests",
            dependencies: [
                "AccessOperations", "Audit", "Cluster", "KeyModel", "KeyReplication", "LoginOperations", "ServiceCore",
                "ServiceHarness", "TestSupport",
            ]),
        .testTarget(
            name: "MountOperationsTests",
            dependencies: ["KeyModel", "MountOperations", "ServiceCore", "ServiceHarness"]),
        .testTarget(
            name: "NodeEndpointsTests",
            dependencies: [
                "AccessOperations", "Audit", "Backup", "ClientAPI", "Cluster", "EpochOperations",
                "FederationOperations", "KeyCrypto", "KeyModel", "KeyOperations", "KeyReplication", "MetricsPort",
                "NodeEndpoints", "Peering", "PolicyText", "Raft", "RemnantOperations", "ServiceCore", "Serving",
                "Sovereignty", "Storage", "Telemetry", "TestSupport", "Transport", "UnaryGRPC", "Wire", logging, nio,
                nioPosix, protobuf,
            ]),
        .testTarget(
            name: "ObjectStorageTests", dependencies: ["Files", "ObjectStorage", "RequestSigning", "TestSupport"]),
        .testTarget(
            name: "PeeringTests",
            dependencies: [
                "Addressing", "Peering", "Raft", "Telemetry", "TestSupport", "Wire", logging, nio, nioPosix, nioSSL,
                nioTLS,
            ]),
        .testTarget(name: "PolicyTextTests", dependencies: ["KeyModel", "PolicyText", "TestSupport"]),
        .testTarget(
            name: "ProgramSupportTests",
            dependencies: ["Backup", "Compliance", "ProgramSupport", "Telemetry", "Topology", arguments]),
        .testTarget(name: "ProtobufWritingTests", dependencies: ["ProtobufWriting", protobuf]),
        .testTarget(name: "RaftTests", dependencies: ["Raft", "Simulation", "TestSupport"], exclude: ["scenarios"]),
        .testTarget(
            name: "RecoveryOperationsTests",
            dependencies: [
                "Backup", "FederationOperations", "KeyModel", "KeyReplication", "RecoveryOperations", "ServiceCore",
                "ServiceHarness",
            ]),
        .testTarget(name: "RecoveryPlanningTests", dependencies: ["KeyModel", "RecoveryPlanning", "Sovereignty"]),
        .testTarget(
            name: "RemnantOperationsTests",
            dependencies: [
                "Backup", "Cluster", "FederationOperations", "KeyCrypto", "KeyModel", "KeyReplication", "Peering",
                "Raft", "RemnantOperations", "ServiceCore", "ServiceHarness", "TestSupport",
            ]),
        .testTarget(name: "RetryingTests", dependencies: ["Retrying"]),
        .testTarget(
            name: "SealingTests",
            dependencies: ["Addressing", "Files", "KeyCrypto", "Sealing", "TestSupport", "YAMLGuard"]),
        .testTarget(
            name: "SecretOperationsTests",
            dependencies: ["KeyModel", "SecretOperations", "ServiceCore", "ServiceHarness", "StrictJSON"]),
        .testTarget(
            name: "ServiceCoreTests",
            dependencies: [
                "AccessOperations", "Audit", "Cluster", "EpochOperations", "FederationOperations", "KeyCrypto",
                "KeyModel", "KeyOperations", "KeyReplication", "Raft", "ServiceCore", "ServiceHarness", "TestSupport",
                "TraceContext",
            ]),
        .testTarget(
            name: "SignerTests",
            dependencies: [
                "Enrollment", "Files", "Identity", "Signer", "TestSupport", "Topology", "UnaryGRPC", crypto,
            ]),
        .testTarget(
            name: "SimulationTests",
            dependencies: ["Audit", "InMemoryTables", "KeyModel", "Raft", "Simulation", "TestSupport"],
            exclude: ["pinned-seeds.json"]),
        .testTarget(name: "SQLiteTests", dependencies: ["SQLite", "TestSupport"]),
        .testTarget(name: "StorageTests", dependencies: ["CPlatform", "Raft", "Storage", "TestSupport"]),
        .testTarget(name: "StreamEncryptionTests", dependencies: ["Bytes", "StreamEncryption", "TestSupport"]),
        .testTarget(name: "TelemetryTests", dependencies: ["Telemetry", logging]),
        .testTarget(name: "TextArmorTests", dependencies: ["TextArmor"]),
        .testTarget(name: "TimeFormatsTests", dependencies: ["TimeFormats"]),
        .testTarget(name: "TopologyJobsTests", dependencies: ["Administration", "ClientAPI", "TopologyJobs"]),
        .testTarget(name: "TopologyTests", dependencies: ["Files", "Sovereignty", "TestSupport", "Topology"]),
        .testTarget(
            name: "TransitOperationsTests",
            dependencies: [
                "KeyModel", "MountOperations", "ServiceCore", "ServiceHarness", "TestSupport", "TransitOperations",
            ]),
        .testTarget(
            name: "TransportTests",
            dependencies: ["Addressing", "TestSupport", "Transport", nio, nioEmbedded, nioPosix]),
        .testTarget(name: "TTLVTests", dependencies: ["Adversary", "Bytes", "TestSupport", "TTLV"]),
        .testTarget(
            name: "UnaryGRPCTests",
            dependencies: [
                "ClientAPI", "Files", "TestSupport", "TraceContext", "Transport", "UnaryGRPC", nio, nioHPACK, nioHTTP2,
                nioPosix, nioSSL, protobuf,
            ],
            exclude: ["interop"]),
        .testTarget(name: "VaultAPITests", dependencies: ["HTTPFormats", "KeyModel", "VaultAPI", nioHTTP1]),
        .testTarget(
            name: "VerificationTests",
            dependencies: ["Files", "Sovereignty", "TestSupport", "Topology", "Verification"]),
        .testTarget(name: "WireTests", dependencies: ["Bytes", "Raft", "Wire"]),
        .testTarget(name: "YAMLGuardTests", dependencies: ["YAMLGuard"]),
    ],
    swiftLanguageModes: [.v6],
    cxxLanguageStandard: .cxx17
)

// MARK: - Rooms

// The folder of each target. An arrow between rooms points to one that stands above it here.
let rooms: KeyValuePairs = [
    "Sources/Support": [
        "Addressing", "Bytes", "CMariaDB", "CPlatform", "CPostgreSQL", "CSQLite", "CTLSChains", "CYAML",
        "FileFollowing", "Files", "HTTPClient", "HTTPServer", "KMIPClient", "MetricsPort", "ObjectStorage",
        "ProgramSupport", "ProtobufWriting", "RequestSigning", "Retrying", "SQLite", "StrictJSON", "Telemetry",
        "TextArmor", "TimeFormats", "TraceContext", "Transport", "TTLV", "UnaryGRPC", "YAMLGuard",
    ],
    "Sources/Federation": [
        "Authority", "Identity", "LocalDeployment", "Sovereignty", "Topology", "Verification", "WebTokens",
    ],
    "Sources/Consensus": ["Cluster", "CRocksDB", "Peering", "Raft", "Storage", "Wire"],
    "Sources/Keys": [
        "Audit", "AuditFormats", "Backup", "CGFShare", "Compliance", "COpenSSL", "CPKCS11", "DatabasePasswords",
        "DataKeyCaching", "KeyCrypto", "KeyFormats", "KeyModel", "KeyReplication", "PolicyText", "RecoveryPlanning",
        "Sealing", "StreamEncryption",
    ],
    "Sources/Services": [
        "AccessOperations", "AuditOperations", "ComplianceOperations", "DrillOperations", "EpochOperations",
        "FederationOperations", "KeyOperations", "LeaseOperations", "LoginOperations", "MountOperations",
        "RecoveryOperations", "RemnantOperations", "SecretOperations", "ServiceCore", "TransitOperations",
    ],
    "Sources/Messages": ["ClientMessages", "Enrollment", "HistoryMessages", "HTTPFormats", "SealControl"],
    "Sources/Clients": ["ClavigerClient", "ClientAPI", "ClientSigning"],
    "Sources/Protocols": ["AWSKMS", "HTTPEndpoints", "KMIP", "NodeEndpoints", "Serving", "VaultAPI"],
    "Sources/Agents": [
        "CacheSidecar", "CPKCS11Module", "DatabaseDrivers", "DatabaseServing", "FailoverProxy", "KubernetesKMS",
        "PKCS11Daemon", "Signer",
    ],
    "Sources/Tools": [
        "Administration", "AuditExport", "BackupJobs", "CConsoleFiles", "CertificateJobs", "ConsoleServer", "EtcdAPI",
        "KeyJobs", "KubernetesAPI", "KubernetesKeys", "KubernetesRelease", "KubernetesRewrite", "KubernetesSetup",
        "KubernetesStorage", "LocalJobs", "TopologyJobs", "VaultMigration",
    ],
    "Sources/Programs": ["claviger", "claviger-database", "claviger-kms-plugin", "clavigerd"],
    "Tests/Harness": ["EtcdClient", "FederationHarness", "InMemoryTables", "ServiceHarness", "TestSupport"],
    "Tests/Proof": [
        "Adversary", "CChaos", "CCrashDisk", "CFaultPage", "CFaults", "CFuzzer", "Chaos", "claviger-bench",
        "claviger-chaos", "claviger-demo", "claviger-fuzz", "claviger-sim", "Fuzzing", "IntegrationTests", "Simulation",
        "WitnessModel",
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
// `package` only with this flag. No second module can have it: both would define the same symbols (Swift 6.3).
for target in package.targets where target.name == "Raft" {
    target.swiftSettings?.append(.unsafeFlags(["-enable-cmo-everything"]))
}

// Tests that wait for sockets and processes gain nothing from the optimizer, which takes minutes for them and crashes
// on some (Swift 6.3). The tests of the services wait for their nodes.
let waiting = [
    "AdversaryTests", "FederationHarnessTests", "IntegrationTests", "KubernetesKMSTests", "LocalDeploymentTests",
    "NodeEndpointsTests", "ObjectStorageTests", "AuditTests", "BackupTests", "ComplianceTests", "ChaosTests",
    "ReferenceTests", "PeeringTests", "SealingTests", "UnaryGRPCTests", "TransportTests", "HTTPServerTests",
    "AWSKMSTests", "VaultAPITests", "ConsoleServerTests", "DatabaseServingTests", "DataKeyCachingTests",
    "AdministrationTests", "PolicyTextTests", "BackupJobsTests", "AuditExportTests", "ServiceCoreTests",
    "ServiceHarness", "KeyJobsTests", "TopologyJobsTests", "TextArmorTests", "RetryingTests", "ProtobufWritingTests",
]
for target in package.targets where waiting.contains(target.name) || target.name.hasSuffix("OperationsTests") {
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
