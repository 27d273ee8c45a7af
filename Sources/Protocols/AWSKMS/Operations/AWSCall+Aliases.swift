import HTTPFormats
import KeyModel
import KeyOperations
import ServiceCore
import Serving
import StrictJSON

/// Aliases. `alias/orders` is the alias `orders` of the caller's tenant.
extension AWSCall {
    func createAlias(_ input: Parameters) async throws -> JSON { try await setAlias(input, intent: .create) }

    func updateAlias(_ input: Parameters) async throws -> JSON { try await setAlias(input, intent: .move) }

    func deleteAlias(_ input: Parameters) async throws -> JSON {
        _ = try await keys.aliases.removeAlias(
            aliasName(in: input), expected: nil, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    func listAliases(_ input: Parameters) async throws -> JSON {
        let paging = try Paging(input, standard: 50, maximum: 100, in: self)
        let key = input.has("KeyId") ? try await key(of: input) : nil
        let page = try await keys.aliases.listAliases(
            prefix: scope, key: key?.name ?? "", after: paging.after, limit: paging.limit, in: context
        ) { $0.map(Self.isListed) ?? false }
        let items = page.aliases.map { alias in
            JSON([
                "AliasName": .string(KeyIdentifier.aliasPrefix + alias.name.name),
                "AliasArn": .string(account.arn(ofAlias: alias.name.name)), "TargetKeyId": .string(alias.keyID.uuid),
                "CreationDate": .date(alias.createdAt), "LastUpdatedDate": .date(alias.updatedAt),
            ])
        }
        return try paging.page("Aliases", items: items, next: page.next)
    }

    private func setAlias(_ input: Parameters, intent: AliasService.Intent) async throws -> JSON {
        let name = try aliasName(in: input)
        let key = try await key("TargetKeyId", of: input)
        guard key.key.tenant == account.tenant else {
            try await refuse(key, with: AWSError(.validation, "An alias must be in the account of its key."))
        }
        try await requireNotPendingDeletion(key)
        _ = try await keys.aliases.setAlias(
            name, to: key.name, expected: nil, intent: intent, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    /// The alias's full name, as the services write it.
    private func aliasName(in input: Parameters) throws(AWSError) -> String {
        let text = try input.requiredText("AliasName", length: 1...256)
        let name = String(text.dropFirst(KeyIdentifier.aliasPrefix.count))
        try Parameters.checkIsName(text, of: "AliasName")
        guard text.hasPrefix(KeyIdentifier.aliasPrefix) else {
            throw AWSError(.validation, "An alias must start with the prefix \"alias/\".")
        }
        guard AliasName.isPath(name) else {
            throw AWSError(
                .invalidAliasName, "An alias is alias/ followed by 1 to 250 characters of A-Z, a-z, 0-9, /, _ and -.")
        }
        guard !name.hasPrefix("aws/") else {
            throw AWSError(.invalidAliasName, "Names that begin with alias/aws/ are reserved.")
        }
        return "\(scope)/\(name)"
    }
}
