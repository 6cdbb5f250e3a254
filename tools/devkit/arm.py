"""The preset `arm`: Debian's libraries for 64-bit ARM, and the emulator that runs the programs."""
import os
import shlex
import shutil
import tempfile
from pathlib import Path

from . import packages, peers
from .common import BUILD, DevError, run, say

PRESET, COMPILER = "arm", "cross-compiler"
SYSROOT = BUILD / "arm-root"  # cmake/aarch64.cmake names it and the emulator too
EMULATOR = ["qemu-aarch64", "-cpu", "neoverse-n1", "-L", str(SYSROOT)]
EMULATED = BUILD / PRESET / "emulated"  # a script for each program, which tests start in its place


def download(names: list[str], folder: Path) -> list[Path]:
    """Fetches the packages and all that they depend on. apt keeps its state in the folder, so it
    needs no root and leaves the machine's own architectures alone."""
    for name in ("lists", "archives"):
        (folder / name / "partial").mkdir(parents=True)
    (folder / "status").touch()
    settings = {"APT::Architecture": "arm64", "APT::Architectures": "arm64", "Dir::State": folder,
                "Dir::State::status": folder / "status", "Dir::Cache": folder}
    apt = ["apt-get", *(f"-o{name}={value}" for name, value in settings.items())]
    for words in (["update"], ["install", "-y", "-d", "--no-install-recommends", *names]):
        if run([*apt, *words], quiet=True) != 0:
            raise DevError("apt could not download the libraries for ARM")
    return sorted(folder.glob("archives/*.deb"))


def unpack_libraries() -> None:
    names = [name for name in packages.section("run") if name.endswith("-dev")] + ["libc6-dev"]
    listed = SYSROOT / "packages"
    if listed.exists() and listed.read_text().split() == names:
        return
    say(f"unpacking the libraries for ARM in {SYSROOT}")
    shutil.rmtree(SYSROOT, ignore_errors=True)
    (SYSROOT / "usr/lib").mkdir(parents=True)
    with tempfile.TemporaryDirectory() as folder:
        for package in download(names, Path(folder)):
            if run(["dpkg-deb", "--extract", package, SYSROOT], quiet=True) != 0:
                raise DevError(f"{package.name} could not be unpacked")
    if not (SYSROOT / "lib").exists():
        (SYSROOT / "lib").symlink_to("usr/lib")
    for link in list(SYSROOT.rglob("*.so*")):
        if link.is_symlink() and (target := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(SYSROOT / target.relative_to("/"), link.parent))
    listed.write_text("\n".join(names))


def prepare() -> None:
    packages.install("run", "arm")
    if not peers.provide(COMPILER):
        raise DevError(peers.how_to_get(COMPILER))
    unpack_libraries()
    (SYSROOT / "compiler").unlink(missing_ok=True)
    (SYSROOT / "compiler").symlink_to(peers.prefix(COMPILER))
    EMULATED.mkdir(parents=True, exist_ok=True)
    for name in ("banyan-server", "banyan-proxy", "banyan-check"):
        command = shlex.join([*EMULATOR, str(BUILD / PRESET / "bin" / name)])
        (EMULATED / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        (EMULATED / name).chmod(0o755)
