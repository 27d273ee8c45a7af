"""Plays docs/guides/audit-export.md, with collectors on 127.0.0.1 in place of the reader's own."""

import json
import ssl

from audit_collectors import HTTPCollector, SyslogCollector, serving


def test_each_destination_gets_the_records(reader):
    reader.run("claviger ca issue --ca .local/ca --uri spiffe://claviger.local/workload/siem --ip 127.0.0.1 --out siem")
    reader.run("cp siem/ca.pem siem-ca.pem; echo token-of-the-guide > siem.token")
    identity = reader.federation.folder / "siem"
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(identity / "cert.pem", identity / "key.pem")
    https, syslog = HTTPCollector(), SyslogCollector()

    def store(connection):
        received = SyslogCollector()
        received(connection)
        syslog.messages += received.messages
        with (reader.federation.folder / "received.log").open("ab") as file:
            file.write(b"".join(message + b"\n" for message in received.messages))

    with serving(https, tls) as https_address, serving(store, tls) as syslog_address:
        reader.replacements["/var/log/syslog"] = "received.log"
        reader.replacements |= {"siem.example/": f"{https_address}/", "siem.example:6514": syslog_address}
        reader.play("guides/audit-export.md", repeating=["jq -r", "grep parcels"])

    assert {request.headers["authorization"] for request in https.requests} == {"Bearer token-of-the-guide"}
    assert "createKey" in {json.loads(line)["api"]["operation"] for line in https.lines}
    assert "createKey" in {json.loads(line)["action"] for line in syslog.lines()}
