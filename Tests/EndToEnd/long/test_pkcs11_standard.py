"""The results that PKCS #11 2.40 prescribes for bad arguments, and for the states of sessions and operations."""

import pytest
from pkcs11_host import Number, Room
from pkcs11_site import CKG, CKM, CKO, P256, PIN, Host, Token, mechanism, template

OFFICER, USER, CONTEXT_SPECIFIC = range(3)
NO_HANDLE = 99_999
DIGEST = bytes(32)


@pytest.fixture(scope="module")
def token(shared_federation):
    with Token(shared_federation) as running:
        running.create("signing")
        running.create("decrypting", "rsa-2048", "--purpose", "encrypt")
        yield running


@pytest.fixture
def host(token, sanitized_library):
    with Host(sanitized_library, token.socket) as running:
        yield running.start()


def expect(host, *steps):
    """Each step is the name of a result, and then a call."""
    assert [(call[0], host.result(*call)[0]) for _, *call in steps] == [(step[1], step[0]) for step in steps]


def test_functions_that_do_little_still_check_the_library_and_the_session(host):
    key = host.private_key("signing")
    for name, arguments, result in [
        ("C_GetFunctionStatus", [], "FUNCTION_NOT_PARALLEL"),
        ("C_CancelFunction", [], "FUNCTION_NOT_PARALLEL"),
        ("C_SeedRandom", [b"seed", 4], "RANDOM_SEED_NOT_SUPPORTED"),
        ("C_SeedRandom", [None, 4], "ARGUMENTS_BAD"),
        ("C_GetObjectSize", [key, Number()], "OK"),
        ("C_GetObjectSize", [key, None], "ARGUMENTS_BAD"),
        ("C_GetObjectSize", [NO_HANDLE, Number()], "OBJECT_HANDLE_INVALID"),
    ]:
        expect(host, (result, name, host.session, *arguments), ("SESSION_HANDLE_INVALID", name, NO_HANDLE, *arguments))
    expect(
        host,
        ("FUNCTION_NOT_SUPPORTED", "C_DigestInit", host.session, mechanism(CKM.SHA256)),
        ("OK", "C_Finalize", None),
        ("CRYPTOKI_NOT_INITIALIZED", "C_DigestInit", host.session, mechanism(CKM.SHA256)),
        ("CRYPTOKI_NOT_INITIALIZED", "C_SeedRandom", host.session, b"seed", 4),
    )


def test_only_the_normal_user_logs_in(host):
    def login(user):
        return "C_Login", host.session, user, PIN.encode(), len(PIN)

    reading = host.open(may_write=False)
    expect(
        host,
        ("USER_ALREADY_LOGGED_IN", *login(USER)),
        ("USER_ANOTHER_ALREADY_LOGGED_IN", *login(OFFICER)),
        ("OPERATION_NOT_INITIALIZED", *login(CONTEXT_SPECIFIC)),
        ("USER_TYPE_INVALID", *login(3)),
        ("OK", "C_Logout", reading),
        ("SESSION_READ_ONLY_EXISTS", *login(OFFICER)),
        ("OK", "C_CloseSession", reading),
        ("PIN_INCORRECT", *login(OFFICER)),
        ("USER_NOT_LOGGED_IN", "C_Logout", host.session),
    )


def test_a_logout_ends_the_handles_of_private_keys_for_good(host):
    key, public = host.find(LABEL="signing")
    signing = ("C_SignInit", host.session, mechanism(CKM.ECDSA), key)
    expect(
        host,
        ("OK", *signing),
        ("OK", "C_Logout", host.session),
        ("USER_NOT_LOGGED_IN", "C_Sign", host.session, DIGEST, 32, Room(64), Number(64)),
        ("USER_NOT_LOGGED_IN", *signing),
        ("KEY_HANDLE_INVALID", *signing[:-1], NO_HANDLE),
    )
    host.log_in()
    new, same = host.find(LABEL="signing")
    assert same == public and len(host.sign(new, DIGEST)) == 64
    expect(host, ("KEY_HANDLE_INVALID", *signing), ("OBJECT_HANDLE_INVALID", "C_DestroyObject", host.session, key))


@pytest.mark.parametrize("name", ["C_Sign", "C_Decrypt"])
def test_every_error_but_a_short_buffer_ends_an_operation_and_a_second_start_does_not(host, name):
    session = host.session
    if name == "C_Sign":
        start = ("C_SignInit", session, mechanism(CKM.ECDSA), host.private_key("signing"))
        part = ("C_SignUpdate", session, DIGEST, 32)
    else:
        oaep = mechanism(CKM.RSA_PKCS_OAEP, CKM.SHA256, CKG.MGF1_SHA256, 1, 0, 0)
        start = ("C_DecryptInit", session, oaep, host.private_key("decrypting"))
        part = ("C_DecryptUpdate", session, DIGEST, 32, Room(1), Number(1))
    for steps in [
        [("ARGUMENTS_BAD", name, session, None, 32, None, Number())],
        [("ARGUMENTS_BAD", name, session, DIGEST, 32, Room(256), None)],
        [("ARGUMENTS_BAD", *part[:2], None, *part[3:])],
        [("ARGUMENTS_BAD", f"{name}Final", session, Room(256), None)],
        [("OK", *part), ("OPERATION_ACTIVE", name, session, DIGEST, 32, Room(256), Number(256))],
    ]:
        second_starts = [("ARGUMENTS_BAD", start[0], session, None, 0), ("OPERATION_ACTIVE", *start)]
        expect(host, ("OK", *start), *second_starts, *steps, ("OPERATION_NOT_INITIALIZED", *part))


def test_a_read_only_session_is_blamed_only_for_changes_of_the_token(host):
    session = host.open(may_write=False)
    key = host.private_key("signing")

    def pair(*private):
        public = template(EC_PARAMS=P256)
        return "C_GenerateKeyPair", session, mechanism(CKM.EC_KEY_PAIR_GEN), *public, *private, Number(), Number()

    expect(
        host,
        ("ARGUMENTS_BAD", *pair(None, 2)),
        ("TEMPLATE_INCONSISTENT", *pair(*template(SIGN=True))),
        ("TEMPLATE_INCONSISTENT", *pair(*template(SIGN=True, TOKEN=False))),
        ("SESSION_READ_ONLY", *pair(*template(SIGN=True, TOKEN=True))),
        ("ARGUMENTS_BAD", "C_CreateObject", session, None, 2, Number()),
        ("TEMPLATE_INCONSISTENT", "C_CreateObject", session, *template(CLASS=CKO.CERTIFICATE), Number()),
        ("SESSION_READ_ONLY", "C_CreateObject", session, *template(CLASS=CKO.CERTIFICATE, TOKEN=True), Number()),
        ("SESSION_READ_ONLY", "C_SetAttributeValue", session, key, *template(LABEL="other")),
    )
