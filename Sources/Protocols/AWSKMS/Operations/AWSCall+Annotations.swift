import HTTPFormats
import KeyModel
import KeyOperations
import ServiceCore
import Serving
import StrictJSON

/// Descriptions, tags and key policies.
extension AWSCall {
    private static let policyName = "default"

    func updateKeyDescription(_ input: Parameters) async throws -> JSON {
        let text = try input.requiredText("Description", length: 0...KeyDescription.maximumLength)
        let key = try await key(of: input)
        try await requireNotPendingDeletion(key)
        _ = try await keys.keys.annotate(
            key.name, with: KeyDescription(text), idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    // MARK: Tags

    func tagResource(_ input: Parameters) async throws -> JSON {
        let tags = try Self.tags(Parameters.required(input.structures("Tags"), "Tags"))
        return try await changeTags(TagChange(setting: tags), of: input)
    }

    func untagResource(_ input: Parameters) async throws -> JSON {
        let names = try Parameters.required(
            input.texts("TagKeys", maximumCount: KeyTag.most, length: 1...128), "TagKeys")
        return try await changeTags(TagChange(removing: names), of: input)
    }

    func listResourceTags(_ input: Parameters) async throws -> JSON {
        let paging = try Paging(input, standard: 50, maximum: 50, in: self)
        let tags = try await details(of: key(of: input)).key.tags
        return try paging.page(
            "Tags", of: tags.map { ($0.key, JSON(["TagKey": .string($0.key), "TagValue": .string($0.value)])) })
    }

    static func tags(_ items: [Parameters]) throws -> [KeyTag] {
        let tags = try items.map {
            KeyTag(
                key: try $0.requiredText("TagKey", length: 1...128),
                value: try $0.requiredText("TagValue", length: 0...256))
        }
        guard !tags.contains(where: { $0.key.lowercased().hasPrefix("aws:") }) else {
            throw AWSError(.tag, "Tag keys that begin with aws: are reserved.")
        }
        if let place = tags.firstIndex(where: { (try? KeyTag.checked([$0])) == nil }) {
            throw AWSError(.tag, "Tag number \(place + 1) is refused: use printable ASCII in its key and its value.")
        }
        return try KeyTag.checked(tags)
    }

    private func changeTags(_ change: TagChange, of input: Parameters) async throws -> JSON {
        let key = try await key(of: input)
        try await requireNotPendingDeletion(key)
        _ = try await keys.keys.changeTags(change, key: key.name, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    // MARK: Key policies

    func getKeyPolicy(_ input: Parameters) async throws -> JSON {
        try requireDefaultPolicy(input, or: .notFound)
        let key = try await key(of: input)
        let text = try await details(of: key).policyText ?? KeyPolicyDocument.standard(for: key.account)
        return JSON(["Policy": .string(text), "PolicyName": .string(Self.policyName)])
    }

    func putKeyPolicy(_ input: Parameters) async throws -> JSON {
        try requireDefaultPolicy(input, or: .validation)
        let key = try await key(of: input)
        let text: String
        do throws(AWSError) {
            text = try Parameters.required(keyPolicy(of: input, for: key.account), "Policy")
        } catch {
            try await refuse(key, with: error)
        }
        _ = try await keys.keys.annotate(
            key.name, with: KeyPolicyText(text), idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    func listKeyPolicies(_ input: Parameters) async throws -> JSON {
        let paging = try Paging(input, standard: 100, maximum: 1000, in: self)
        _ = try await details(of: key(of: input))
        return try paging.page("PolicyNames", items: [.string(Self.policyName)], next: nil)
    }

    /// The member `Policy`, if it is one that can be kept.
    func keyPolicy(of input: Parameters, for account: AWSAccount) throws(AWSError) -> String? {
        guard let text = try input.text("Policy", length: 1...131_072) else { return nil }
        try KeyPolicyDocument.check(text, for: account, allowsLockout: input.flag("BypassPolicyLockoutSafetyCheck"))
        return text
    }

    private func requireDefaultPolicy(_ input: Parameters, or code: AWSError.Code) throws(AWSError) {
        guard try input.text("PolicyName", length: 1...128) ?? Self.policyName == Self.policyName else {
            throw AWSError(code, "Such a policy does not exist. A key has one policy, which is named default.")
        }
    }
}
