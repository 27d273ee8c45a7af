package import FederationHarness
import Files
import FoundationEssentials
import Sovereignty
package import TestSupport
import Topology
package import YAMLGuard

extension Scenario {
    /// The largest file that is read, in bytes.
    package static let fileLimit = 1 << 18
    /// The ending of a scenario's file.
    package static let fileEnding = ".yaml"

    /// Reads and checks a scenario's file, and the topology that it names. Throws with the file and the path of the
    /// value that is wrong, and what is known there.
    package static func load(from path: String) throws(TestFailure) -> Scenario {
        let text: String
        do { text = try TextFile.read(path, limit: fileLimit) } catch { throw TestFailure(error.place, error.problem) }
        do { return try parse(text, source: path) } catch { throw TestFailure(error.place, error.problem) }
    }

    /// Reads and checks the text of a scenario. `source` is the path of its file: it gives the name, and the topology
    /// is searched from its folder. Throws as `load` does.
    package static func parse(_ text: String, source: String) throws(DocumentError) -> Scenario {
        let name = try name(of: source)
        let root = try YAMLValue(parsing: text, source: source)
        let fields = try root.fields(
            "title", "promises", "short", "subject", "topology", "distances", "load", "length", "schedule", "expect",
            "release", "export", "partner", "caches")
        let subject = try fields.optional("subject")?.word(Subject.self) ?? .claviger
        let (path, topology) = try topology(fields.required("topology"), from: source)
        let distances = try fields.optional("distances").map(distances) ?? Distances()
        var reader = ScenarioReader(topology: topology, subject: subject, distances: distances)
        var partner: Partnership?
        if let value = fields.optional("partner") { partner = try reader.readPartner(value, from: source) }
        let loads = try reader.loads(fields.required("load"))
        let length = try length(fields.required("length"))
        let schedule = try fields.optional("schedule").map(reader.schedule) ?? []
        try ScheduleRules(subject: subject, length: length, loads: loads).check(schedule)
        for case .change in schedule.map(\.step.fault) where loads.contains(where: { $0.kind == .proxy }) {
            throw try fields.required("load").error("a load of 'proxy' excludes changes to the federation")
        }
        try reader.checkChanges(in: schedule)
        if let value = fields.optional("partner") { try reader.checkPartner(value, loads: loads, schedule: schedule) }
        let exports = try fields.optional("export")?.items().map(reader.placement) ?? []
        var caches: CacheChurn?
        if let value = fields.optional("caches") { caches = try reader.caches(value, length: length) }
        let expectations = ExpectationReader(
            subject: subject, loads: loads, schedule: schedule, exports: exports, partner: partner)
        return Scenario(
            name: name, title: try title(fields.required("title")),
            promises: try fields.optional("promises").map(promises) ?? [],
            isShort: try fields.optional("short")?.isYes() ?? false, subject: subject, topology: path,
            distances: distances, loads: loads, length: length, schedule: schedule.map(\.step),
            expectations: try fields.optional("expect").map(expectations.expectations) ?? [],
            release: try fields.optional("release").map(release) ?? Release.latest, exports: exports, partner: partner,
            caches: caches)
    }

    private static func name(of source: String) throws(DocumentError) -> String {
        let file = source.split(separator: "/").last.map(String.init) ?? ""
        guard file.hasSuffix(fileEnding), NameRules.isName(String(file.dropLast(fileEnding.count))) else {
            throw DocumentError(source, "a scenario's file is called NAME\(fileEnding), with a-z, 0-9 and - in NAME")
        }
        return String(file.dropLast(fileEnding.count))
    }

    /// A relative path begins at the scenario's folder.
    static func topology(
        _ value: YAMLValue, from source: String
    ) throws(DocumentError) -> (path: String, FederationTopology) {
        let text = try value.text()
        let folder = source.lastIndex(of: "/").map { String(source[...$0]) } ?? ""
        let path = text.hasPrefix("/") ? text : folder + text
        do {
            return (path, try FederationTopology.load(from: path))
        } catch {
            throw value.error("\(error)")
        }
    }

