import Administration
import KeyModel
import PolicyText
import Testing

@Suite("Statements that hide a part of the audit records")
struct NarrowingForbidTests {
    private static let principal = "spiffe://claviger.local/operator/*"

    private func found(_ fields: String) throws -> [NarrowingForbid] {
        let text = "statements: [{id: one, principals: ['\(Self.principal)'], \(fields)}]"
        return NarrowingForbid.all(in: [try PolicyDocument.parse(text, name: "rules")], of: try PlacementName("eu"))
    }

    @Test(arguments: [
        "actions: [admin], keys: {tenant: bank}",
        "actions: [readAudit], keys: {name: 'ledger*'}",
        "actions: [readAudit], keys: {placement: eu, tags: {class: secret}}",
    ])
    func aForbidForSomeTenantsOrKeysIsNamedWithItsPrincipals(fields: String) throws {
        let forbids = try found("effect: forbid, \(fields)")
        #expect(forbids.map(\.statement) == ["rules/one"])
        #expect(forbids.map(\.principals) == [[Self.principal]])
    }

    @Test(arguments: [
        "effect: forbid, actions: [admin]",
        "effect: forbid, actions: [use], keys: {tenant: bank}",
        "effect: forbid, actions: [admin], keys: {placement: us, tenant: bank}",
        "effect: allow, actions: [readAudit], keys: {tenant: bank}",
    ])
    func aStatementThatNarrowsNoExportOfAnOlderNodeIsNotNamed(fields: String) throws {
        #expect(try found(fields).isEmpty)
    }
}
