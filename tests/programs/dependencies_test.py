"""Only the programs that need libcurl or librdkafka depend on them."""
import subprocess
from pathlib import Path

from lib.nodes import Nodes, Skip, server_path


def built(name: str) -> Path:
    path = server_path().parent / name
    if not path.exists():
        raise Skip(f"{name} is not built")
    return path


def linked_libraries(program: Path) -> str:
    return subprocess.run(["ldd", program], capture_output=True, text=True, check=True).stdout


def has_libcurl(program: Path) -> bool:
    """Whether the program is linked with libcurl, directly or not, or has code that calls it."""
    return "libcurl" in linked_libraries(program) or b"curl_multi_" in program.read_bytes()


def test_the_server_neither_links_nor_loads_libcurl(nodes: Nodes):
    assert not has_libcurl(server_path())
    mapped = Path(f"/proc/{nodes.banyan().pid}/maps").read_text()
    assert "libc.so" in mapped and "libcurl" not in mapped, mapped


def test_the_proxy_does_not_link_libcurl(nodes: Nodes):
    assert not has_libcurl(built("banyan-proxy"))


def test_the_client_library_does_not_link_libcurl(nodes: Nodes):
    assert not has_libcurl(built("banyan-client-driver"))


def test_the_dashboard_links_libcurl(nodes: Nodes):
    """This also shows that has_libcurl() can detect the library."""
    assert has_libcurl(built("banyan-dashboard"))


def test_the_relay_does_not_link_librdkafka(nodes: Nodes):
    assert "librdkafka" not in linked_libraries(built("banyan-relay"))
