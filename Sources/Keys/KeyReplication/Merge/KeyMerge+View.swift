package import KeyModel

extension KeyMerge {
    /// Decides by the placement's rows. `haveSameMaterial` is given the placement's key with its version.
    package init<Failure>(
        _ saved: Key, into view: KeyView,
        haveSameMaterial: (_ key: Key, _ own: KeyVersion, _ saved: KeyVersion) throws(Failure) -> Bool
    ) throws(Failure) {
        let present = view.key(saved.id)?.key
        let isArriving = present.map(view.ledger.isArriving) ?? false
        try self.init(
            saved, into: present, isArriving: isArriving, of: view.tenant(saved.tenant), isTaken: view.isTaken
        ) {
            (own, version) throws(Failure) in try haveSameMaterial(present ?? saved, own, version)
        }
    }
}

extension KeyView {
    /// The resource that keeps a key from getting this name, if there is one.
    package func resource(sharing name: KeyName) -> Resource? {
        for kind in resourceCatalog.kinds where kind.has(.sharesKeyNames) {
            if let found = resource(ResourceID(kind: kind.number, tenant: name.tenant, name: name.key)) { return found }
        }
        return nil
    }

    fileprivate func isTaken(_ name: KeyName) -> Bool {
        key(named: name) != nil || resource(sharing: name) != nil
            || subscription(named: name)?.subscription.isRemoved == false
    }
}
