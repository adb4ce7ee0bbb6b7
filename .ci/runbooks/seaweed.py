"""SeaweedFS on loopback as the S3-compatible store of a cluster, with TLS and dummy credentials."""

import json
import os
import subprocess
from typing import Any

from servers import HOST, Cluster, free_port, wait_until

KEY = "dummy-key"
SECRET = "dummy-secret"


class Seaweed:
    """Sets the credentials and the CA in this process's environment, which nodes and commands inherit."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        services = ("master", "volume", "filer", "s3")
        self.ports = {f"{service}.{port}": free_port() for service in services for port in ("port", "port.grpc")}
        self.endpoint = f"https://{HOST}:{self.ports['s3.port']}"
        self.url = f"s3://backups/prod?endpoint={self.endpoint}"
        self.folder = cluster.folder / "seaweed"
        self.folder.mkdir()
        identity = {"name": "test", "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}
        (self.folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        issue = [cluster.program, "cert", "init", f"n1={HOST}"]
        subprocess.run(issue, cwd=self.folder, check=True, capture_output=True)
        self.authority = str(self.folder / "certs/ca.crt")
        os.environ.pop("AWS_SESSION_TOKEN", None)
        os.environ.update(AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET, SSL_CERT_FILE=self.authority)
        self.start()
        wait_until("the bucket is created", lambda: self.request("PUT", "backups"))
        # The first write creates volumes, and the second waits for that.
        for _ in range(2):
            wait_until("the bucket takes objects", lambda: self.request("PUT", "backups/other", "unrelated"))

    def start(self) -> None:
        options = {
            **self.ports,
            "ip": HOST,
            "ip.bind": HOST,
            "s3.ip.bind": HOST,
            "dir": self.folder,
            "master.telemetry": "false",
            "master.volumeSizeLimitMB": 1024,
            "volume.max": 32,
            "s3.port.iceberg": 0,
            "s3.config": self.folder / "s3.json",
            "s3.cert.file": self.folder / "certs/n1/tls.crt",
            "s3.key.file": self.folder / "certs/n1/tls.key",
        }
        arguments = ["weed", "server", "-s3", *(f"-{name}={value}" for name, value in options.items())]
        self.process = self.cluster.spawn(arguments, self.cluster.folder / f"weed.{len(self.cluster.processes)}.log")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def request(self, method: str, path: str, body: str = "") -> bool:
        signing = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{KEY}:{SECRET}", "--cacert", self.authority]
        content = ["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "Content-Type: text/plain", "-d", body]
        arguments = ["curl", "-sS", "--fail-with-body", *signing, *content, "-X", method, f"{self.endpoint}/{path}"]
        return self.cluster.execute(arguments).code == 0

    def names(self, prefix: str) -> list[str]:
        """The objects directly below a prefix."""
        url = f"http://{HOST}:{self.ports['filer.port']}/buckets/backups/prod/{prefix}/?limit=100000"
        listing = self.cluster.execute(["curl", "-sS", "-H", "Accept: application/json", url])
        assert listing.code == 0, listing.text
        entries = [entry for value in listing.values for entry in value.get("Entries") or []]
        return [entry["FullPath"].removeprefix("/buckets/") for entry in entries]

    def complete(self) -> list[Any]:
        """The complete backups; none while the store is starting."""
        listed = self.cluster.execute([self.cluster.program, "backups", self.url, "--json"])
        return [backup for backup in listed.values if backup.get("complete")]
