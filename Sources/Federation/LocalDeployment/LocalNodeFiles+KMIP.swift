package import Files

/// A node's KMIP ports are options of its program, and not part of the topology. So its directory remembers them.
extension LocalNodeFiles {
    /// Has one `PLACEMENT=HOST:PORT` on each line.
    package var kmipPortsPath: String { "\(path)/kmip-ports" }
    /// What the KMIP ports show in place of the node's own certificate, if somebody has made this directory.
    package var kmipIdentityPath: String { "\(path)/kmip-identity" }

    /// The values of `--kmip` for the node's next start.
    package var kmipPorts: [String] {
        let text = (try? TextFile.read(kmipPortsPath, limit: 1 << 16, droppingMark: true)) ?? ""
        return text.split(whereSeparator: \.isWhitespace).map(String.init)
    }

    /// Replaces `kmipPorts`.
    package func setKMIPPorts(_ ports: [String]) throws(LocatedError) {
        try PrivateFile.makeDirectory(path)
        try PrivateFile.write(ports.map { "\($0)\n" }.joined(), to: kmipPortsPath, replacing: true)
    }

    var kmipArguments: [String] {
        let ports = kmipPorts
        let hasIdentity = !ports.isEmpty && TextFile.exists(kmipIdentityPath)
        return ports.map { "--kmip=\($0)" } + (hasIdentity ? ["--kmip-identity", kmipIdentityPath] : [])
    }
}
