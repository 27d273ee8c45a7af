import HTTPFormats
import KeyModel
import MountOperations
import StrictJSON

/// The settings that a request to add or tune a mount names. Nil stands for a setting that stays as it is.
struct MountRequest {
    /// Settings of Vault that would change how a mount is served, and that Claviger lacks.
    private static let unsupportedLists = [
        "audit_non_hmac_request_keys", "audit_non_hmac_response_keys", "passthrough_request_headers",
        "allowed_response_headers", "allowed_managed_keys", "delegated_auth_accessors",
    ]

    private let description: String?
    private let defaultLeaseSeconds: Int64?
    private let maximumLeaseSeconds: Int64?
    private let visibility: String?
    private let options: [(key: String, value: String)]

    /// A new mount has its lease times in the field `config`, and a tuning has them beside the other fields.
    init(_ fields: VaultParameters, config: VaultParameters) throws(VaultError) {
        try VaultFields.mountConfiguration.check(config)
        for name in Self.unsupportedLists where try config.texts(name)?.allSatisfy(\.isEmpty) == false {
            throw .invalid("\(name) is not supported: leave it empty")
        }
        description = try fields.text("description")
        defaultLeaseSeconds = try Self.leaseSeconds("default_lease_ttl", in: config)
        maximumLeaseSeconds = try Self.leaseSeconds("max_lease_ttl", in: config)
        visibility = try config.text("listing_visibility")
        options = try fields.textMembers("options") ?? []
        guard ["", "hidden"].contains(visibility ?? "") else {
            throw .invalid("listing_visibility must be hidden, because no mount is listed without a token")
        }
    }

    /// Reads the body of `POST sys/mounts/M`.
    static func newMount(_ fields: VaultParameters) throws -> (Mount.Engine, MountSettings) {
        let request = try MountRequest(fields, config: fields.object("config") ?? VaultParameters(query: []))
        let type = try fields.requiredText("type")
        guard let engine = type == "kv-v2" ? .secrets : Mount.Engine(rawValue: type) else {
            throw VaultError.invalid("this type of mount is not supported: the types are kv-v2, transit and database")
        }
        guard type != "kv" || request.options.contains(where: { $0.key == "version" }) else {
            throw KMSError.onlyVersionTwo
        }
        guard try fields.bool("external_entropy_access") != true else {
            throw VaultError.invalid("external_entropy_access is not supported")
        }
        var mount = Mount(path: "", engine: engine)
        mount.settings.isLocal = try fields.bool("local") ?? false
        mount.settings.isSealWrapped = try fields.bool("seal_wrap") ?? false
        try request.apply(to: &mount)
        return (engine, mount.settings)
    }

    /// As in Vault, an option with an empty value is removed.
    func apply(to mount: inout Mount) throws(KMSError) {
        if let description { mount.settings.description = description }
        if let defaultLeaseSeconds { mount.settings.defaultLeaseSeconds = defaultLeaseSeconds }
        if let maximumLeaseSeconds { mount.settings.maximumLeaseSeconds = maximumLeaseSeconds }
        if let visibility { mount.settings.isMarkedHidden = visibility == "hidden" }
        for (name, value) in options {
            if name != "version" {
                mount.settings.options[name] = value.isEmpty ? nil : value
            } else if mount.engine != .secrets {
                throw KMSError(.invalidRequest, "a \(mount.engine.rawValue) mount has no option version")
            } else if value != "2" {
                throw .onlyVersionTwo
            }
        }
    }

    private static func leaseSeconds(_ name: String, in config: VaultParameters) throws(VaultError) -> Int64? {
        if try config.text(name) == "system" { return 0 }
        return try config.seconds(name)
    }
}

extension KMSError {
    fileprivate static let onlyVersionTwo = KMSError(
        .invalidRequest, "only version 2 of KV is supported: use the type kv-v2, or the option version=2")
}
