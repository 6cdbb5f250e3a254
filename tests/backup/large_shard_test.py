"""A shard that is larger than the memory of the program that restores it, and of the target."""
import subprocess

from backup.ledger import url
from lib.backup import Destination, Recorder, backup_path
from lib.container import limited_group
from lib.data_disk import MB, check, fill, start
from lib.nodes import Nodes

KEYS = range(40_000)  # 160 MB


def test_a_shard_with_a_log_is_restored_in_little_memory(nodes: Nodes):
    source, target = (start(nodes, data_disk_size="400mb") for _ in range(2))
    fill(source, KEYS)
    destination = Destination(nodes)
    recorder = Recorder(destination, url(source), "--segment-seconds", 1)
    recorder.wait_stored()
    fill(source, KEYS[::50], 1)
    recorder.wait_stored()
    recorder.stop()
    with limited_group(nodes, 128 * MB) as inside:
        done = subprocess.run([inside(backup_path()), "restore", destination.place, "--into",
                               url(target)], capture_output=True, text=True, timeout=200)
    assert done.returncode == 0, done
    check(target, KEYS[::50], 1)
    check(target, KEYS[1::50])
    assert target.call("DBSIZE") == len(KEYS)


def test_values_that_cannot_move_to_the_disk_of_the_target_must_fit_into_its_memory(nodes: Nodes):
    source, target = nodes.banyan(enable_debug_command="yes"), start(nodes)
    source.call("DEBUG", "POPULATE", 80_000, "key", 200)
    destination = Destination(nodes)
    destination.succeed("create", url(source))
    assert "left below its maxmemory" in destination.fail("restore", "--into", url(target))
    assert target.call("DBSIZE") == 0


test_values_that_cannot_move_to_the_disk_of_the_target_must_fit_into_its_memory.needs_disk = True
test_a_shard_with_a_log_is_restored_in_little_memory.limit_s = 240
test_a_shard_with_a_log_is_restored_in_little_memory.needs_disk = True
