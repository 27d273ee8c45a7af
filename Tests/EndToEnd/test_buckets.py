"""How the command line talks to a bucket. No node is needed."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from bucket_server import Bucket, running_bucket

from local_federation import Programs

SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"
VARIABLES = {"AWS_ACCESS_KEY_ID": "FROMVARIABLES", "AWS_SECRET_ACCESS_KEY": SECRET}


@pytest.fixture
def bucket() -> Iterator[Bucket]:
    with running_bucket() as running:
        yield running


def claviger(programs: Programs, *arguments: str, **variables: str) -> subprocess.CompletedProcess[str]:
    command = [str(programs.folder / "claviger"), *arguments]
    return subprocess.run(command, env=VARIABLES | variables, capture_output=True, text=True, timeout=120)


def list_backups(programs: Programs, location: str, **variables: str) -> subprocess.CompletedProcess[str]:
    return claviger(programs, "backup", "list", "eu", "--from", location, **variables)


def access_key(bucket: Bucket) -> str:
    return bucket.requests[-1][2]["authorization"].partition("Credential=")[2].partition("/")[0]


def test_the_servers_message_is_shown_without_credentials_or_control_characters(
    programs: Programs, bucket: Bucket
) -> None:
    message = f"Not with&#27;[2J&#x202e; {SECRET} or {SECRET[3:25]}, sorry"
    bucket.fixed_answers["GET"] = (400, {}, f"<Error><Code>Bad</Code><Message>{message}</Message></Error>".encode())
    result = list_backups(programs, bucket.location("b"))
    assert result.returncode == 1
    assert "400 Bad: Not with?[2J? *** or ***, sorry" in result.stderr


def test_a_virtual_location_has_the_bucket_in_the_hosts_name(programs: Programs, bucket: Bucket) -> None:
    result = list_backups(programs, f"s3://keys/b?endpoint=http://localhost:{bucket.port}&addressing=virtual")
    assert result.returncode == 0, result.stderr
    _, target, headers = bucket.requests[-1]
    assert target.startswith("/?") and headers["host"] == f"keys.localhost:{bucket.port}"


def test_an_endpoint_with_the_bucket_in_its_name_is_pointed_out(programs: Programs, bucket: Bucket) -> None:
    bucket.fixed_answers["GET"] = (404, {}, b"<Error><Code>NoSuchKey</Code></Error>")
    assert "addressing=virtual" in list_backups(programs, bucket.location("b")).stderr


def test_a_web_page_is_no_listing(programs: Programs, bucket: Bucket) -> None:
    bucket.fixed_answers["GET"] = (200, {}, b"<html>Please sign in</html>")
    assert "not like an S3 service" in list_backups(programs, bucket.location("b")).stderr


def test_each_role_takes_its_own_file_and_else_the_variables(
    programs: Programs, bucket: Bucket, tmp_path: Path
) -> None:
    file = tmp_path / "credentials"
    lines = ["\ufeff# rotated daily", "[default] ", "AWS_ACCESS_KEY_ID = ANYROLE  ; old", "aws_secret_access_key=a=b"]
    file.write_bytes("\r\n".join([*lines, "[shares]", "aws_access_key_id=SHARES", "aws_secret_access_key=c"]).encode())
    list_backups(programs, bucket.location("b"), CLAVIGER_BACKUPS_CREDENTIALS=str(file), AWS_SESSION_TOKEN="other")
    assert access_key(bucket) == "ANYROLE" and "x-amz-security-token" not in bucket.requests[-1][2]
    list_backups(programs, bucket.location("b"), CLAVIGER_SHARES_CREDENTIALS=str(file))
    assert access_key(bucket) == "FROMVARIABLES"
    key = str(tmp_path / "ann.key")
    claviger(programs, "custodian", "keygen", key)
    prove = ["custodian", "prove", "eu", "--shares", bucket.location("s"), "--key", key]
    claviger(programs, *prove, CLAVIGER_SHARES_CREDENTIALS=str(file))
    assert access_key(bucket) == "SHARES"


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (None, "cannot be opened"),
        ("", "[backups] or [default]"),
        ("[a]\n[b]\n", "[backups] or [default]"),
        (f"[default]\n{SECRET}\n", "line 2"),
        (f"[default]\naws_secret_access_key = {SECRET}\n", "requires aws_access_key_id"),
        (f"[default]\naws_access_key_id = a\naws_secret_access_key = {SECRET} b\n", "has a space"),
    ],
)
def test_a_bad_credentials_file_is_named_and_not_replaced_by_the_variables(
    programs: Programs, bucket: Bucket, tmp_path: Path, text: str | None, cause: str
) -> None:
    file = tmp_path / "credentials"
    if text is not None:
        file.write_text(text)
    result = list_backups(programs, bucket.location("b"), CLAVIGER_BACKUPS_CREDENTIALS=str(file))
    assert result.returncode == 1 and not bucket.requests
    assert cause in result.stderr and str(file) in result.stderr and SECRET not in result.stderr
