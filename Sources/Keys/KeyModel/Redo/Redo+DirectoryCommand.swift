extension Redo {
    /// What a command of the directory asks for. The switch has no default, so that a new command needs an answer.
    package init(of body: DirectoryCommand.Body) {
        switch body {
        // A redo repeats revocations by comparing the list, which also covers records without marks.
        case .revoke, .unrevoke, .restoreFederation: self = .harmless
        case .putPolicy(let policy): self.init(changing: policy.name)
        case .deletePolicy(let name): self.init(changing: name)
        // It names no policy, since another restore of the same backup must install it again.
        case .restorePolicy: self = .narrowing
        case .setOperators, .removeNode, .putRegion: self = .narrowing
        case .putPlacement(let placement): self.init(narrows: placement.version > 1)
        case .bootstrap, .registerNode, .renewNode, .announceNode, .assignEndpoints, .abandonNode, .setVoters,
            .raiseFeatureLevel, .putGroup, .setGroupReplicas, .setGroupHolders, .settleGroup, .confirmWipe,
            .removePlacement, .claimGroup, .adoptGroup, .succession(.noteRestore), .succession(.forgoRestore), .witness:
            self = .harmless
        }
    }

    private init(changing policy: String) {
        self = .narrowing
        policies = [policy]
    }
}
