"""The PKCS #11 library under the sanitizers, with a daemon that is missing or that answers wrongly."""

import contextlib
import random
import socket
import tempfile
import threading
from pathlib import Path

import pytest
from pkcs11_host import Number, Room
from pkcs11_site import CKA, CKM, CKO, Host, build_sanitized, mechanism, template, words

DESCRIBE, FIND, SIGN, GENERATE = 1, 3, 5, 8


def field(content: bytes) -> bytes:
    return len(content).to_bytes(4) + content


def reply(content: bytes = b"", code: int = 0) -> bytes:
    return field(code.to_bytes(4) + content)


_ATTRIBUTES = {CKA.CLASS: words(CKO.PRIVATE_KEY), CKA.KEY_TYPE: words(3), CKA.SIGN: b"\1"}
_TEMPLATE = len(_ATTRIBUTES).to_bytes(4) + b"".join(k.to_bytes(8) + field(v) for k, v in _ATTRIBUTES.items())
OBJECT = field(b"reference") + (64).to_bytes(4) + field(_TEMPLATE)
PAGE = field(b"") + (1).to_bytes(4) + OBJECT


class FakeDaemon:
    """Answers one request on each connection, by its kind. A list of answers is used up before its last one repeats."""

    def __init__(self, path: Path) -> None:
        self.answers = {DESCRIBE: [reply(field(b"fake") + field(b"1"))], FIND: [reply(PAGE)]}
        self.requests: list[bytes] = []
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(str(path))
        self._listener.listen()
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def _serve(self) -> None:
        while True:
            try:
                connection, _ = self._listener.accept()
            except OSError:
                return
            with connection, connection.makefile("rb") as stream, contextlib.suppress(OSError, IndexError):
                self.requests.append(stream.read(int.from_bytes(stream.read(4))))
                answers = self.answers.get(self.requests[-1][1], [reply()])
                connection.sendall(answers.pop(0) if len(answers) > 1 else answers[0])

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        self._listener.close()


@pytest.fixture
def path():
    with tempfile.TemporaryDirectory(prefix="claviger-") as folder:
        yield Path(folder, "fake.sock")


@pytest.fixture
def daemon(path):
    with contextlib.closing(FakeDaemon(path)) as running:
        yield running


def test_without_a_daemon_the_slot_is_empty_until_one_starts(sanitized_library, path):
    with Host(sanitized_library, path) as host:
        assert host.result("C_Initialize", words(1, 1, 1, 1, 0, 0)) == ["CANT_LOCK"]
        assert host.result("C_Initialize", words(1, 0, 0, 0, 2, 0)) == ["ARGUMENTS_BAD"]
        host.call("C_Initialize", words(1, 1, 1, 1, 2, 0))
        assert [host.call("C_GetSlotList", present, None, Number()) for present in (0, 1)] == [[1], [0]]
        assert host.call("C_GetSlotInfo", 0, Room(112))[0][:64] == bytes(path).ljust(64)
        assert host.result("C_OpenSession", 0, 4, None, None, Number())[0] == "TOKEN_NOT_PRESENT"
        assert host.result("C_GetMechanismList", 0, None, Number())[0] == "TOKEN_NOT_PRESENT"
        assert host.result("C_GetMechanismInfo", 0, CKM.ECDSA, Room(24))[0] == "TOKEN_NOT_PRESENT"
        with contextlib.closing(FakeDaemon(path)):
            assert host.call("C_GetTokenInfo", 0, Room(208))[0][:32] == b"fake".ljust(32)


def test_a_request_without_an_answer_is_sent_again_unchanged(sanitized_library, path, daemon):
    daemon.answers[GENERATE] = [b"", reply(OBJECT)[:9], b"\xff" * 8, reply(OBJECT + OBJECT)]
    with Host(sanitized_library, path) as host:
        host.start().generate()
        host.generate()
    sent = [request for request in daemon.requests if request[1] == GENERATE]
    assert sent[:4] == [sent[0]] * 4 and len(sent) == 5 and sent[4] != sent[0]


def test_damaged_replies_are_errors_and_touch_no_other_memory(sanitized_library, path, daemon):
    chance = random.Random(45)
    with Host(sanitized_library, path) as host:
        (key,) = host.start().find()
        for signature in (b"", field(bytes(63)), field(bytes(65)), field(bytes(64))[:-1]):
            daemon.answers[SIGN] = [reply(signature)]
            host.call("C_SignInit", host.session, mechanism(CKM.ECDSA), key)
            assert host.result("C_Sign", host.session, bytes(32), 32, Room(64), Number(64))[0] == "DEVICE_ERROR"
        for length in range(len(PAGE)):
            daemon.answers[FIND] = [reply(PAGE[:length])]
            assert host.result("C_FindObjectsInit", host.session, *template())[0] == "DEVICE_ERROR"
        for number in range(200):
            damaged = bytearray(_TEMPLATE)
            damaged[chance.randrange(len(damaged))] = chance.choice([0, 1, 9, 255])
            other = field(number.to_bytes(2)) + (64).to_bytes(4) + field(bytes(damaged))
            daemon.answers[FIND] = [reply(field(b"") + (1).to_bytes(4) + other)]
            (found,) = host.find()
            assert found == key + number + 1
            host.result("C_SignInit", host.session, mechanism(CKM.ECDSA), found)
            host.result("C_SignFinal", host.session, None, None)


def test_logouts_end_private_handles_among_many_objects(sanitized_library, path, daemon):
    public = (1).to_bytes(4) + CKA.CLASS.to_bytes(8) + field(words(CKO.PUBLIC_KEY))
    objects = [field(n.to_bytes(4)) + bytes(4) + field(public if n % 3 else _TEMPLATE) for n in range(9000)]
    daemon.answers[FIND] = [reply(field(b"") + len(objects).to_bytes(4) + b"".join(objects))]
    with Host(sanitized_library, path) as host:
        before = host.start().find()
        host.call("C_Logout", host.session)
        host.log_in()
        kept = [old == new for old, new in zip(before, host.find(), strict=True)]
        assert kept == [n % 3 != 0 for n in range(9000)]
        sizes = host.ask("calls", [("C_GetObjectSize", host.session, handle, Number()) for handle in before])
        assert [code == 0 for code, _ in sizes] == kept


def test_a_daemon_that_stays_away_gives_a_device_error_and_the_handle_remains(path, tmp_path):
    with Host(build_sanitized(tmp_path, "-DPATIENCE=1000"), path) as host:
        with contextlib.closing(FakeDaemon(path)):
            (key,) = host.start().find()
        host.call("C_SignInit", host.session, mechanism(CKM.ECDSA), key)
        assert host.result("C_Sign", host.session, bytes(32), 32, Room(64), Number(64))[0] == "DEVICE_ERROR"
        path.unlink()
        with contextlib.closing(FakeDaemon(path)) as daemon:
            daemon.answers[SIGN] = [reply(field(b"s" * 64))]
            assert host.sign(key, bytes(32)) == b"s" * 64
