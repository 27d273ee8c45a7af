package import ClientAPI
import ProgramSupport

extension Claviger_V1_ApprovalsResponse {
    /// Says so if a part of the topology is not in force.
    package func warn(about placement: String) {
        guard ruleHeldBack else { return }
        Console.complain(
            "warning: placement \(placement) keeps its stricter maxStaleness or servePlaintextAt until "
                + "`claviger approval adopt-rule \(placement)` is approved")
    }
}
