import Files
import PolicyText
import TestSupport
import Testing
import Topology

@Suite("docs/reference/topology.md")
struct TopologyReferenceTests {
    private static func refusal(of text: String) -> String? {
        do {
            _ = try FederationTopology.parse(text, source: "topology.yaml")
            return nil
        } catch {
            return error.description
        }
    }

    /// The parts of a file by their names, as text.
    private static func parts(of text: String) -> [(name: Substring, text: String)] {
        var parts: [(name: Substring, text: String)] = []
        for line in text.split(separator: "\n") {
            if let first = line.first, first.isLetter {
                parts.append((line.prefix { $0 != ":" }, line + "\n"))
            } else if !parts.isEmpty {
                parts[parts.count - 1].text += line + "\n"
            }
        }
        return parts
    }

    /// The example, and what it leaves out as the page's first example has it.
    private static func whole(_ example: ReferencePage.Example, on page: ReferencePage) -> String {
        let given = parts(of: example.text).map(\.name)
        let rest = parts(of: page.examples[0].text).filter { !given.contains($0.name) }
        return example.text + rest.map(\.text).joined()
    }

    @Test("Every example is what the page says")
    func examples() throws {
        let page = try ReferencePage("reference/topology.md")
        #expect(page.examples.count > 8 && page.examples.contains { $0.refusal != nil })
        for example in page.examples {
            #expect(Self.refusal(of: Self.whole(example, on: page)) == example.refusal, "line \(example.line)")
        }
    }

    @Test(
        "The short examples are valid and outlive a node",
        arguments: ["one-region", "three-zones", "two-jurisdictions", "three-clouds"])
    func files(name: String) throws {
        let text = try TextFile.read("\(SourceTree.root)/topology/\(name).yaml", limit: FederationTopology.fileLimit)
        #expect(try FederationTopology.parse(text, source: name).directoryVoters.count >= 3)
        #expect(text.split(separator: "\n").count <= 10)
    }

    @Test("The policies that placements begin with are policies")
    func policies() throws {
        let page = try ReferencePage("reference/topology.md")
        let texts = try page.examples.filter { $0.refusal == nil }.flatMap { example in
            try FederationTopology.parse(Self.whole(example, on: page), source: "t").placements.compactMap(\.policy)
        }
        #expect(!texts.isEmpty)
        for text in texts { _ = try PolicyDocument.parse(text, name: "topology") }
    }

    @Test("The page has every key that is known, and no other")
    func keys() throws {
        let page = try ReferencePage("reference/topology.md")
        let good = page.examples.filter { $0.refusal == nil }.map { Self.whole($0, on: page) }
        let known = good.reduce(into: Set<String>()) { $0.formUnion(KeyProbe.keys(in: $1, refusal: Self.refusal)) }
        #expect(known.count > 30)
        #expect(known.subtracting(page.keys).sorted() == [])
        #expect(page.keys.subtracting(known).sorted() == [])
    }
}
