"""What the disk has changed in the journal of a site reaches no other site, key or snapshot."""
import os
from contextlib import suppress
from pathlib import Path

from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.trouble import run
from lib.wait import wait_until

# The files of the journal have no names, and the server closes them once they are mapped. This
# library keeps a descriptor of each, through which the test can reach them.
KEEP_OPEN = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sys/stat.h>
#include <unistd.h>
int fdatasync(int file) {
  struct stat status;
  if (fstat(file, &status) == 0 && status.st_nlink == 0 && dup(file) < 0) return -1;
  return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(file);
}
"""
VALUE = b"x" * 10_000 + b"precious" + b"x" * 10_000


def fill(node: Node) -> None:
    node.client().pipeline([("SET", f"filler:{key}", "f" * 2000) for key in range(500)])


def index_bytes(node: Node) -> int:
    return int(node.info("active")["active_index_bytes"])


def change_one_byte(node: Node) -> bool:
    for link in Path(f"/proc/{node.pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            if os.readlink(link).endswith("(deleted)"):
                with link.open("r+b") as file:
                    if (offset := file.read().find(b"precious")) >= 0:
                        return os.pwrite(file.fileno(), b"P", offset) == 1
    return False


def sites_with_damage(nodes: Nodes) -> Sites:
    """The sites are cut off, and the disk of the first has changed the value of `key`."""
    source, library = nodes.folder / "keep.c", nodes.folder / "keep.so"
    source.write_text(KEEP_OPEN)
    run("gcc", "-shared", "-fPIC", "-o", library, source, "-ldl")
    os.environ["LD_PRELOAD"] = f"{library} {os.environ.get('LD_PRELOAD', '')}"
    sites = Sites(nodes, active_backlog_size="64kb", appendonly="yes")
    ams = sites.nodes[0]
    sites.cut()
    fill(ams)
    ams.call("SET", "key", VALUE)
    fill(ams)
    # The index is built once the writes span a second, and that would find the damage first.
    wait_until(lambda: ams.call("SET", "last", 1) and index_bytes(ams) > 0, "the index is begun")
    begun = int(ams.call("TIME")[0])
    wait_until(lambda: int(ams.call("TIME")[0]) > begun + 1, "it is later")
    ams.call("SET", "last", 1)
    wait_until(lambda: index_bytes(ams) == index_bytes(ams), "the index is complete")
    wait_until(lambda: change_one_byte(ams), "the value is on disk")
    return sites


def check_exit_and_recovery(sites: Sites, value: bytes) -> None:
    ams = sites.nodes[0]
    wait_until(lambda: not ams.is_running(), "the server exits")
    assert ams.stop() == 1
    assert "The journal of this site is damaged" in ams.log()
    ams.start()
    sites.mend()
    sites.wait_equal()
    assert [node.call("GET", "key") for node in sites.nodes] == [value, value]
    assert "+peer-exchange" not in ams.log()


def test_a_damaged_write_is_not_sent(nodes: Nodes):
    sites = sites_with_damage(nodes)
    sites.doors["fra", "ams"].resume()
    check_exit_and_recovery(sites, VALUE)


def test_a_damaged_write_is_not_merged(nodes: Nodes):
    sites = sites_with_damage(nodes)
    sites.nodes[1].call("SET", "key", "later")
    sites.doors["ams", "fra"].resume()
    check_exit_and_recovery(sites, b"later")


def test_a_damaged_write_is_not_saved(nodes: Nodes):
    sites = sites_with_damage(nodes)
    sites.nodes[0].client().send("BGSAVE")
    check_exit_and_recovery(sites, VALUE)
    assert not (sites.nodes[0].folder / "dump.rdb").exists()
