#!/usr/bin/env python3
"""Whether one serial order explains all that a server with several workers answers: banyan-history
(sim/history/history_load.h) asks and judges, this starts the server, anew whenever it was told to
end."""
import argparse
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))

from lib.nodes import Node, Nodes, Skip, server_path

TROUBLES = "listen,block,rename,flush,swap,silence,pause,role,kill,unblock,shutdown"


def judge(node: Node, seconds: float, seed: int, troubles: str) -> str:
    """What no serial order explains; empty when all has one."""
    program = server_path().with_name("banyan-history")
    if not program.exists():
        raise Skip("banyan-history is not built")
    record = node.folder / "history"
    judging = subprocess.Popen(
        [program, str(node.port), "--seconds", str(int(seconds)), "--seed", str(seed),
         "--troubles", troubles, "--record", record], stdout=subprocess.PIPE, text=True)
    while judging.poll() is None:
        if not node.is_running():
            assert node.process.returncode == 0, f"the server ended with {node.process.returncode}"
            node.start()
        time.sleep(0.02)
    said = judging.stdout.read()
    assert judging.returncode in (0, 1), f"the judge ended with {judging.returncode}: {said}"
    print(said.splitlines()[-1])
    return said if judging.returncode else ""


def main() -> int:
    arguments = argparse.ArgumentParser(prog="./dev history", description=__doc__,
                                        epilog="./dev history quorum and ./dev history sites are "
                                               "selections of ./dev chaos.")
    arguments.add_argument("--minutes", type=float, default=1)
    arguments.add_argument("--threads", type=int, default=4)
    arguments.add_argument("--seed", type=int, default=int(time.time()))
    arguments.add_argument("--troubles", default=TROUBLES, help=f"some of {TROUBLES}")
    arguments.add_argument("--record", type=Path, help="a file for a history without an order")
    options = arguments.parse_args()
    nodes = Nodes()
    try:
        node = nodes.banyan(threads=options.threads)
        said = judge(node, options.minutes * 60, options.seed, options.troubles)
        if said and options.record:
            options.record.write_bytes((node.folder / "history").read_bytes())
        print(said or f"seed {options.seed}: one order explains all answers")
        return 1 if said else 0
    finally:
        nodes.close()


if __name__ == "__main__":
    sys.exit(main())
