import Files
import Foundation
import Glibc
import LocalDeployment
import TestSupport

/// Lines of shell as a person types them, with the programs of this build in the path.
enum Shell {
    /// Runs a line with only those variables of ours that are given, and waits for its end.
    static func run(_ line: String, _ variables: [String: String] = [:]) async throws -> ProgramEnd {
        var environment = ["CLAVIGER_ENDPOINT": "", "CLAVIGER_IDENTITY": "", "CLAVIGER_DIR": ""]
        environment["PATH"] = "\(BuildFolder.path):/usr/bin:/bin"
        environment.merge(variables) { $1 }
        return try await blocking { [environment] in
            try runProgram("/bin/bash", ["-c", line], environment: environment)
        }
    }
}

extension ProgramEnd {
    /// The output as JSON: dictionaries, arrays, texts, numbers and `NSNull`.
    func json() throws -> Any { try JSONSerialization.jsonObject(with: Data(text.utf8)) }
}
