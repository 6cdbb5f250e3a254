"""Programs of others that builds or tests need and Debian 12 lacks. They come from conda-forge,
through micromamba, and are kept in the user's cache."""
import fcntl
import hashlib
import platform
import shutil
from pathlib import Path

from .common import CACHE, DevError, run, say

PACKAGES = {
    "redis": ["redis-server=8.8"],
    "valkey": ["valkey-server=9.1"],
    "redis-py": ["python=3.11", "redis-py=7.4"],
    "seaweedfs": ["seaweedfs=4.18"],
    "minio": ["minio-server=2025.01.20"],
    "rclone": ["rclone=1.73"],
    "kubernetes": ["kubernetes-server=1.34", "kubernetes-node=1.34", "kubernetes-client=1.34",
                   "coredns", "kubernetes-helm"],
    "cross-compiler": ["gxx_impl_linux-aarch64=15", "fmt=12"],
    "newest": ["gxx=16", "clangxx=23", "cmake", "fmt", "lua=5.1", "yaml-cpp", "openssl", "libcurl",
               "nlohmann_json", "librdkafka", "zstd", "xxhash", "liblzf", "jemalloc", "gtest",
               "gmock", "pugixml", "lz4-c", "simdjson", "re2", "libutf8proc", "libhwy"],
    "vectors": ["python=3.11", "hnswlib=0.8", "faiss-cpu=1.10", "numpy", "scipy", "redisvl=0.16"],
    "g++": [f"gxx_impl_linux-{platform.machine().removeprefix('x86_')}=16"],
    "cmake": ["cmake=4.4"],
    "node": ["nodejs=26"],
}
# ./dev setup leaves these to the long runs that use them, and to toolchain.py.
ON_DEMAND = {"newest", "minio", "rclone", "vectors", "g++", "cmake", "node"}


def can_install() -> bool:
    return shutil.which("micromamba") is not None


def prefix(peer: str) -> Path:
    """Other packages get another folder, so that clones of different commits can share a cache."""
    wanted = hashlib.sha256(" ".join(PACKAGES[peer]).encode()).hexdigest()[:8]
    return CACHE / "peers" / f"{peer}-{wanted}"


def is_installed(peer: str) -> bool:
    return (prefix(peer) / "complete").exists()


def how_to_get(peer: str) -> str:
    return f"it needs {' '.join(PACKAGES[peer])}: put micromamba on the PATH and run ./dev setup"


def install(peer: str) -> None:
    """Does nothing if the peer is there. An installation that was interrupted is begun anew."""
    folder = prefix(peer)
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(folder.parent / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if is_installed(peer):
            return
        say(f"installing {' '.join(PACKAGES[peer])} in {folder}")
        shutil.rmtree(folder, ignore_errors=True)
        # With --quiet, micromamba would not say why it has failed.
        if run(["micromamba", "create", "--yes", "--prefix", folder,
                "--root-prefix", folder.parent / "mamba", "--override-channels",
                "--channel", "conda-forge", *PACKAGES[peer]], timeout_s=1200, quiet=True) != 0:
            raise DevError(f"micromamba could not install {' '.join(PACKAGES[peer])}")
        (folder / "complete").touch()


def provide(peer: str) -> bool:
    """Installs the peer if that is necessary and possible. Returns whether it is there."""
    if not is_installed(peer) and can_install():
        install(peer)
    return is_installed(peer)


def install_all() -> None:
    missing = [peer for peer in PACKAGES if peer not in ON_DEMAND and not is_installed(peer)]
    if missing and not can_install():
        say(f"Tests that need {', '.join(missing)} from conda-forge will be skipped. To run them, "
            "put micromamba on the PATH and run ./dev setup again.")
        return
    for peer in missing:
        install(peer)
