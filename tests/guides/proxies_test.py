"""The commands with which the manual replaces Twemproxy and Codis run as they are written."""
import json
import shutil
import zlib

from guides.reader import Machine, Reader
from lib.dashboard import dashboard_path
from lib.machine import fenced
from lib.nodes import Nodes, Skip
from lib.proxy import proxy_path
from lib.resp import Client
from lib.twemproxy import Twemproxy
from lib.wait import wait_until

CODIS_SLOTS = 1024
KEYS = [f"{number}:key" for number in range(100)]


def wait_for_all_keys(reader: Reader, port: int) -> None:
    def has_all() -> bool:
        with Client(port) as client:
            return client.call("MGET", *KEYS) == [key.encode() for key in KEYS]

    wait_until(has_all, lambda: f"the proxy returns all keys{reader.logs()}", 60)


def test_the_proxy_replaces_twemproxy_and_finds_its_keys(nodes: Nodes):
    if not (program := shutil.which("nutcracker")) or not proxy_path().exists():
        raise Skip("needs nutcracker and banyan-proxy")
    reader, servers = Reader(nodes), [nodes.redis(), nodes.redis()]
    old = Twemproxy(program, nodes.folder / "nutcracker",
                    "shop:\n  listen: PORT1\n  redis: true\n  hash: md5\n  servers:\n" +
                    "".join(f"   - {server.address}:1\n" for server in servers))
    with old.client() as client:
        for key in KEYS:
            client.call("SET", key, key)
    check, start = (block.replace("/etc/nutcracker", str(old.folder))
                    for block in fenced("proxy/twemproxy.md", "Switching over"))
    machine = Machine(reader, 1, "")
    machine.run(check)
    old.close()
    machine.launch(start)
    wait_for_all_keys(reader, old.ports["PORT1"])


def test_the_dashboard_and_the_proxy_replace_codis(nodes: Nodes):
    if not dashboard_path().exists() or not proxy_path().exists():
        raise Skip("needs banyan-dashboard and banyan-proxy")
    reader, servers = Reader(nodes), [nodes.redis(), nodes.redis()]
    reader.ports["6379"] = str(servers[0].port)
    for key in KEYS:  # The first group has the even slots, and the second has the odd ones.
        servers[zlib.crc32(key.encode()) % CODIS_SLOTS % 2].call("SET", key, key)
    slots = [{"id": slot, "group_id": slot % 2 + 1} for slot in range(CODIS_SLOTS)]
    groups = [{"id": number, "servers": [{"server": server.address}]}
              for number, server in enumerate(servers, 1)]
    machine = Machine(reader, 1, "")
    (machine.folder / "dump.json").write_text(json.dumps({"slots": slots, "group": groups}))
    dashboard, check, proxy = (block.replace("10.0.0.1", "127.0.0.1")
                               for block in fenced("availability/sharded-groups.md", "From Codis"))
    machine.launch(dashboard)
    machine.follow(check)
    machine.launch(proxy)
    wait_for_all_keys(reader, int(reader.ports["6380"]))


for slow in (test_the_proxy_replaces_twemproxy_and_finds_its_keys,
             test_the_dashboard_and_the_proxy_replace_codis):
    slow.limit_s = 120  # type: ignore[attr-defined]
