import Files
import Identity
package import Verification

extension Examination {
    /// Judges this machine's disks and limits, and the node's identity, which is in `data` unless it is named.
    package static func ofHost(data: String, identity: String?) -> Diagnosis {
        var diagnosis = Diagnosis()
        if !TextFile.exists(data) {
            diagnosis.add(
                .warning, .disk, data, "there is no such directory",
                advice: "specify the node's data directory with --data")
        }
        diagnosis.examine(HostState(storePath: "\(data)/store", auditPath: "\(data)/audit"), of: "this host")
        examine(IdentityDirectory(identity ?? "\(data)/identity"), &diagnosis)
        return diagnosis
    }
}
