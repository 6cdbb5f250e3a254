"""The archive of the programs, for any Linux with glibc. It has all other libraries that they need,
in lib/banyan, where they look first (cmake/compiler.cmake)."""
import platform
import re
import shutil
import tempfile
from pathlib import Path

from . import image
from .common import ROOT, DevError, run

REDIS_NAMES = {"redis-server": "banyan-server", "redis-sentinel": "banyan-server",
               "redis-check-rdb": "banyan-check", "redis-check-aof": "banyan-check"}
OF_GLIBC = re.compile(r"ld-linux|lib(c|m|dl|rt|pthread|resolv)\.so")
# The relay loads it at run time. The system's copy might need a newer OpenSSL than the archive has.
KAFKA = "librdkafka.so.1"


def add_libraries(root: Path) -> None:
    kafka = Path(image.output_of("g++", f"-print-file-name={KAFKA}").strip())
    needed = {kafka}.union(*map(image.libraries_of, [kafka, *(root / "bin").iterdir()]))
    needed = {library for library in needed if not OF_GLIBC.match(library.name)}
    libraries, licences = root / "lib/banyan", root / "share/doc/banyan/licences"
    for folder in (libraries, licences):
        folder.mkdir(parents=True)
    for library in needed:
        shutil.copy(library, libraries)
    for licence in image.licences_of(needed):
        shutil.copy(licence, licences / licence.parent.name)
    shutil.copytree("/usr/share/common-licenses", licences / "common-licenses")  # they refer to it


def make(build: Path, folder: Path) -> Path:
    name = f"banyan-{image.version()}-linux-{platform.machine()}"
    archive = folder / f"{name}.tar.gz"
    with tempfile.TemporaryDirectory() as parent:
        root = Path(parent) / name
        if run(["cmake", "--install", build, "--prefix", root, "--strip"], quiet=True) != 0:
            raise DevError("cmake could not install the programs for the archive")
        manual = root / "share/doc/banyan"
        shutil.copytree(ROOT / "docs", manual)
        shutil.copytree(ROOT / "examples", manual / "examples")
        shutil.copy(ROOT / "packaging/debian/copyright", manual)
        add_libraries(root)
        for second, program in REDIS_NAMES.items():
            (root / "bin" / second).symlink_to(program)
        if run(["tar", "-czf", archive, "--owner=0", "--group=0", "--mode=a+rX,go-w", "-C", parent,
                name], quiet=True) != 0:
            raise DevError(f"tar could not write {archive}")
    return archive
