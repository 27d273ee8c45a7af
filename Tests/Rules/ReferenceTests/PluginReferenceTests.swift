import KubernetesKMS
import Testing

@Suite("docs/reference/kubernetes-plugin.md")
struct PluginReferenceTests {
    @Test("The page has every key of the plugin's configuration")
    func keys() throws {
        let known = KeyProbe.keys(in: try ReferencePage.file("topology/kubernetes/plugin.yaml")) { text in
            do {
                _ = try PluginConfiguration.parse(text, source: "plugin.yaml")
                return nil
            } catch {
                return "\(error)"
            }
        }
        #expect(known.count > 10)
        #expect(known.subtracting(try ReferencePage("reference/kubernetes-plugin.md").keys).sorted() == [])
    }
}
