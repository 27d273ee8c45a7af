import ArgumentParser

/// Where etcd is, and where it listens.
struct EtcdOptions: ParsableArguments {
    @Option(help: "The etcd program.")
    var etcd = "/usr/bin/etcd"

    @Option(help: "The first of six ports for etcd.")
    var etcdPort = 19_500

    /// Throws unless the program is there and the ports are free. Returns the program's path.
    @discardableResult
    func check() throws -> String {
        try ExternalProgram.checkPorts(from: etcdPort, option: "--etcd-port")
        return try ExternalProgram.find(etcd, remedy: "apt-get install etcd-server, or --etcd PATH")
    }

    /// Starts three members in the directory.
    func start(in directory: TemporaryDirectory, hasTLS: Bool) async throws -> EtcdCluster {
        try await EtcdCluster.start(program: check(), directory: directory.path, port: etcdPort, hasTLS: hasTLS)
    }
}
