"""Makes the tokens and login roles that the conformance suite for Vault asks for with its option --provision.

The request is JSON on standard input, and the answer is JSON on standard output. Rights come as Vault's rules,
{PATH: [CAPABILITY, ...]}, and become a policy. `claviger` must be on PATH and act as an operator. VAULT_ADDR,
VAULT_CACERT and VAULT_TOKEN must lead to the token of the user that the arguments name.
"""

import argparse
import http.client
import json
import os
import secrets
import ssl
import subprocess
import sys
import tempfile
from typing import Any
from urllib.parse import urlsplit

from cryptography import x509
from path_rules import statements_for


def claviger(*arguments: str, document: Any) -> None:
    """Runs a command whose last argument is a file."""
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump(document, file)
        file.flush()
        done = subprocess.run(["claviger", *arguments, file.name], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stderr)


def call(method: str, path: str, body: Any = None) -> Any:
    address = urlsplit(os.environ["VAULT_ADDR"])
    if address.scheme == "https":
        context = ssl.create_default_context(cafile=os.environ["VAULT_CACERT"])
        connection = http.client.HTTPSConnection(address.netloc, context=context)
    else:
        connection = http.client.HTTPConnection(address.netloc)
    content = None if body is None else json.dumps(body)
    connection.request(method, f"/v1/{path}", content, {"X-Vault-Token": os.environ["VAULT_TOKEN"]})
    answer = connection.getresponse()
    if answer.status != 200:
        sys.exit(f"{method} {path} answered {answer.status}: {answer.read().decode()}")
    return json.load(answer)


def login_method(kind: str, role_name: str, request: dict[str, Any]) -> dict[str, Any]:
    """Returns the file for `claviger login put`, with one role."""
    method: dict[str, Any] = {"type": kind}
    role: dict[str, Any] = {"name": role_name, "ttl": request["ttl"]}
    if kind == "approle":
        role.update(secretIDUses=request["secret_id_num_uses"])
    elif kind == "jwt":
        method.update(issuer=request["issuer"], keys=[request["public_key"]])
        role.update(audiences=[request["audience"]], subjects=[request["subject"]])
    elif kind == "kubernetes":
        # Unless a pod asks for another audience, Kubernetes makes the issuer the audience of its token.
        method.update(issuer=request["issuer"], keys=[request["public_key"]])
        role.update(audiences=[request["issuer"]], namespaces=[request["namespace"]])
        role.update(serviceAccounts=[request["account"]])
    else:
        certificate = x509.load_pem_x509_certificate(request["certificate"].encode())
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        role.update(identities=names.get_values_for_type(x509.UniformResourceIdentifier))
    return {**method, "roles": [role]}


class Provisioner:
    """Serves one request. Its policy, login method and role have one new name."""

    def __init__(self, scope: str, trust_domain: str, request: dict[str, Any]) -> None:
        self.scope = scope
        self.placement, self.tenant = scope.split("/")
        self.trust_domain = trust_domain
        self.request = request
        self.name = f"provisioned-{secrets.token_hex(4)}"

    def put_policy(self, holder: str) -> bool:
        """Gives the rules to `user/NAME` or `role/NAME`. Returns false if they need no policy."""
        principal = f"spiffe://{self.trust_domain}/tenant/{self.tenant}/{holder}"
        statements = statements_for(self.request["rules"], tenant=self.tenant, principal=principal)
        if statements:
            claviger("policy", "put", self.placement, self.name, document={"statements": statements})
        return bool(statements)

    def token(self, user: str) -> dict[str, str]:
        policy = self.name if self.put_policy(f"user/{user}") else "default"
        options = {name: value for name, value in self.request.items() if name != "rules" and value is not None}
        return {"token": call("POST", "auth/token/create", {**options, "policies": [policy]})["auth"]["client_token"]}

    def role(self, kind: str) -> dict[str, str]:
        self.put_policy(f"role/{self.name}")
        claviger("login", "put", self.scope, self.name, document=login_method(kind, self.name, self.request))
        # The suite sends no namespace, so the path of a login names the tenant.
        mount = f"{self.scope}/{self.name}"
        answer = {"mount": mount, "role": self.name}
        if kind == "approle":
            answer["role_id"] = call("GET", f"auth/{mount}/role/{self.name}/role-id")["data"]["role_id"]
            answer["secret_id"] = call("POST", f"auth/{mount}/role/{self.name}/secret-id")["data"]["secret_id"]
        return answer


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--trust-domain", default="claviger.local")
    parser.add_argument("scope", metavar="PLACEMENT/TENANT")
    parser.add_argument("user")
    parser.add_argument("kind", choices=["token", "approle", "jwt", "kubernetes", "cert"])
    options = parser.parse_args()
    provisioner = Provisioner(options.scope, options.trust_domain, json.load(sys.stdin))
    try:
        answer = provisioner.token(options.user) if options.kind == "token" else provisioner.role(options.kind)
    except ValueError as error:
        sys.exit(str(error))
    print(json.dumps(answer))


if __name__ == "__main__":
    main()
