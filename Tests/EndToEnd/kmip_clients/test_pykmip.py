"""PyKMIP's released client, with its defaults and with objects that have attributes which it cannot parse."""

import subprocess

import pytest
from kmip_messages import Client, Date, Enum, fields
from kmip_programs import PYTHON, environment, needs_clients

pytestmark = needs_clients

PROGRAM = """
import sys
from kmip.core import enums
from kmip.pie import client, exceptions, objects

endpoint, certificate, key, authority, version, foreign = sys.argv[1:]
host, port = endpoint.split(":")
AES, RSA = enums.CryptographicAlgorithm.AES, enums.CryptographicAlgorithm.RSA
spoken = enums.KMIPVersion[version]
with client.ProxyKmipClient(host, int(port), certificate, key, authority, kmip_version=spoken) as kms:
    def names(uid):
        return [entry.attribute_value.name_value.value for entry in kms.get_attributes(uid, ["Name"])[1]]

    made = [foreign, *kms.create_key_pair(RSA, 2048)]
    for make in (
        lambda: objects.SecretData(b"password", enums.SecretDataType.PASSWORD),
        lambda: objects.OpaqueObject(b"bytes", enums.OpaqueDataType.NONE),
        lambda: objects.SymmetricKey(AES, 128, bytes(16)),
    ):
        first, second = kms.register(make()), kms.register(make())
        assert (names(first), names(second)) == (make().names, [])
        assert kms.get(second).value == make().value
        made.append(second)
    kms.register(objects.OpaqueObject(b"bytes", enums.OpaqueDataType.NONE, name="own"))
    try:
        kms.register(objects.OpaqueObject(b"bytes", enums.OpaqueDataType.NONE, name="own"))
        sys.exit("a Name of the user's own was dropped")
    except exceptions.KmipOperationFailure as error:
        assert error.reason == enums.ResultReason.INVALID_FIELD

    new = kms.rekey(kms.create(AES, 256, name="disks"), offset=0, protect_stop_date=4_000_000_000)
    assert names(new) == ["disks"]
    assert kms.get_attributes(new, ["Protect Stop Date"])[1][0].attribute_value.value == 4_000_000_000
    kms.check(new, cryptographic_usage_mask=[enums.CryptographicUsageMask.ENCRYPT], lease_time=60)
    kms.revoke(enums.RevocationReasonCode.KEY_COMPROMISE, new)
    for uid in [*made, new]:
        assert kms.get_attributes(uid)[1]
    assert kms.get_attributes(new, kms.get_attribute_list(new))[1]
"""


@pytest.mark.parametrize("version", ["KMIP_1_2", "KMIP_1_4", "KMIP_2_0"])
def test_its_simplest_calls_work_twice_and_it_can_describe_every_object(kmip_site, version):
    caller = kmip_site.caller()
    with kmip_site.connect(caller) as connection:
        foreign = Client(connection).create(
            ("Alternative Name", fields(AlternativeNameValue="CLV007L8", AlternativeNameType=Enum(1))),
            ("Description", "of a tape"),
            ("Cryptographic Parameters", fields(BlockCipherMode=Enum(9))),
            ("Cryptographic Parameters", fields(SaltLength=20)),
            ("Process Start Date", Date(1000)),
            ("Protect Stop Date", Date(2000)),
        )
    arguments = [kmip_site.endpoint(), caller.certificate, caller.key, kmip_site.authority, version, foreign]
    command = [str(PYTHON), "-c", PROGRAM, *arguments]
    done = subprocess.run(command, env=environment(kmip_site.federation), capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
