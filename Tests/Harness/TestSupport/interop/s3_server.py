"""moto's S3 on 127.0.0.1 with its check of signatures on: s3_server.py FOLDER [CERTIFICATE KEY].

Writes the port and the credentials to FOLDER/ready. Has the buckets `plain` and `versioned`, and pages of three.
Of the requests for a name with `flaky` in it, one in three is answered with 503 and one loses its connection.
"""

import itertools
import json
import os
import socket
import sys

os.environ["MOTO_S3_DEFAULT_MAX_KEYS"] = "3"

import flask
from moto import settings
from moto.core import DEFAULT_ACCOUNT_ID
from moto.iam.access_control import S3IAMRequest
from moto.iam.models import iam_backends
from moto.s3.models import s3_backends
from moto.server import create_backend_app
from werkzeug.serving import make_server

iam, s3 = iam_backends[DEFAULT_ACCOUNT_ID]["aws"], s3_backends[DEFAULT_ACCOUNT_ID]["aws"]
iam.create_user("us-east-1", "backup")
policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}
iam.put_user_policy("backup", "all", json.dumps(policy))
key = iam.create_access_key("backup")
for bucket in ("plain", "versioned"):
    s3.create_bucket(bucket, "us-east-1")
s3.put_bucket_versioning("versioned", "Enabled")
settings.INITIAL_NO_AUTH_ACTION_COUNT = 0


def request_as_sent(check, decoded=S3IAMRequest._create_aws_request):
    """moto decodes the target before it checks the signature, and so refuses boto3's own listing of `a/`."""
    request = decoded(check)
    request.url, request.data = flask.request.environ["RAW_URI"], check._body or b""
    return request


S3IAMRequest._create_aws_request = request_as_sent
moto, turns = create_backend_app("s3"), itertools.cycle(["refuse", "drop", "serve"])


def application(environ, start_response):
    turn = next(turns) if "flaky" in environ["PATH_INFO"] else "serve"
    if turn == "serve":
        return moto(environ, start_response)
    if turn == "drop":
        environ["werkzeug.socket"].shutdown(socket.SHUT_RDWR)
    start_response("503 Slow Down", [])
    return [b"<Error><Code>SlowDown</Code></Error>"]


server = make_server("127.0.0.1", 0, application, threaded=True, ssl_context=tuple(sys.argv[2:]) or None)
with open(sys.argv[1] + "/starting", "w") as file:
    file.write(f"{server.port} {key.access_key_id} {key.secret_access_key}")
os.rename(sys.argv[1] + "/starting", sys.argv[1] + "/ready")
server.serve_forever()
