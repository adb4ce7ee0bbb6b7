"""A real Prometheus that scrapes a cluster, with the rules of cluster/alerts.yaml.

The rules run thirty times as fast: each minute of a range or of a `for` lasts two seconds. Their thresholds stay,
except for the ten minutes by which a stored backup may be late.
"""

import http.client
import json
import re
import shutil
import time
from contextlib import closing
from pathlib import Path
from urllib.parse import quote

from servers import HOST, Cluster, free_port, wait_until

RULES = Path(__file__).resolve().parents[2] / "cluster/alerts.yaml"
SECONDS_PER_MINUTE = 2


class Prometheus:
    def __init__(self, cluster: Cluster) -> None:
        if not shutil.which("prometheus"):
            raise RuntimeError("this runbook needs `prometheus`")
        self.port = free_port()
        rules = re.sub(r"\b(\d+)m\b", lambda minutes: f"{int(minutes[1]) * SECONDS_PER_MINUTE}s", RULES.read_text())
        (cluster.folder / "rules.yaml").write_text(rules.replace("+ 600", f"+ {10 * SECONDS_PER_MINUTE}"))
        targets = [f"{HOST}:{node.http_port}" for node in cluster.nodes]
        configuration = {
            "global": {"scrape_interval": "3s", "evaluation_interval": "1s"},
            "scrape_configs": [{"job_name": "stormglass", "static_configs": [{"targets": targets}]}],
            "rule_files": ["rules.yaml"],
        }
        (cluster.folder / "prometheus.yml").write_text(json.dumps(configuration))
        log = cluster.folder / "prometheus.log"
        files = ["--config.file=prometheus.yml", "--storage.tsdb.path=series"]
        cluster.spawn(["prometheus", *files, f"--web.listen-address={HOST}:{self.port}"], log)
        wait_until("Prometheus is ready", lambda: "ready to receive" in log.read_text())
        wait_until("all nodes are scraped", lambda: self.labels("up == 1", "instance") == set(targets))

    def labels(self, query: str, name: str) -> set[str]:
        with closing(http.client.HTTPConnection(HOST, self.port, timeout=10)) as connection:
            connection.request("GET", f"/api/v1/query?query={quote(query)}")
            return {series["metric"][name] for series in json.load(connection.getresponse())["data"]["result"]}

    def firing(self) -> set[str]:
        # The machine that runs this may really be short of space.
        query = 'ALERTS{alertstate="firing", alertname!~"StormglassDisk(SpaceLow|AlmostFull)"}'
        return {name.removeprefix("Stormglass") for name in self.labels(query, "alertname")}

    def wait_for(self, *alerts: str) -> None:
        wait_until(f"{alerts} fire", lambda: self.firing().issuperset(alerts))

    def wait_for_silence(self) -> None:
        wait_until("no alert fires", lambda: not self.firing())

    def check_silence(self, minutes: int) -> None:
        for _ in range(minutes * SECONDS_PER_MINUTE):
            assert not (firing := self.firing()), f"a healthy cluster fires {firing}"
            time.sleep(1)
