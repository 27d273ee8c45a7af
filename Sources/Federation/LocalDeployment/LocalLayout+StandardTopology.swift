package import Files

/// The federation that starts where no topology file is at hand.
extension LocalLayout {
    /// The text of `topology/local.yaml`, which an installed program does not have beside it.
    package static var standardTopology: String {
        let regions = [
            ("eu-west", "aws", "EU"), ("eu-central", "gcp", "EU"), ("eu-north", "azure", "EU"),
            ("us-east", "aws", "US"), ("us-central", "gcp", "US"), ("us-west", "azure", "US"),
        ]
        let places = regions.map { name, cloud, law in "  \(name): {cloud: \(cloud), jurisdictions: [\(law)]}" }
        let nodes = zip(1..., regions).map { number, region in
            "  - {name: \(region.0), number: \(number), region: \(region.0), host: 127.0.0.1, peerPort: 710\(number), "
                + "apiPort: 720\(number), metricsPort: 730\(number), httpPort: 770\(number)}"
        }
        let rule = "survive: region, maxStaleness: 60s"
        return """
            # A whole federation on one machine: six regions, three clouds, two jurisdictions. \
            `claviger local up` starts it.
            cluster:
              name: local
            trustDomain: claviger.local
            operators:
              - spiffe://claviger.local/operator/admin

            clouds: [aws, gcp, azure]
            regions:
            \(places.joined(separator: "\n"))

            nodes:
            \(nodes.joined(separator: "\n"))

            directory:
              voters: [eu-west, eu-central, eu-north, us-east, us-central]

            placements:
              eu: {jurisdictions: [EU], replicas: 3, leaderPreference: [eu-west, eu-central], \(rule)}
              us: {jurisdictions: [US], replicas: 3, leaderPreference: [us-east, us-central], \(rule)}

            """
    }

    /// Writes the standard topology into the directory, and returns its path. A file that is there stays, because its
    /// user may have changed the ports after a failed start.
    package func provideStandardTopology() throws(LocatedError) -> String {
        let path = "\(root)/local.yaml"
        if TextFile.exists(path) { return path }
        try PrivateFile.makeDirectory(root)
        try PrivateFile.write(Self.standardTopology, to: path)
        return path
    }
}
