"""A short run of tests/differential.py with each of the current servers."""
import subprocess
import sys

from lib import peers
from lib.nodes import ROOT, Nodes, server_path


@peers.with_each(limit_s=180)
def check_random_commands_have_the_same_replies_and_replicas(nodes: Nodes, peer: str):
    done = subprocess.run([sys.executable, ROOT / "tests/differential.py", "--peer", peer,
                           "--server", server_path(), "--commands", "12000"],
                          capture_output=True, text=True, timeout=170)
    assert done.returncode == 0 and "30 passed" in done.stdout, done.stdout[-4000:] + done.stderr
