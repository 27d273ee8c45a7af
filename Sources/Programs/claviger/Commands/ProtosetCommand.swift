import Administration
import ArgumentParser
import FoundationEssentials
import Glibc
import ProgramSupport

/// `claviger protoset`
struct ProtosetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "protoset",
        abstract: "Writes the descriptor set of a node's gRPC services to standard output.",
        discussion: """
            Nodes have no server reflection. Run `claviger protoset > claviger.protoset`, and pass that file to \
            grpcurl's -protoset or to protoc's --descriptor_set_in.
            """)

    @OptionGroup var options: GlobalOptions

    func run() throws {
        guard isatty(STDOUT_FILENO) == 0 else {
            throw CommandFailure("the descriptor set is binary; run `claviger protoset > claviger.protoset`")
        }
        guard let bytes = Data(base64Encoded: Protoset.base64, options: .ignoreUnknownCharacters) else {
            throw CommandFailure("this program's descriptor set is damaged; run `make protos` and build it again")
        }
        try Console.emit(Array(bytes))
    }
}
