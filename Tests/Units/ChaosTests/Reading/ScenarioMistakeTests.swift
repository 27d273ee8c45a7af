import Chaos
import FederationHarness
import Testing

@Suite("Mistakes in a scenario's file")
struct ScenarioMistakeTests {
    /// Changes of the whole file, and the errors that they cause.
    static let inWhole: KeyValuePairs<String, String> = [
        "short: yes => shrt: yes": "shrt: unknown field; did you mean 'short'? \(keys)",
        "short: yes => short: true": "short: 'true' is neither 'yes' nor 'no'",
        "[R1, R16] => [R1, R99]": "promises[1]: 'R99' is no promise; known are R1 to R28",
        "short: yes => subject: consul": "subject: 'consul' is not a known value; expected one of: claviger, etcd",
        "short: yes => release: 0.0": "release: '0.0' is no release; known are 0.1, 0.2, 0.3",
        "local.yaml => lokal.yaml": "topology: ../topology/lokal.yaml: cannot be opened: No such file or directory",
        "500us => 500 us": "distances.within: '500 us' is not a duration; write it as 500us, 250ms, 10s, 5m or 24h",
        "20ms => 20s": "distances.between: more than 10s from one host to another",
        "0.5% => 0.5": "distances.loss: '0.5' is not a share; write it as 95%, at most 100%",
        "rate: 50 => rate: 0": "load[0].writes.rate: '0' is not a number from 0.1 to 10000",
        "rate: 50 => rate: 50, keys: 2":
            "load[0].writes.keys: unknown field; expected one of: placement, rate, regions",
        "placement: eu, rate: 50 => rate: 50": "load[0].writes: 'placement' is missing",
        "placement: eu, rate: 50 => placement: uk, rate: 50":
            "load[0].writes.placement: there is no placement 'uk'; expected one of: eu, us",
        "us-east] => us-esat]":
            "load[1].crypto.regions[1]: there is no region 'us-esat'; did you mean 'us-east'? \(regions)",
        "- lifecycle: {placement: us => - registers: {placement: us": "load[2].registers: \(noLoad)",
        "- lifecycle: {placement: us => - overload: {placement: us": "load[2].overload: \(noLoad)",
        "- lifecycle: {placement: us, rate: 20, clients: 2, keys: 4} => - writes: {placement: eu, rate: 1}":
            "load[2]: there is another load of 'writes' on 'eu'",
        "length: 20s => length: 2h": "length: not from 1s to 1h",
        "at: 12s => at: 20s": "schedule[0]: 'at' is not before the end of the load",
        "kill: leader of eu => kil: leader of eu": nothing.replacing(
            "happens; ", with: "happens; did you mean 'kill'? "),
        "kill: leader of eu => murder: leader of eu": nothing,
        "kill: leader of eu => kill: leader of eu, pause: all":
            "schedule[1]: 'kill', 'pause' are 2 things; each is an item of its own",
        "writesBack: 3s => writeBack: 3s":
            "expect.writeBack: there is no measure 'writeBack'; did you mean 'writesBack'? expected one of: "
            + "\(measures)",
        "cryptoErrors: 0 => lostWrites: 1":
            "expect.lostWrites: 'lostWrites' is 0 in every run whatever a file says; leave it away",
        "cryptoErrors: 0 => kubernetesGap: 1s": "expect.kubernetesGap: needs a load of 'kubernetes'",
        "cryptoErrors: 0 => ordinaryShare: 80%": "expect.ordinaryShare: needs one of 'overload' in the schedule",
        "cryptoErrors: 0 => stormTime: 1s": "expect.stormTime: needs one of 'storm' in the schedule",
        "cryptoErrors: 0 => affectedCryptoGap: 1s": "expect.affectedCryptoGap: \(noRegion)",
        "secondsWithWrites: 95% => secondsWithWrites: 0.95": "expect.secondsWithWrites: \(share)",
        "cryptoErrors: 0 => cryptoErrors: 0s": "expect.cryptoErrors: '0s' is not a whole number from 0 to 1000000000",
        "title: Everything => promises: []\ntitle: Everything": "duplicate field 'promises'",
    ]

