"""The JSON commands of node-redis and redis-py, against a server and through the proxy."""
import subprocess

from interop.interop_clients_test import PYTHON
from lib.javascript import SCRIPTS, node_scripts
from lib.nodes import Nodes, Skip
from lib.proxy import start_proxy, url_of


def check(nodes: Nodes, *words) -> None:
    server = nodes.banyan()
    for node in (server, start_proxy(nodes, url_of(server))):
        done = subprocess.run([*words, str(node.port)], capture_output=True, text=True, timeout=50)
        assert done.returncode == 0, done.stderr


def test_node_redis_reads_every_reply_in_both_protocols(nodes: Nodes):
    check(nodes, "node", node_scripts(nodes.folder) / "node_redis_json.mjs")


def test_redis_py_reads_every_reply(nodes: Nodes):
    if subprocess.run([PYTHON, "-c", "import redis"], capture_output=True).returncode != 0:
        raise Skip("python3-redis is not installed")
    check(nodes, PYTHON, SCRIPTS / "redis_py_json.py")
