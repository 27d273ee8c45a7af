import Administration
import ArgumentParser
import Glibc
import LocalDeployment
import ProgramSupport

/// `claviger demo`
struct DemoCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Runs a six-region federation, kills a region under load, and checks every claim it makes.",
        discussion: """
            The demo prints PASS or FAIL for each claim, and exits with 1 if a claim failed. It takes less than two \
            minutes.
            At the end, it stops every process that it has started.
            """)

    @OptionGroup var options: GlobalOptions

    @Option(
        name: .customLong("dir"), help: "An empty directory for the demo's files. The default is a temporary directory."
    )
    var directory: String?

    @Flag(help: "Keeps the files. They are always kept if a claim failed.")
    var keep = false

    @Option(help: ArgumentHelp("The directory of clavigerd and claviger-kms-plugin.", valueName: "dir"))
    var programs: String?

    @Option(
        help: "For how many seconds the load is measured after the region is killed. (default: 12)",
        transform: DurationParser.seconds
    )
    var measure = 12

    func validate() throws {
        guard (10...600).contains(measure) else {
            throw ValidationError("--measure: \(measure) is not in the range 10 to 600")
        }
    }

    /// The demo is a program of its own, so that this one carries no plugin. It takes the place of this process.
    func run() throws {
        guard let own = realpath("/proc/self/exe", nil) else {
            throw CommandFailure(
                "claviger cannot determine its own path, so it cannot find claviger-demo in the same directory")
        }
        defer { free(own) }
        let path = String(cString: own)
        let program: String = path[..<(path.lastIndex(of: "/") ?? path.startIndex)] + "/claviger-demo"
        var line = [program, "--output", options.output.rawValue, "--measure", "\(measure)"]
        if let directory { line += ["--dir", directory] }
        if keep { line.append("--keep") }
        if let programs { line += ["--programs", programs] }
        var words = line.map { strdup($0) } + [nil]
        defer { for word in words { free(word) } }
        execv(program, &words)
        throw CommandFailure("\(program): the demo cannot be started: \(String(cString: strerror(errno)))")
    }
}
