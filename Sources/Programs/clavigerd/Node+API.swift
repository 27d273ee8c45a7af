import AccessOperations
import ClientAPI
import ComplianceOperations
import EpochOperations
import FederationOperations
import KeyOperations
import LeaseOperations
import Logging
import LoginOperations
import MountOperations
import NIOPosix
import NodeEndpoints
import RemnantOperations
import ServiceCore
import Serving
import Topology
import TransitOperations
import Transport
import UnaryGRPC

/// The gRPC services of the API port.
extension Node {
    /// What finds keys by other names than their own.
    static let keyNameResolvers: [KeyNameResolver] = [.aliases]

    /// The API port, with its limits and what it answers in a hard drill. It is the only port that admits partners.
    static func server(
        of services: [any UnaryService], _ settings: NodeSettings, under silence: Silence,
        admitting partners: PartnerAdmission, on loops: MultiThreadedEventLoopGroup, logger: Logger
    ) -> UnaryServer {
        var configuration = settings.descriptors.server
        configuration.silence = silence
        configuration.methodsDuringSilence = DrillHandler.methodsDuringSilence
        configuration.verifier = partners
        let refusals = RefusalLog(logger: logger)
        return UnaryServer(
            services: services, configuration: configuration, group: loops,
            onRefusal: { refusals.tell(partners.explained($0)) })
    }

    /// The handlers of keys, and of who may use them.
    static func keyHandlers(_ keys: KeyServices, core: NodeCore, remnants: RemnantKeeper) -> [any NativeHandler] {
        [
            KeyHandler(
                keys: keys.keys, rotations: keys.rotations, policies: PolicyService(core: core),
                clusterID: core.clusterID),
            OperationsHandler(service: keys.crypto, imports: keys.imports, exports: keys.exports),
            LifecycleHandler(service: keys.lifecycle, turnover: TurnoverService(core: core, remnants: remnants)),
            AliasHandler(service: keys.aliases),
            KeyPairHandler(service: keys.pairs),
            KubernetesHandler(service: keys.clusters),
            PublicationHandler(keys: keys),
            TransitHandler(service: TransitService(core: core, keys: keys)),
            MountHandler(service: MountService(core: core)),
            AccessHandler(
                approvals: ApprovalService(core: core), grants: GrantService(core: core),
                limits: LimitService(core: core)),
        ]
    }

    /// The handlers of the ways in which callers of other protocols and other trust domains prove who they are.
    static func callerHandlers(_ settings: NodeSettings, core: NodeCore, admission: CertificateAdmission)
        -> [any NativeHandler]
    {
        let trustDomain = settings.topology.trustDomain
        var endpoints: [String: String] = [:]
        for node in settings.topology.nodes { endpoints[node.name] = node.httpEndpoint }
        return [
            CredentialHandler(
                service: CredentialService(core: core, trustDomain: trustDomain), core: core, httpEndpoints: endpoints),
            LoginHandler(service: LoginService(core: core, trustDomain: trustDomain)),
            BindingHandler(service: BindingService(core: core, trustDomain: trustDomain)),
            WithdrawalHandler(
                revocations: RevocationService(core: core, trustDomain: trustDomain),
                reach: ReachService(core: core, trustDomain: trustDomain)),
            PartnerHandler(service: PartnerService(core: core, trustDomain: trustDomain) { admission.inForce.bundle }),
        ]
    }

    static func leaseHandlers(_ settings: NodeSettings, core: NodeCore) -> [any NativeHandler] {
        [
            LeaseHandler(service: LeaseService(core: core, trustDomain: settings.topology.trustDomain)),
            DatabaseHandler(service: DatabaseService(core: core)),
        ]
    }

    static func federationHandlers(
        _ settings: NodeSettings, federation: FederationService, runner: CallRunner, certificateEnd: CertificateEnd,
        reporter: HealthReporter, remnants: RemnantKeeper, directoryRemnants: DirectoryRemnantKeeper
    ) -> [any NativeHandler] {
        let handler = FederationHandler(
            federation: federation, version: version, startedAt: wallClock(), isDraining: { runner.isDraining },
            certificateEnds: { certificateEnd.milliseconds }, host: { hostState(settings, federation.core.cluster) },
            health: { reporter.report(for: $0, under: $1, groups: $2) },
            remnants: { await Claviger_V1_RemnantStatus.all(of: remnants) },
            directoryRemnants: { await Claviger_V1_DirectoryRemnantStatus.all(of: directoryRemnants) })
        return [handler]
    }

    /// The handlers behind the runner, with Encrypt and Decrypt, and the health check.
    static func services(
        _ handlers: [any NativeHandler], crypto: CryptoService, core: NodeCore, runner: CallRunner,
        reporter: HealthReporter
    ) -> [any UnaryService] {
        var services: [any UnaryService] = [CryptoHandler(service: crypto, core: core, runner: runner)]
        for handler in handlers { services.append(NativeService(handler, runner: runner)) }
        return services + [HealthCheckHandler(beside: services) { reporter.isReady }]
    }
}
