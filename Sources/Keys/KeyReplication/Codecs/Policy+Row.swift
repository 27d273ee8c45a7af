package import KeyModel

extension Policy: StoredRow {
    package init(_ proto: ProtoPolicyRow) throws(CodecError) {
        self.init(
            name: proto.name, version: proto.version, statements: try proto.statements.map(PolicyStatement.init(_:)),
            document: proto.document, changedAt: proto.changedAt)
    }

    package var proto: ProtoPolicyRow {
        var row = ProtoPolicyRow()
        row.name = name
        row.version = version
        row.statements = statements.map(\.proto)
        row.document = document
        row.changedAt = changedAt
        return row
    }
}

extension PolicyStatement {
    init(_ proto: ProtoStatementRow) throws(CodecError) {
        let effect: Effect
        switch proto.effect {
        case 1: effect = .allow
        case 2: effect = .forbid
        default: throw CodecError("a statement's effect is out of range")
        }
        self.init(
            id: proto.id, effect: effect,
            principals: try proto.principals.map { text throws(CodecError) in
                try legal(text, PrincipalPattern.init(parsing:))
            },
            actions: try proto.actions.map { word throws(CodecError) in
                try legal(word, ActionSelector.init(parsing:))
            },
            keys: try KeySelector(proto.keys), secrets: proto.hasSecrets ? try SecretSelector(proto.secrets) : nil,
            conditions: try proto.conditions.map(ContextCondition.init(_:)))
    }

    var proto: ProtoStatementRow {
        var row = ProtoStatementRow()
        row.id = id
        row.effect = effect == .allow ? 1 : 2
        row.principals = principals.map(\.text)
        row.actions = actions.map(\.rawValue)
        row.keys = keys.proto
        if let secrets { row.secrets = secrets.proto }
        row.conditions = conditions.map(\.proto)
        return row
    }
}

extension KeySelector {
    init(_ proto: ProtoSelectorRow) throws(CodecError) {
        self.init(
            placement: proto.hasPlacement
                ? try legal(proto.placement, PlacementName.init(_:)) : nil,
            tenant: proto.hasTenant ? try legal(proto.tenant, TenantName.init(_:)) : nil,
            mount: proto.hasMount ? try legal(proto.mount, MountPattern.init(parsing:)) : nil,
            tags: proto.tags.map(KeyTag.init(_:)))
        guard proto.hasName else { return }
        name =
            proto.hasMount
            ? try legal(proto.name, NamePattern.init(parsingInMount:))
            : try legal(proto.name, NamePattern.init(parsing:))
    }

    var proto: ProtoSelectorRow {
        var row = ProtoSelectorRow()
        if let placement { row.placement = placement.rawValue }
        if let tenant { row.tenant = tenant.rawValue }
        if let mount { row.mount = mount.text }
        if let name { row.name = name.text }
        row.tags = tags.map(\.proto)
        return row
    }
}

extension SecretSelector {
    init(_ proto: ProtoSecretSelectorRow) throws(CodecError) {
        self.init(
            tenant: proto.hasTenant ? try legal(proto.tenant, TenantName.init(_:)) : nil,
            path: proto.hasPath ? try legal(proto.path, PathPattern.init(parsing:)) : nil)
    }

    var proto: ProtoSecretSelectorRow {
        var row = ProtoSecretSelectorRow()
        if let tenant { row.tenant = tenant.rawValue }
        if let path { row.path = path.text }
        return row
    }
}

extension ContextCondition {
    init(_ proto: ProtoConditionRow) throws(CodecError) {
        switch proto.test {
        case .present(true): self.init(key: proto.key, test: .present)
        case .equals(let text): self.init(key: proto.key, test: .equals(text))
        case .prefix(let text): self.init(key: proto.key, test: .prefix(text))
        case .present(false), nil: throw CodecError("a condition does not say what it asks")
        }
    }

    var proto: ProtoConditionRow {
        var row = ProtoConditionRow()
        row.key = key
        switch test {
        case .present: row.present = true
        case .equals(let text): row.equals = text
        case .prefix(let text): row.prefix = text
        }
        return row
    }
}
