package import KeyModel

/// A step of a publication at its owner, or of a subscription at the partner.
package enum PartnerEffect: Hashable, Sendable {
    // At the owner
    case publication(toPartner: String)
    case actions([String])
    case lease(milliseconds: Int64)
    case notAwaited(by: KeyVersionNumber)
    case wipeAttested(partner: String)
    case pulledBy(partner: String)
    case delivered([KeyVersionNumber])
    case leaseGranted
    case confirmed(generation: UInt64)
    case versionsDeclaredWiped(count: Int)
    case copyDeclaredWiped

    // At the subscriber
    case subscribed(source: String, partner: String)
    case subscriptionRemoved
    case removalNotReported
    case pulledFrom(partner: String)
    case statusAtOwner(PullAnswer.Status)
    case keyAtOwner(generation: UInt64, isEnabled: Bool, primary: KeyVersionNumber, destroyedVersions: Int)
    case received([KeyVersionNumber])
    case wipeRecordedByOwner
    case copyWipedAfterLease(KeyID)
}

extension PartnerEffect: EffectArea {
    var text: String {
        switch self {
        case .publication(let partner): "to partner \(partner)"
        case .actions(let actions): "actions [\(EffectText.commas(actions))]"
        case .lease(let length): "lease \(length) ms"
        case .notAwaited(let number): "version \(number) does not wait for partners"
        case .wipeAttested(let partner): "attested the wipe of partner \(partner)"
        case .pulledBy(let partner): "partner \(partner)"
        case .delivered(let versions): "delivered versions [\(EffectText.commas(versions))]"
        case .leaseGranted: "lease granted"
        case .confirmed(let generation): "confirms generation \(generation)"
        case .versionsDeclaredWiped(let count): "wiped versions that it declares: \(count)"
        case .copyDeclaredWiped: "declares that its copy is wiped"
        case .subscribed(let source, let partner): "to \(source) of partner \(partner)"
        case .subscriptionRemoved: "subscription removed"
        case .removalNotReported: "not reported to the owner"
        case .pulledFrom(let partner): "from partner \(partner)"
        case .statusAtOwner(let status): "status at the owner: \(status)"
        case .keyAtOwner(let generation, let isEnabled, let primary, let destroyed):
            "generation \(generation), \(isEnabled ? "enabled" : "disabled"), primary version \(primary), "
                + "destroyed versions: \(destroyed)"
        case .received(let versions): "received versions [\(EffectText.commas(versions))]"
        case .wipeRecordedByOwner: "the owner has recorded the wipe"
        case .copyWipedAfterLease(let key): "copy \(key) wiped seven days after its lease"
        }
    }

    static let forms: [Form] = fixed(withoutValues) + withValues

    private static let withoutValues: [Self] =
        PullAnswer.Status.allCases.map(Self.statusAtOwner)
        + [.leaseGranted, .copyDeclaredWiped, .subscriptionRemoved, .removalNotReported, .wipeRecordedByOwner]

    private static let withValues: [Form] = [
        Form("to partner %") { .publication(toPartner: $0[0]) },
        Form("actions [*]") { .actions($0.list(0)) },
        Form("lease # ms") { .lease(milliseconds: $0.number(0)) },
        Form("version # does not wait for partners") { .notAwaited(by: $0.version(0)) },
        Form("attested the wipe of partner %") { .wipeAttested(partner: $0[0]) },
        Form("partner %") { .pulledBy(partner: $0[0]) },
        Form("delivered versions [*]") { .delivered($0.versions(0)) },
        Form("confirms generation #") { .confirmed(generation: $0.number(0)) },
        Form("wiped versions that it declares: #") { .versionsDeclaredWiped(count: $0.number(0)) },
        Form("to % of partner %") { .subscribed(source: $0[0], partner: $0[1]) },
        Form("from partner %") { .pulledFrom(partner: $0[0]) },
        Form("generation #, %, primary version #, destroyed versions: #") {
            .keyAtOwner(
                generation: $0.number(0), isEnabled: $0[1] == "enabled", primary: $0.version(2),
                destroyedVersions: $0.number(3))
        },
        Form("received versions [*]") { .received($0.versions(0)) },
        Form("copy % wiped seven days after its lease") { KeyID(hexadecimal: $0[0]).map(Self.copyWipedAfterLease) },
    ]
}
