extension DirectoryStateMachine {
    static func register<Table: DirectoryTable>(_ node: DirectoryNode, in table: inout Table) throws(Refusal)
        -> DirectoryOutcome
    {
        if let problem = node.problem { throw problem }
        if let present = table.node(node.number) {
            guard present == node else { throw Refusal(.nodeNumberTaken, .number(UInt64(node.number))) }
            return .node(present)
        }
        return try add(node, to: &table)
    }

    static func announce<Table: DirectoryTable>(_ node: DirectoryNode, in table: inout Table) throws(Refusal)
        -> DirectoryOutcome
    {
        if let problem = node.problem(storeBytes: 0) { throw problem }
        guard !node.hasJoined else { throw Refusal(.announcedWithSealingKey) }
        guard let present = table.node(node.number) else { return try add(node, to: &table) }
        guard !present.isRemoved, present.name == node.name, present.region == node.region else {
            throw Refusal(.nodeNumberTaken, .number(UInt64(node.number)))
        }
        return .node(present)
    }

    private static func add<Table: DirectoryTable>(_ node: DirectoryNode, to table: inout Table) throws(Refusal)
        -> DirectoryOutcome
    {
        guard node.incarnation == 1 else { throw Refusal(.newNodeIncarnation) }
        let nodes = table.nodes()
        guard nodes.count < maximumNodes else {
            throw Refusal(.tooManyNodes, .count(maximumNodes))
        }
        guard !nodes.contains(where: { !$0.isRemoved && $0.name == node.name }) else {
            throw Refusal(.nodeNameTaken, .name(node.name))
        }
        guard table.region(named: node.region) != nil else {
            throw Refusal(.nodeRegionUnknown, .name(node.name))
        }
        table.put(node)
        return .node(node)
    }

    /// Same incarnation and store: new endpoints or sealing key of a node that kept its disk. Next incarnation and
    /// another store: a node that lost it. Anything else is a former incarnation, or a copy of the node.
    static func renew<Table: DirectoryTable>(_ node: DirectoryNode, in table: inout Table) throws(Refusal)
        -> DirectoryOutcome
    {
        if let problem = node.problem { throw problem }
        guard let present = table.node(node.number), !present.isRemoved else {
            throw Refusal(.noSuchNode, .number(UInt64(node.number)))
        }
        guard present.name == node.name, present.region == node.region else {
            throw Refusal(.nodeNameOrRegionChanged)
        }
        if present == node { return .node(present) }
        if node.incarnation == present.incarnation {
            guard node.storeID == present.storeID || present.storeID.isEmpty else {
                throw Refusal(.incarnationHasAnotherStore, .number(UInt64(present.incarnation)), .name(node.name))
            }
            guard present.sealingKey.isEmpty || node.sealingKey == present.sealingKey else {
                throw Refusal(.sealingKeyChanged)
            }
        } else {
            guard present.incarnation < .max, node.incarnation == present.incarnation + 1,
                node.storeID != present.storeID
            else {
                throw Refusal(.incarnationOutOfSequence, .name(node.name), .number(UInt64(present.incarnation)))
            }
        }
        table.put(node)
        return .node(node)
    }

    static func assign<Table: DirectoryTable>(
        _ endpoints: EndpointPair, to number: UInt16, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard endpoints.isValid else { throw Refusal(.malformedEndpoint) }
        guard var node = table.node(number), !node.isRemoved else {
            throw Refusal(.noSuchNode, .number(UInt64(number)))
        }
        node.override = EndpointOverride(assigned: endpoints, replaced: node.override?.replaced ?? node.endpoints)
        // A node that has not joined is reached at no other address.
        if !node.hasJoined { node.endpoints = endpoints }
        table.put(node)
        return .node(node)
    }

    static func setVoters<Table: DirectoryTable>(
        _ voters: [UInt16], of record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard !voters.count.isMultiple(of: 2), Set(voters).count == voters.count else {
            throw Refusal(.invalidVoters)
        }
        for number in voters where table.node(number)?.isRemoved ?? true {
            throw Refusal(.noSuchNode, .number(UInt64(number)))
        }
        var next = record
        next.voters = voters.sorted()
        let present = table.layout()
        var changed = present
        changed.cluster = next
        if let problem = present.problem(witnessingIn: changed) { throw problem }
        table.setCluster(next)
        return .accepted
    }

    static func removeNode<Table: DirectoryTable>(
        _ number: UInt16, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard var node = table.node(number) else { throw Refusal(.noSuchNode, .number(UInt64(number))) }
        guard !record.voters.contains(number) else {
            throw Refusal(.nodeStillVotes, .name(node.name))
        }
        if node.isRemoved { return .accepted }
        if let group = table.groups().first(where: { $0.involves(number) }) {
            throw Refusal(.nodeStillInGroup, .name(node.name), .number(group.id))
        }
        node.isRemoved = true
        table.put(node)
        return .accepted
    }
}
