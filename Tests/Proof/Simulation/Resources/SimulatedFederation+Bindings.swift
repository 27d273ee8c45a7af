import KeyModel
import KeyReplication
import Raft

/// Operators who bind, replace and unbind a few KMIP callers by what any node shows them, and I61.
extension SimulatedFederation {
    private var random: RandomStream { streams[.resources] }

    /// The entry that the service would propose; nil where it would refuse the call.
    func nextBindingChange(in view: KeyView) -> KeyCommand.Body? {
        let id = ResourceID(kind: .kmipBinding, tenant: nil, name: "client\(random.draw(below: 2))")
        let present = view.resource(id)
        let former = present.flatMap(view.callerRow(of:))
        let release = former.map { [ResourceChange.delete($0.id, expectedGeneration: $0.generation)] } ?? []
        if let present, random.draw(below: 2) == 0 {
            return .resources([.delete(id, expectedGeneration: present.generation)] + release)
        }
        let caller = ResourceID(kind: .kmipCaller, tenant: nil, name: "spiffe://d/workload/\(random.draw(below: 3))")
        let binding = try? KMIPBinding(
            tenant: TenantName("acme"), subject: caller.name, isReleasable: false, jurisdictions: [],
            issuer: servicePrincipal)
        guard let binding, view.approvers.isEmpty, view.resource(caller) == nil else { return nil }
        let puts: [ResourceChange] = [
            .put(Resource(id, body: binding.body), expectedGeneration: present?.generation ?? 0),
            .put(Resource(caller, body: [1] + id.name.utf8), expectedGeneration: 0),
        ]
        return .resources(release + puts)
    }

    /// I61: bindings and their subjects lead to each other, so a subject that was unbound or replaced leads nowhere.
    func checkBindings(in view: KeyView) {
        let rows = view.image().resources
        let bindings = rows.filter { $0.id.kind == .kmipBinding }
        for binding in bindings {
            let caller = view.callerRow(of: binding)
            let isPaired = caller?.generation == binding.generation && caller?.body == [1] + binding.id.name.utf8
            checker.require(isPaired, "I61", "the subject of the binding \(binding.id.name) does not lead to it")
        }
        let callers = rows.count { $0.id.kind == .kmipCaller }
        checker.require(callers == bindings.count, "I61", "\(callers) subjects lead to \(bindings.count) bindings")
    }
}

extension KeyView {
    /// The two rows of the first binding; empty without one.
    var rowsOfFirstBinding: [Resource] {
        guard let binding = image().resources.first(where: { $0.id.kind == .kmipBinding }) else { return [] }
        return [binding, callerRow(of: binding)].compactMap { $0 }
    }

    fileprivate func callerRow(of binding: Resource) -> Resource? {
        KMIPBinding(body: binding.body).flatMap {
            resource(ResourceID(kind: .kmipCaller, tenant: nil, name: $0.subject))
        }
    }
}

extension ResourceID {
    /// Whether it names one of the two rows of a binding.
    var isOfBinding: Bool { kind == .kmipBinding || kind == .kmipCaller }
}
