"""moto's KMS, STS and IMDSv2 on one port of 127.0.0.1, with its check of signatures on: aws_server.py FOLDER.

Writes a web identity token to FOLDER/token, and a seal to FOLDER/seal in which JURISDICTION is to be replaced.
moto takes any token and has no agent for containers, so this script adds those parts. POST /control changes the state.
"""

import io
import json
import logging
import secrets
import sys
from pathlib import Path
from unittest.mock import patch

from moto import settings
from moto.core import DEFAULT_ACCOUNT_ID
from moto.iam.models import iam_backends
from moto.kms.models import kms_backends
from moto.server import create_backend_app
from moto.sts.models import sts_backends
from moto.sts.responses import TokenResponse
from werkzeug.serving import make_server
from werkzeug.wrappers import Request, Response

REGION = "eu-central-2"
folder = Path(sys.argv[1])
iam, sts = iam_backends[DEFAULT_ACCOUNT_ID]["aws"], sts_backends[DEFAULT_ACCOUNT_ID]["aws"]
kms = kms_backends[DEFAULT_ACCOUNT_ID][REGION]
role = iam.create_role("node", "{}", "/", None, "", [], "3600")
apps = {name: create_backend_app(name) for name in ("kms", "sts", "instance_metadata")}
token = secrets.token_hex(16)


def allow(actions):
    policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}]}
    iam.put_role_policy("node", "seal", json.dumps(policy))


def new_key():
    return kms.create_key(None, "ENCRYPT_DECRYPT", "SYMMETRIC_DEFAULT", "", None).arn


def new_replicas():
    """Returns the two ARNs of a multi-Region key."""
    # moto's own ID for such a key is longer than that of AWS, and does not fit into moto's ciphertexts.
    with patch("moto.kms.models.generate_key_id", return_value=f"mrk-{secrets.token_hex(16)}"):
        key = kms.create_key(None, "ENCRYPT_DECRYPT", "SYMMETRIC_DEFAULT", "", None, multi_region=True)
    return [key.arn, kms.replicate_key(key.id, "eu-central-1").arn]


def new_session():
    return sts.assume_role(REGION, "node", role.arn, None, 3600, None)


CONTROLS = {
    "allow": allow,
    "new_key": new_key,
    "new_replicas": new_replicas,
    "end_sessions": lambda: sts.assumed_roles.clear(),
    "disable": kms.disable_key,
    "enable": kms.enable_key,
    "rotate": lambda arn: kms.rotate_key_on_demand(kms.get_key_id(arn)),
    "delete": lambda arn: kms.delete_key(kms.get_key_id(arn)),
}


def with_real_session(response):
    """moto's metadata service hands out credentials that its check of signatures does not know."""
    session = new_session()
    own = {"AccessKeyId": session.access_key_id, "SecretAccessKey": session.secret_access_key}
    return Response(json.dumps(response | own | {"Token": session.session_token}))


@Request.application
def application(request):
    if request.path == "/control":
        name, *arguments = json.loads(request.get_data())
        return Response(json.dumps(CONTROLS[name](*arguments), default=str))
    if request.path == "/container":
        if request.headers.get("Authorization") != token:
            return Response(status=401)
        return with_real_session({"Expiration": "2100-01-01T00:00:00Z"})
    if request.path == "/latest/api/token":
        is_valid = request.method == "PUT" and "X-aws-ec2-metadata-token-ttl-seconds" in request.headers
        return apps["instance_metadata"] if is_valid else Response(status=400)
    if request.path.startswith("/latest/"):
        if request.headers.get("X-aws-ec2-metadata-token") != "fake-imdsv2-token":
            return Response(status=401)
        response = Response.from_app(apps["instance_metadata"], request.environ)
        return with_real_session(json.loads(response.data)) if request.path.endswith("/default-role") else response
    if "X-Amz-Target" in request.headers:
        return apps["kms"]
    request.environ["wsgi.input"] = io.BytesIO(request.get_data())
    if request.form.get("WebIdentityToken") != token:
        return Response("<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error></ErrorResponse>", 400)
    return apps["sts"]


allow(["kms:Encrypt", "kms:Decrypt"])
# AssumeRoleWithWebIdentity is not signed, which moto does not know.
TokenResponse._authenticate_and_authorize_normal_action = lambda *_: None
settings.INITIAL_NO_AUTH_ACTION_COUNT = 0
logging.getLogger("werkzeug").setLevel(logging.WARNING)
server = make_server("127.0.0.1", 0, application, threaded=True)
url = f"http://127.0.0.1:{server.port}"
(folder / "token").write_text(token + "\n")
seal = {"key": new_key(), "endpoint": url, "jurisdictions": ["JURISDICTION"], "credentials": "webIdentity"}
seal |= {"credentialsEndpoint": url, "role": role.arn, "tokenFile": str(folder / "token")}
(folder / "starting").write_text(json.dumps({"awsKMS": seal}))
(folder / "starting").rename(folder / "seal")
server.serve_forever()
