extension DirectoryStateMachine {
    static func register<Table: DirectoryTable>(_ node: DirectoryNode, in table: inout Table) throws(KMSError)
        -> DirectoryOutcome
    {
        if let problem = node.problem { throw KMSError(.invalidRequest, problem) }
        if let present = table.node(node.number) {
            guard present == node else { throw KMSError(.alreadyExists, "node number \(node.number) is taken") }
            return .node(present)
        }
        return try add(node, to: &table)
    }

    static func announce<Table: DirectoryTable>(_ node: DirectoryNode, in table: inout Table) throws(KMSError)
        -> DirectoryOutcome
    {
        if let problem = node.problem(storeBytes: 0) { throw KMSError(.invalidRequest, problem) }
        guard !node.hasJoined else { throw KMSError(.invalidRequest, "a node registers its sealing key itself") }
        guard let present = table.node(node.number) else { return try add(node, to: &table) }
        guard !present.isRemoved, present.name == node.name, present.region == node.region else {
            throw KMSError(.alreadyExists, "node number \(node.number) is taken")
        }
        return .node(present)
    }

    private static func add<Table: DirectoryTable>(_ node: DirectoryNode, to table: inout Table) throws(KMSError)
        -> DirectoryOutcome
    {
        guard node.incarnation == 1 else { throw KMSError(.invalidRequest, "a new node begins with incarnation 1") }
        let nodes = table.nodes()
        guard nodes.count < mostNodes else {
            throw KMSError(.quotaExceeded, "a cluster has at most \(mostNodes) nodes")
        }
        guard !nodes.contains(where: { !$0.isRemoved && $0.name == node.name }) else {
            throw KMSError(.alreadyExists, "another node is called \(node.name)")
        }
        guard table.region(named: node.region) != nil else {
            throw KMSError(.invalidRequest, "the region of node \(node.name) is not known")
        }
        table.put(node)
        return .node(node)
    }

    /// Same incarnation and store: new endpoints or sealing key of a node that kept its disk. Next incarnation and
    /// another store: a node that lost it. Anything else is a former incarnation, or a copy of the node.
    static func renew<Table: DirectoryTable>(_ node: DirectoryNode, in table: inout Table) throws(KMSError)
        -> DirectoryOutcome
    {
        if let problem = node.problem { throw KMSError(.invalidRequest, problem) }
        guard let present = table.node(node.number), !present.isRemoved else {
            throw KMSError(.keyNotFound, "there is no node \(node.number)")
        }
        guard present.name == node.name, present.region == node.region else {
            throw KMSError(.invalidRequest, "a node keeps its name and region")
        }
        if present == node { return .node(present) }
        if node.incarnation == present.incarnation {
            guard node.storeID == present.storeID || present.storeID.isEmpty else {
                throw KMSError(
                    .generationConflict, "incarnation \(present.incarnation) of node \(node.name) has another store")
            }
            guard present.sealingKey.isEmpty || node.sealingKey == present.sealingKey else {
                throw KMSError(.alreadyExists, "the sealing key of an incarnation never changes")
            }
        } else {
            guard present.incarnation < .max, node.incarnation == present.incarnation + 1,
                node.storeID != present.storeID
            else {
                throw KMSError(
                    .generationConflict,
                    "node \(node.name) has incarnation \(present.incarnation); "
                        + "only the next one, on a new store, is taken"
                )
            }
        }
        table.put(node)
        return .node(node)
    }

    static func assign<Table: DirectoryTable>(
        _ endpoints: EndpointPair, to number: UInt16, in table: inout Table
    ) throws(KMSError) -> DirectoryOutcome {
        guard endpoints.isValid else { throw KMSError(.invalidRequest, "an endpoint is HOST:PORT") }
        guard var node = table.node(number), !node.isRemoved else {
            throw KMSError(.keyNotFound, "there is no node \(number)")
        }
        node.override = EndpointOverride(assigned: endpoints, replaced: node.override?.replaced ?? node.endpoints)
        // A node that has not joined is reached at no other address.
        if !node.hasJoined { node.endpoints = endpoints }
        table.put(node)
        return .node(node)
    }

    static func setVoters<Table: DirectoryTable>(
        _ voters: [UInt16], of record: ClusterRecord, in table: inout Table
    ) throws(KMSError) -> DirectoryOutcome {
        guard !voters.count.isMultiple(of: 2), Set(voters).count == voters.count else {
            throw KMSError(.invalidRequest, "the directory needs an odd number of different voters")
        }
        for number in voters where table.node(number)?.isRemoved ?? true {
            throw KMSError(.keyNotFound, "there is no node \(number)")
        }
        var next = record
        next.voters = voters.sorted()
        table.setCluster(next)
        return .accepted
    }

    static func removeNode<Table: DirectoryTable>(
        _ number: UInt16, record: ClusterRecord, in table: inout Table
    ) throws(KMSError) -> DirectoryOutcome {
        guard var node = table.node(number) else { throw KMSError(.keyNotFound, "there is no node \(number)") }
        guard !record.voters.contains(number) else {
            throw KMSError(.invalidKeyState, "node \(node.name) still votes in the directory")
        }
        if node.isRemoved { return .accepted }
        if let group = table.groups().first(where: { $0.involves(number) }) {
            throw KMSError(.invalidKeyState, "node \(node.name) is still in group \(group.id)")
        }
        node.isRemoved = true
        table.put(node)
        return .accepted
    }
}
