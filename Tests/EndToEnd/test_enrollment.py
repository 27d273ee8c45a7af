"""Pods and machines enroll at a signer of a running federation. long/test_enrollment_outages.py takes parts away."""

import shutil
from collections.abc import Iterator

import pytest
from enrollment_site import Signer, assert_done, assert_refused, machine, make_authority, make_certificate

from local_federation import wait_for

PLUGIN = "workload/kubernetes/shop/kube-1"
NAMES = ["workload/aws/*", "region/eu-west/node/eu-west", "region/eu-west/node/new"]


@pytest.fixture(scope="module")
def signer(module_federation) -> Iterator[Signer]:
    with Signer(module_federation, ".local/ca", list(module_federation.endpoints().values())) as running:
        running.give(NAMES, ["workload/gcp"])
        running.start()
        yield running


def test_a_pod_gets_a_working_identity_once(signer, tmp_path):
    assert_done(signer.enroll("workload/aws/till", tmp_path))
    certificate = (tmp_path / "cert.pem").read_bytes()

    again = signer.enroll("workload/aws/till", tmp_path)

    assert "not due yet" in again.text
    assert (tmp_path / "cert.pem").read_bytes() == certificate
    signer.site.claviger("ca", "status", f"--identity={tmp_path}")
    assert "the account keys/pod of the cluster aws" in signer.log()
    assert (signer.site.folder / "aws-pod.token").read_text() not in signer.log()


@pytest.mark.parametrize(
    ("cluster", "account", "path"),
    [("gcp", "pod", "workload/aws/till"), ("aws", "other", "workload/aws/till"), ("aws", "pod", PLUGIN)],
)
def test_a_token_gets_no_name_of_another(signer, tmp_path, cluster, account, path):
    assert_refused(signer.enroll(path, tmp_path, *signer.token(cluster, account)), "does not give")
    assert not (tmp_path / "cert.pem").exists()


def test_a_signer_of_another_authority_is_refused_with_the_name_of_the_file(signer, tmp_path):
    signer.site.claviger("ca", "init", f"--dir={tmp_path}/other", "--trust-domain=claviger.local")
    wrong = tmp_path / "other/ca.pem"

    result = signer.enroll("workload/aws/till", tmp_path / "till", f"--ca={wrong}", *signer.token())

    assert_refused(result, f"not issued by an authority in {wrong}")


def test_a_machine_enrolls_and_a_worker_does_not(signer, tmp_path):
    make_authority(signer.site, "kubernetes")
    make_certificate(signer.site, "worker", "kubernetes", "/O=system:nodes/CN=system:node:worker")
    make_certificate(signer.site, "admin", "kubernetes", "/CN=kubernetes-admin")

    assert_refused(signer.enroll(PLUGIN, tmp_path, *machine("worker")), "proves no control-plane machine")
    assert_refused(signer.enroll(PLUGIN, tmp_path, *machine("admin")), "no etcdAuthority")
    assert_refused(signer.enroll("workload/gcp", tmp_path, *machine("machine")), "does not give")
    assert_done(signer.enroll(PLUGIN, tmp_path, *machine("machine")))


def test_a_certificate_of_etcd_is_no_identity_whatever_its_name(signer, tmp_path):
    site = signer.site
    names = f"subjectAltName=URI:{site.operator}"
    make_certificate(site, "named", "etcd", "/CN=named", "basicConstraints=CA:FALSE", names)
    shutil.copy(site.folder / "named.crt", tmp_path / "cert.pem")
    shutil.copy(site.folder / "named.key", tmp_path / "key.pem")
    trusted = (site.directory / "ca/ca.pem").read_bytes() + (site.folder / "etcd.crt").read_bytes()
    (tmp_path / "ca.pem").write_bytes(trusted)

    result = site.claviger("ca", "renew", f"--identity={tmp_path}", f"--signer={signer.address}", check=False)

    assert_refused(result, "does not know the authority")


def test_a_revoked_name_or_key_gets_nothing(signer, tmp_path):
    signer.site.claviger("ca", "revoke", "--uri=spiffe://claviger.local/workload/aws/gone")
    assert_refused(signer.enroll("workload/aws/gone", tmp_path / "name"), "is revoked")

    assert_done(signer.enroll("workload/aws/stolen", tmp_path))
    signer.site.claviger("ca", "revoke", f"--cert={tmp_path}/cert.pem")
    (tmp_path / "cert.pem").unlink()
    assert_refused(signer.enroll("workload/aws/stolen", tmp_path), "is revoked")


def test_a_name_that_the_topology_makes_an_operator_is_not_given(signer, tmp_path):
    site = signer.site
    text = (site.folder / "topology.yaml").read_text()
    more = text.replace("operators:\n", "operators:\n  - spiffe://claviger.local/workload/aws/boss\n")
    (tmp_path / "more.yaml").write_text(more)
    site.claviger("topology", "apply", str(tmp_path / "more.yaml"))

    assert_refused(signer.enroll("workload/aws/boss", tmp_path / "boss"), "is an operator")


def test_the_name_of_a_member_stays_with_its_key(signer, tmp_path):
    assert_refused(signer.enroll("region/eu-west/node/eu-west", tmp_path / "new"), "claviger ca unpin eu-west")

    own = shutil.copytree(signer.site.directory / "nodes/eu-west/identity", tmp_path / "own")
    (own / "cert.pem").unlink()
    assert_done(signer.enroll("region/eu-west/node/eu-west", own))


def test_the_signer_keeps_its_authority_while_a_file_is_half_written(signer, tmp_path):
    key = signer.site.directory / "ca/ca-key.pem"
    whole = key.read_bytes()
    key.write_bytes(whole[:100])
    try:
        assert_done(signer.enroll("workload/aws/patient", tmp_path))
    finally:
        key.write_bytes(whole)
    assert signer.log().count("new authority refused") == 1


def test_the_signer_follows_its_file_and_keeps_the_last_good_one(signer, tmp_path):
    assert_done(signer.enroll("workload/gcp", tmp_path, *signer.token("gcp")))
    key = (tmp_path / "key.pem").read_bytes()

    signer.give(NAMES, [{"name": "workload/gcp", "dns": ["till.example"]}])
    wait_for("the signer has read the file", lambda: "new file of callers in force" in signer.log())
    signer.give(NAMES, ["operator/admin"])
    wait_for("the signer has refused the file", lambda: "no operator's name" in signer.log())

    assert "till.example" in signer.enroll("workload/gcp", tmp_path, *signer.token("gcp")).text
    assert (tmp_path / "key.pem").read_bytes() == key
