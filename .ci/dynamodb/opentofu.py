"""OpenTofu creates a table, changes it, plans no difference and destroys it, on three nodes and in the local mode.

    python3 .ci/dynamodb/opentofu.py STORMGLASS PREFIX

PREFIX is a conda environment with opentofu and terraform-provider-aws.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from servers import Json, Server, environment, isolate, local, nodes, running

ECHOED = {"server_side_encryption": {"enabled": True}, "point_in_time_recovery": {"enabled": True}}


def table(indexed: list[str], view: str, tags: Json) -> Json:
    return {
        "name": "orders",
        "billing_mode": "PAY_PER_REQUEST",
        "hash_key": "customer",
        "range_key": "id",
        "attribute": [{"name": name, "type": "S"} for name in ["customer", "id", "day", *indexed]],
        "local_secondary_index": [{"name": "by-day", "range_key": "day", "projection_type": "KEYS_ONLY"}],
        "global_secondary_index": [
            {"name": f"by-{name}", "hash_key": name, "projection_type": "ALL"} for name in indexed
        ],
        "ttl": {"attribute_name": "expires", "enabled": True},
        "stream_enabled": True,
        "stream_view_type": view,
        "tags": tags,
    }


def configuration(server: Server, resource: Json) -> Json:
    skipped = ["credentials_validation", "metadata_api_check", "requesting_account_id"]
    return {
        "terraform": {"required_providers": {"aws": {"source": "registry.terraform.io/hashicorp/aws"}}},
        "provider": {"aws": {"endpoints": [{"dynamodb": server.url}], **{f"skip_{step}": True for step in skipped}}},
        "resource": {"aws_dynamodb_table": {"orders": resource}},
    }


def manage(server: Server, prefix: Path, folder: Path, settings: Json) -> None:
    # For every service: the provider also asks KMS about an encrypted table's key, and accepts a refusal.
    variables = environment(server) | {"AWS_ENDPOINT_URL": server.url}

    def tofu(*words: str) -> None:
        command = [str(prefix / "bin/tofu"), *words, "-no-color", "-input=false"]
        done = subprocess.run(
            command, cwd=folder, env=variables, capture_output=True, text=True, timeout=600, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
        print(f"  {words[0]}: ok", flush=True)
        # The server closes idle connections.
        server.connection.close()

    identities: set[str] = set()
    for indexed, view, tags in [
        (["state", "shop"], "KEYS_ONLY", {"team": "a", "old": "yes"}),
        (["state", "city"], "NEW_AND_OLD_IMAGES", {"team": "b"}),
    ]:
        (folder / "main.tf.json").write_text(json.dumps(configuration(server, table(indexed, view, tags) | settings)))
        if not identities:
            tofu("init", f"-plugin-dir={prefix / 'plugins'}")
        tofu("apply", "-auto-approve")
        tofu("plan", "-detailed-exitcode")
        made = server.must("DescribeTable", {"TableName": "orders"})["Table"]
        assert {index["IndexName"] for index in made["GlobalSecondaryIndexes"]} == {f"by-{name}" for name in indexed}
        assert made["StreamSpecification"]["StreamViewType"] == view
        listed = server.must("ListTagsOfResource", {"ResourceArn": made["TableArn"]})["Tags"]
        assert {tag["Key"]: tag["Value"] for tag in listed} == tags
        identities.add(made["TableId"])
    assert len(identities) == 1, "the table was replaced instead of changed"
    tofu("destroy", "-auto-approve")
    assert server.must("ListTables", {})["TableNames"] == []


def main() -> None:
    isolate()
    program, prefix = sys.argv[1:]
    print("three nodes")
    with tempfile.TemporaryDirectory() as name, running(nodes(program, Path(name), 3)) as servers:
        manage(servers[0], Path(prefix).resolve(), Path(name), {})
    print("the local mode, with encryption and point-in-time recovery")
    with tempfile.TemporaryDirectory() as name, running([local(program, Path(name), "--in-memory")]) as servers:
        manage(servers[0], Path(prefix).resolve(), Path(name), ECHOED)


if __name__ == "__main__":
    main()
