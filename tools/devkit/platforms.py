"""The parts of ./dev test --all that make whole builds for ARM and with the newest compilers."""
import shutil
import tempfile
from dataclasses import replace
from functools import partial
from pathlib import Path

from . import arm, graph, parts, peers
from .common import BUILD, CPUS, Tally, run, verdict
from .parts import Builds, Part, Size
from .schedule import Job, Lane

TWIN_COMMANDS = 200_000


def arm_unit_jobs(size: Size, needs: Builds) -> list[Job]:
    """The emulator is too slow for more than one share of the seeds."""
    return [replace(job, part="arm-units", command="") for program in graph.load().unit_tests()
            for job in parts.unit_part("arm", program).jobs(replace(size, is_full=False), needs)]


def arm_twin_jobs(size: Size, needs: Builds) -> list[Job]:
    words = ["tests/differential.py", "--server", parts.server("release"),
             "--twin", parts.server(arm.PRESET), "--commands", TWIN_COMMANDS]
    after = parts.needs_server("release", needs) + parts.needs_server(arm.PRESET, needs)
    return [parts.runner_job("arm-differential", "arm-differential", words, after, size)]


def build_plainly(name: str, compiler: str) -> Tally:
    """The steps of docs/start/platforms.md, with CMake and the libraries from conda-forge too.
    It lacks libstemmer, so that is the system's, without the system's other headers."""
    if not peers.provide("newest"):
        return Tally(skipped=1, remarks=[peers.how_to_get("newest")])
    tools, folder = peers.prefix("newest") / "bin", BUILD / name
    (folder / "stemmer").mkdir(parents=True, exist_ok=True)
    for file in (Path("/usr/include/libstemmer.h"), *Path("/usr/lib").glob("*/libstemmer.a")):
        shutil.copy(file, folder / "stemmer")
    with tempfile.TemporaryDirectory() as prefix:
        steps: list[list[object]] = [
            [tools / "cmake", "-B", folder, f"-DCMAKE_CXX_COMPILER={tools / compiler}",
             f"-DCMAKE_PREFIX_PATH={tools.parent};{folder / 'stemmer'}"],
            [tools / "cmake", "--build", folder, "-j", CPUS],
            [tools / "ctest", "--test-dir", folder, "-j", CPUS, "--output-on-failure"],
            [tools / "cmake", "--install", folder, "--prefix", prefix],
            ["tests/transcripts.py", "--server", f"{prefix}/bin/banyan-server", "--target=banyan"]]
        return verdict(name, all(run(step, quiet=True) == 0 for step in steps))


def newest_part(name: str, compiler: str) -> Part:
    work = partial(build_plainly, name, compiler)
    return Part(name, lambda *_: [Job(name, work, lane=Lane.last)])


PARTS = [
    parts.build_part("arm-build", arm.PRESET, "everything", ["all"]),
    Part("arm-units", arm_unit_jobs),
    parts.transcript_part("arm-transcripts", arm.PRESET, ["banyan", "proxy"]),
    Part("arm-differential", arm_twin_jobs),
    newest_part("newest-gcc", "g++"),
    newest_part("newest-clang", "clang++"),
]
