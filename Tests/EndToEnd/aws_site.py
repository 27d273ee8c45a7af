"""A federation with HTTP ports, and clients of its AWS KMS API that know only loopback addresses."""

import http.client
import json
import os
import re
import ssl
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import boto3
import botocore.session
import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from page_blocks import snippets

from local_federation import ROOT, Federation, Result, Server
from local_federation.commands import run_command
from local_federation.waiting import PATIENCE_SECONDS

HOLDERS = ["eu-west", "eu-central", "eu-north"]
ALL_RIGHTS = ["use", "manage", "read", "destroy", "createGrant", "revokeGrant"]
# The output of `credential create`.
User = dict[str, Any]


def three_nodes(folder: Path, placements: str = "") -> Path:
    """Returns topology/three.yaml with HTTP ports, and with further lines of placements."""
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    file = folder / "three.yaml"
    file.write_text(re.sub(r"metricsPort: 760(\d)", r"\g<0>, httpPort: 770\1", text) + placements, encoding="utf-8")
    return file


def refused(code: str, call: Any, **parameters: Any) -> str:
    """Returns the message of a call that must fail with this code, which is given without `Exception`."""
    with pytest.raises(ClientError) as failure:
        call(**parameters)
    error = failure.value.response["Error"]
    assert error["Code"] == f"{code}Exception", error
    return str(error["Message"])


def works(call: Any, **parameters: Any) -> bool:
    try:
        call(**parameters)
    except ClientError:
        return False
    return True


def snippet(page: str, heading: str) -> str:
    """Returns the first block of code below a heading of a guide."""
    return snippets(page, heading)[0]


class AWSSite:
    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.folder = federation.folder
        self.authority = str(federation.directory / "ca/ca.pem")
        self.ports = {node["node"]: node["httpPort"] for node in federation.json("local", "status")}
        session = botocore.session.Session()
        session.set_config_variable("config_file", os.devnull)
        session.set_config_variable("credentials_file", os.devnull)
        self._session = boto3.Session(botocore_session=session)

    def claviger(self, line: str, *, stdin: bytes = b"", check: bool = True) -> Result:
        return self.federation.claviger(*line.split(), stdin=stdin, check=check)

    def json(self, line: str) -> Any:
        return self.federation.json(*line.split())

    def url(self, node: str = HOLDERS[0]) -> str:
        return f"https://127.0.0.1:{self.ports[node]}"

    def user(self, scope: str = "eu/acme", name: str = "shop", actions: Sequence[str] = ALL_RIGHTS) -> User:
        user: User = self.json(f"credential create {scope} {name}")
        if actions:
            self.federation.allow(
                placement=user["region"], tenant=user["tenant"], actions=actions, principal=user["principal"]
            )
        return user

    def client(self, user: User, url: str | None = None, *, attempts: int = 1) -> Any:
        return self._session.client(
            "kms",
            endpoint_url=url or self.url(),
            region_name=user["region"],
            aws_access_key_id=user["accessKeyID"],
            aws_secret_access_key=user["secretAccessKey"],
            verify=self.authority,
            config=Config(retries={"total_max_attempts": attempts, "mode": "standard"}, proxies={}),
        )

    def request(self, node: str, method: str, path: str, **parts: Any) -> tuple[int, bytes]:
        context = ssl.create_default_context(cafile=self.authority)
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.ports[node], context=context, timeout=PATIENCE_SECONDS
        )
        try:
            connection.request(method, path, **parts)
            answer = connection.getresponse()
            return answer.status, answer.read()
        finally:
            connection.close()

    def send(self, user: User, operation: str, body: Any, *, call: str = "", node: str = HOLDERS[0]) -> Any:
        """Signs and sends a body as it is. `call` is the ID that SDKs repeat in each attempt."""
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        request = AWSRequest("POST", self.url(node), data=data, headers={"X-Amz-Target": f"TrentService.{operation}"})
        SigV4Auth(Credentials(user["accessKeyID"], user["secretAccessKey"]), "kms", user["region"]).add_auth(request)
        headers = {**request.headers, "amz-sdk-invocation-id": call}
        return json.loads(self.request(node, "POST", "/", body=data, headers=headers)[1])

    def environment(self, user: User | None = None, url: str | None = None) -> dict[str, str]:
        """Returns variables with which no client reads the user's own settings or calls another address."""
        inherited = self.federation.programs.environment()
        variables = {name: value for name, value in inherited.items() if not name.startswith("AWS_")}
        folders = [ROOT / ".build/aws-python/bin", ROOT / ".build/aws-programs/bin", Path(sys.executable).parent]
        variables["PATH"] = os.pathsep.join([*map(str, folders), variables["PATH"]])
        variables.update(HOME=str(self.folder), AWS_EC2_METADATA_DISABLED="true")
        variables.update(AWS_ENDPOINT_URL=url or self.url(), AWS_ENDPOINT_URL_KMS=url or self.url())
        if user:
            variables.update(AWS_ACCESS_KEY_ID=user["accessKeyID"], AWS_SECRET_ACCESS_KEY=user["secretAccessKey"])
            variables.update(AWS_REGION=user["region"], AWS_DEFAULT_REGION=user["region"])
        return variables

    def shell(self, script: str, variables: dict[str, str] | None = None) -> Result:
        command = ["bash", "-euxo", "pipefail", "-c", script]
        return run_command(
            command, folder=self.folder, environment=variables or self.environment(), stdin=b"", check=True
        )

    def proxy_line(self, port: int, options: str = "") -> str:
        nodes = " ".join(f"127.0.0.1:{self.ports[node]}" for node in HOLDERS)
        return f"proxy eu --listen 127.0.0.1:{port} --ca {self.authority} --node {nodes} {options}"

    @contextmanager
    def proxy(self, options: str = "", *, signal: int | None = None) -> Iterator[str]:
        """Runs `claviger proxy` for `eu`, and yields its URL."""
        port = self.federation.ports.reserve()
        log = self.folder / f"proxy-{port}.log"
        server = Server(["claviger", *self.proxy_line(port, options).split()], log=log, environment=self.environment())
        try:
            server.start(is_ready=lambda: "listens on" in log.read_text())
            if signal is not None:
                server.send_signal(signal)
            yield re.findall(r"listens on (\S+);", log.read_text())[0]
        finally:
            server.kill()