    static let keys =
        "expected one of: title, promises, short, subject, topology, distances, load, length, schedule, expect, release"
        + ", export, partner, caches"
    static let regions = "expected one of: eu-west, eu-central, eu-north, us-east, us-central, us-west"
    static let noLoad =
        "there is no such load of claviger; expected one of: writes, lifecycle, crypto, kubernetes, probe, pinned, "
        + "policies, listing, revocation, turnover, destruction, proxy"
    static let noRegion = "needs a fault that is about a region's clients: 'lose', 'split', or clients cut off"
    static let nothing =
        "schedule[1]: nothing happens; one of 'kill', 'end', 'start', 'pause', 'resume', 'roll', 'lose', 'losePower', "
        + "'cut', 'cutOneWay', 'split', 'flap', 'link', 'mend', 'slowDisk', 'failSync', 'fillDisk', 'freeDisk', "
        + "'stepClock', 'runClock', 'slowProcessor', 'killModules', 'loseHSM', "
        + "'loseKeyService', 'wipe', 'rejoin', 'handOver', "
        + "'disableKey', 'storm', 'overload', 'pull', 'doctor', 'drill', 'drain', 'waitFor', 'resize', 'move', "
        + "'replace', 'readdress', 'install', "
        + "'complete', 'rollOver', 'backUp', 'restore', 'recover', 'revive' is needed"
    static let share = "'0.95' is not a share; write it as 95%, at most 100%"
    static let fixed = Set(Measure.always.map(\.measure))
    static let measures = Measure.allCases.filter { !fixed.contains($0) }.map(\.rawValue).joined(separator: ", ")

    @Test(arguments: inWhole)
    func aMistakeIsNamedWithItsPlace(_ mistake: (key: String, value: String)) throws {
        let change = mistake.key.split(separator: " => ")
        #expect(ScenarioText.whole.contains(change[0]))
        let text = ScenarioText.whole.replacing(change[0], with: change[1], maxReplacements: 1)
        let lines = [ScenarioText.whole, text].map { $0.split(separator: "\n", omittingEmptySubsequences: false) }
        let index = try #require(lines[1].indices.first { lines[0][$0] != lines[1][$0] })
        #expect(ScenarioText.complaint(about: text) == "some-name.yaml: line \(index + 1): \(mistake.value)")
    }

    @Test func whatIsMissingInTheWholeFileHasNoLine() {
        let text = ScenarioText.whole.replacing("title: Everything at once\n", with: "")
        #expect(ScenarioText.complaint(about: text) == "some-name.yaml: 'title' is missing")
    }

