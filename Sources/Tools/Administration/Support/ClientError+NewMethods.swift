package import ClientAPI

extension ClientError {
    /// A node of 0.2 says only that it does not know a method. This adds the cause and the next step to that error, and
    /// leaves any other as it is.
    package func explainingAbsence(of feature: String) -> ClientError {
        guard reason == ReasonName.unknownMethod else { return self }
        return ClientError(
            .unsupported,
            "the node runs a release without \(feature): finish the upgrade first, by upgrading every node and "
                + "running `claviger federation upgrade`")
    }
}
