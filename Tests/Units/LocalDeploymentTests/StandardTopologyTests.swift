import Files
import LocalDeployment
import TestSupport
import Testing

@Suite struct StandardTopologyTests {
    @Test func `an installed program has the topology that the manual describes`() throws {
        #expect(
            try LocalLayout.standardTopology == TextFile.read("\(SourceTree.root)/topology/local.yaml", limit: 8192))
    }

    @Test func `the file is written once, and its user's changes stay`() throws {
        let scratch = try TemporaryFolder()
        defer { withExtendedLifetime(scratch) {} }
        let layout = try LocalLayout("\(scratch.path)/local")
        let path = try layout.provideStandardTopology()
        #expect(try TextFile.read(path, limit: 8192) == LocalLayout.standardTopology)
        try PrivateFile.write("edited", to: path, replacing: true)
        #expect(try TextFile.read(layout.provideStandardTopology(), limit: 8192) == "edited")
    }
}
