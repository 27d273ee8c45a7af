"""Commands that need no node: certificates, key files, files for Kubernetes, and wrong usage."""

from etcd_files import NAMESPACE, kms_v2, snapshot, wrapped_seed

from local_federation import Server
from local_federation.ports import HOST, listens
from promises.script.scenery import topology
from promises.steps import Story, as_json, as_text, both, fails, misused, prepare, write


def start_signer(stage):
    port = stage.federation.ports.reserve()
    stage.name_port("signer", port)
    programs = stage.cast.nodes
    command = [str(programs.folder / "claviger"), "ca", "serve", "--ca", "ca-json", "--listen", f"{HOST}:{port}"]
    signer = Server(command, log=stage.folder / "signer.log", environment=programs.environment())
    stage.cleanup.callback(signer.kill)
    signer.start(is_ready=lambda: listens(port))


FIRST = [
    both("ca init --dir ca-{form} --trust-domain claviger.local"),
    fails("ca init --dir ca-json --trust-domain claviger.local"),
    misused("ca init --dir nameless"),
    both("ca issue --ca ca-json --uri {domain}/operator/ann --out ann-{form} --days 30"),
    fails("ca issue --ca ca-json --uri {domain}/operator/ann --out ann-json"),
    fails("ca issue --ca missing --uri {domain}/operator/bob --out bob"),
    misused("ca issue --ca ca-json --uri bob --out bob"),
    misused("ca issue --ca ca-json --uri {domain}/operator/bob --out bob --days 0"),
    lambda stage: stage.write_topology("topology.yaml", topology()),
    both("local status --topology topology.yaml"),
    fails("local status --topology missing.yaml"),
    fails("local down"),
    fails("key list eu"),
    as_text("--help"),
    as_text("help key create"),
    misused("frobnicate"),
    misused("key create"),
    misused("key list eu --frobnicate"),
    misused("key list eu --timeout 0"),
    as_text("key list eu --output xml", code=2),
]

SECOND = [
    as_text("--version"),
    as_json("ca init --dir ca-eu --trust-domain claviger.local --jurisdiction EU"),
    as_json("ca init --dir ca-callers --trust-domain claviger.local --callers-only"),
    fails("ca issue --ca ca-callers --uri {domain}/region/west/node/west --out west"),
    both("ca request --uri {domain}/workload/till --identity till-{form}"),
    both("ca sign --ca ca-json --request till-{form}/request.pem --uri {domain}/workload/till --out till-{form}.pem"),
    fails("ca sign --ca ca-json --request topology.yaml --uri {domain}/workload/till --out unsigned.pem"),
    fails("ca accept till-text.pem --identity till-json"),
    both("ca accept till-{form}.pem --identity till-{form}"),
    both("ca renew --identity till-{form} --ca ca-json --days 20"),
    misused("ca renew --identity till-json"),
    both("ca trust --identity ann-{form}"),
    both("ca trust --identity ann-{form} --add ca-eu/ca.pem"),
    both("ca trust --identity ann-{form} --remove ca-eu/ca.pem"),
    fails("ca trust --identity ann-json --remove ca-json/ca.pem"),
    prepare("ca init --dir ca-bank --trust-domain bank.example"),
    fails("ca trust --identity till-json --add ca-bank/ca.pem"),
    start_signer,
    both("node add new-{form} --region west --ca ca-json --signer 127.0.0.1:{signer} --out {form}.token"),
    fails("node add new --region west --ca ca-json --signer 127.0.0.1:{signer} --topology topology.yaml"),
    both("node join --token-file {form}.token --identity new-{form}"),
    as_json("node join --token-file json.token --identity new-json"),
    fails("node join --token-file json.token --identity second"),
    as_json("ca renew --identity new-json --signer 127.0.0.1:{signer} --if-due"),
    both("approval keygen {form}.approver"),
    fails("approval keygen json.approver"),
    both("custodian keygen {form}.custodian"),
    fails("custodian keygen json.custodian"),
    both("seal keygen {form}.escrow"),
    fails("seal keygen json.escrow"),
    fails("seal list --data missing"),
    both("doctor --host --data ca-json", code=1),
]

SETUP = "kubernetes setup prod --topology topology.yaml --image registry.example/claviger:1 --machine kube-1"
OBJECTS = [NAMESPACE, ("/registry/secrets/shop/db", kms_v2(wrapped_seed(1))), ("/registry/secrets/shop/old", b"k8s\0")]

THIRD = [
    as_json("ca issue --ca ca-json --uri {domain}/region/west/node/west --out named --dns localhost --ip 127.0.0.1"),
    write("passphrase", "a passphrase of a test\n"),
    both("custodian passphrase {form}.custodian --new-passphrase-file passphrase"),
    fails("custodian passphrase missing.custodian --remove"),
    as_text("protoset"),
    both(SETUP + " --key eu/acme/kubernetes --out etc-{form}"),
    misused(SETUP + " --key us/acme/kubernetes --out etc-us"),
    write("etcd.db", snapshot(OBJECTS)),
    both("kubernetes inspect --snapshot etcd.db"),
    fails("kubernetes inspect --snapshot topology.yaml"),
    misused("kubernetes inspect"),
]

STORY = Story("offline", {"0.1": FIRST, "0.2": SECOND, "0.3": THIRD})