    /// Items of a schedule, and the errors that they cause.
    static let inSchedule: KeyValuePairs<String, String> = [
        "at: 1s, kill: same": "schedule[0]: 'same' is whom the item before was about, and that was nobody",
        "at: 1s, disableKey: eu; at: 2s, kill: same":
            "schedule[1]: 'same' is whom the item before was about, and that was nobody",
        "at: 1s, kill: us-east": "schedule[0].kill: \(nobody)",
        "at: 1s, kill: region us-east":
            "schedule[0].kill: there is no region 'us-east'; expected one of: eu-west, eu-central, eu-north",
        "at: 1s, kill: leader of us": "schedule[0].kill: there is no placement 'us'; expected one of: eu, directory",
        "at: 1s, kill: 3 followers of eu": "schedule[0].kill: 'eu' has 2 followers, not 3",
        "at: 1s, kill: clients of eu-west":
            "schedule[0].kill: clients are not hurt; only the network may be about them",
        "at: 1s, kill: [eu-west, eu-west]": "schedule[0].kill[1]: 'eu-west' is listed twice",
        "at: 58s, kill: eu-west, for: 5s":
            "schedule[0]: it lasts longer than the load; leave 'for' away, and it is undone after the end",
        "at: 1s, start: eu-west, for: 5s": "schedule[0].for: unknown field; expected one of: at, start",
        "at: 1s, flap: eu-west, from: eu-north, every: 2s": "schedule[0]: 'for' is missing: it never ends by itself",
        "at: 1s, cut: eu-west": "schedule[0]: 'from' is missing",
        "at: 1s, split: [eu-west]": "schedule[0].split: a split has two groups at least: [[A], [B, C]]",
        "at: 1s, link: eu-west, to: eu-north": "schedule[0]: 'delay' or 'loss' is needed",
        "at: 1s, resume: eu-west": "schedule[0]: 'resume' comes after one of 'pause'",
        "at: 1s, wipe: eu-west": "schedule[0]: 'wipe' comes after one of 'kill', 'end', 'lose', 'losePower'",
        "at: 1s, losePower: clients of eu-west":
            "schedule[0].losePower: clients are not hurt; only the network may be about them",
        "at: 1s, lose: all":
            "schedule[0].lose: 'all' is no region or cloud; write 'region R', 'cloud C' or 'leader of P'",
        "at: 1s, lose: cloud ovh": "schedule[0].lose: there is no cloud 'ovh'; expected one of: aws, azure, gcp",
        "at: 1s, handOver: eu, to: 2 followers of eu":
            "schedule[0].to: '2 followers of eu' may be several nodes; name one",
        "at: 1s, pull: eu, from: eu-west": "schedule[0].from: 'eu-west' holds 'eu', so there is nothing to pull to it",
        "at: 1s, fillDisk: eu-west, area: log, left: 0":
            "schedule[0].area: 'log' is not a known value; expected one of: store, audit, all",
        "at: 1s, fillDisk: eu-west, left: 1GB":
            "schedule[0].left: '1GB' is not a number of bytes; write it as 0, 64KiB or 2MiB",
        "at: 1s, slowProcessor: eu-west, share: 100%":
            "schedule[0].share: a share of its time is above 0% and below 100%",
        "at: 1s, kill: partner": "schedule[0].kill: the scenario has no 'partner'",
        "at: 1s, mend: links": "schedule[0].mend: only the 'network' can be mended",
        "at: -1s, kill: eu-west": "schedule[0].at: '-1s' is not a duration; write it as 500us, 250ms, 10s, 5m or 24h",
    ]

    static let nobody =
        "there is no node 'us-east'; expected one of: eu-west, eu-central, eu-north; or write a node, 'region R', "
        + "'cloud C', 'clients of R', 'leader of P', 'follower of P', '2 followers of P', 'holders of P', 'all', "
        + "'same'"

    @Test(arguments: inSchedule)
    func aMistakeInAScheduleIsNamedWithItsPlace(_ mistake: (key: String, value: String)) {
        let items = mistake.key.split(separator: "; ").map(String.init)
        let text = ScenarioText.with(schedule: items)
        // The items are on the last lines, one on each.
        let lines = text.split(separator: "\n").count
        let place = items.indices.first { mistake.value.hasPrefix("schedule[\($0)]") } ?? 0
        let line = lines - items.count + place + 1
        #expect(ScenarioText.complaint(about: text) == "some-name.yaml: line \(line): \(mistake.value)")
    }

    @Test func etcdTakesOnlyWhatCanBeDoneToIt() {
        let text = ScenarioText.with(schedule: ["at: 1s, stepClock: eu-west, by: 1s"], subject: "etcd")
        #expect(
            ScenarioText.complaint(about: text)
                == "some-name.yaml: line 8: schedule[0]: 'stepClock' cannot be done to etcd; what can: 'kill', 'end', "
                + "'start', 'pause', 'resume', 'roll', 'lose', 'cut', 'cutOneWay', 'split', 'flap', 'link', 'mend', "
                + "'slowProcessor'")
    }

    @Test func nothingOfPowerIsKnownOfEtcd() {
        let text = ScenarioText.with(schedule: ["at: 1s, losePower: all"], subject: "etcd")
        #expect(
            ScenarioText.complaint(about: text).hasPrefix(
                "some-name.yaml: line 8: schedule[0]: 'losePower' cannot be done to etcd; what can: "))
    }

    @Test func aFileMustBearAName() {
        let text = ScenarioText.whole
        #expect(throws: (any Error).self) { try Scenario.parse(text, source: "\(ScenarioText.folder)/Some Name.yaml") }
        #expect(throws: (any Error).self) { try Scenario.parse(text, source: "\(ScenarioText.folder)/some-name.yml") }
        #expect(throws: (any Error).self) { try Scenario.parse("", source: "\(ScenarioText.folder)/some-name.yaml") }
    }
}