    private static func title(_ value: YAMLValue) throws(DocumentError) -> String {
        let text = try value.text()
        guard text.count <= 100, !text.contains(where: \.isNewline) else {
            throw value.error("a title is one line of 100 characters at most")
        }
        return text
    }

    private static func promises(_ value: YAMLValue) throws(DocumentError) -> [String] {
        let known = (1...28).map { "R\($0)" }
        for item in try value.items() where !known.contains(try item.text()) {
            throw item.error("'\(try item.text())' is no promise; known are R1 to R\(known.count)")
        }
        return try value.texts()
    }

    private static func release(_ value: YAMLValue) throws(DocumentError) -> Release {
        let version = try value.text()
        guard let found = Release.all.first(where: { $0.version == version }) else {
            let known = Release.all.map(\.version).joined(separator: ", ")
            throw value.error("'\(version)' is no release; known are \(known)")
        }
        return found
    }

    private static func distances(_ value: YAMLValue) throws(DocumentError) -> Distances {
        let fields = try value.fields("within", "between", "loss")
        var distances = Distances()
        if let within = fields.optional("within") { distances.within = try distance(within) }
        if let between = fields.optional("between") { distances.between = try distance(between) }
        if let loss = fields.optional("loss") { distances.loss = try loss.share() }
        return distances
    }

    private static func distance(_ value: YAMLValue) throws(DocumentError) -> Duration {
        let time = try value.time()
        guard time <= .seconds(10) else { throw value.error("more than 10s from one host to another") }
        return time
    }

    private static func length(_ value: YAMLValue) throws(DocumentError) -> Duration {
        let time = try value.time()
        guard time >= .seconds(1), time <= .seconds(3600) else { throw value.error("not from 1s to 1h") }
        return time
    }
}

/// A folder of scenario files.
package enum ScenarioFolder {
    /// Reads all `.yaml` files of the folder, by name. Throws for the first one that is wrong, and when there is none.
    package static func load(_ folder: String) throws(TestFailure) -> [Scenario] {
        let names: [String]
        do {
            names = try FileManager.default.contentsOfDirectory(atPath: folder)
        } catch {
            throw TestFailure(folder, "cannot be read: \(error)")
        }
        let files = names.filter { $0.hasSuffix(Scenario.fileEnding) && !$0.hasPrefix(".") }.sorted()
        guard !files.isEmpty else { throw TestFailure(folder, "there is no file NAME\(Scenario.fileEnding)") }
        return try files.map { (file) throws(TestFailure) in try Scenario.load(from: "\(folder)/\(file)") }
            .sorted { $0.name < $1.name }
    }
}

/// Requirements of a scenario on the machine.
extension Scenario {
    /// Whether it needs a virtual network: for faults of the network, loss, new hosts, a partner, and distances from
    /// 5 ms on. Shorter distances, within a city, are left out where there is none.
    package var needsNetwork: Bool {
        max(distances.between, distances.within) >= .milliseconds(5) || distances.loss > 0 || partner != nil
            || schedule.contains { step in
                switch step.fault {
                case .loseRegion, .change(.readdress(_, .host)): true
                default: step.fault.changesLinks
                }
            }
    }

    /// Whether it installs programs, and so begins with the released ones.
    package var needsRelease: Bool { changes.contains(.install(.built)) || changes.contains(.install(.released)) }

    /// Whether it needs the library in nodes that causes faults of disks and clocks.
    package var needsFaultLibrary: Bool {
        schedule.contains { step in
            switch step.fault {
            case .disk, .clockStep, .clockRate, .losePower: true
            default: false
            }
        }
    }

    /// Whether nodes must note from their first start how much of each file is synced: for losses of power.
    package var needsSyncNotes: Bool {
        schedule.contains { if case .losePower = $0.fault { true } else { false } }
    }

    /// Whether it needs the Kubernetes plugin.
    package var needsKubernetes: Bool {
        loads.contains { $0.kind == .kubernetes }
            || schedule.contains { if case .storm = $0.fault { true } else { false } }
    }
}
