"""./dev build: configuring and building the presets of CMakePresets.json."""
import json
import os
import subprocess
import sys

from . import arm, packages, toolchain
from .common import BUILD, CPUS, ROOT, DevError, Progress, Tally, reap, run, say
from .schedule import Job

PRESETS = ROOT / "CMakePresets.json"
LOCK = "ninja.lock"  # in the folder of a preset: ./dev up builds in the background


def presets() -> list[str]:
    listed = json.loads(PRESETS.read_text())["configurePresets"]
    return [preset["name"] for preset in listed if not preset.get("hidden")]


def configure(preset: str) -> None:
    if preset not in presets():
        raise DevError(f"no preset {preset}; there are {', '.join(presets())}")
    folder = BUILD / preset
    made_of = folder / "CMakePresets.json"  # a copy: ninja does not notice when a preset changes
    if (folder / "build.ninja").exists() and made_of.exists() and \
            made_of.read_bytes() == PRESETS.read_bytes():
        return
    toolchain.require("g++", "cmake")
    if preset == arm.PRESET:
        arm.prepare()
    if run(["cmake", "--preset", preset, "--fresh"], quiet=True) != 0:
        raise DevError(f"cmake --preset {preset} failed")
    made_of.write_bytes(PRESETS.read_bytes())


def follow(words: list[str], preset: str) -> tuple[int, float]:
    """Runs ninja and reports its progress. The rest of its output is shown only after a failure.
    Returns the exit code and the processor time."""
    progress, said = Progress(), []
    with subprocess.Popen(words, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace",
                          env=os.environ | {"NINJA_STATUS": "step %f of %t: "}) as ninja:
        for line in ninja.stdout or ():
            if line.startswith("step "):
                progress.report(f"building {preset}, {line.partition(':')[0]}")
            else:
                said.append(line)
        ninja.returncode, cpu_seconds = reap(ninja.pid)
    if ninja.returncode != 0:
        say("".join(said)[-8000:])
    return ninja.returncode, cpu_seconds


def build(preset: str, targets: list[str] | None = None, is_quiet: bool = False) -> float:
    """Builds the targets, or everything, of one preset. Returns the processor time, which is
    measured only if ninja does not write to a terminal."""
    configure(preset)
    words = ["flock", f"build/{preset}/{LOCK}", "nice", "ninja", f"-j{CPUS}", "-C",
             f"build/{preset}", *(targets or [])]
    is_shown = sys.stdout.isatty() and not is_quiet
    code, cpu_seconds = (run(words), 0.0) if is_shown else follow(words, preset)
    if code != 0:
        raise DevError(f"the {preset} build failed")
    return cpu_seconds


def job_name(preset: str, group: str) -> str:
    return f"build:{preset} {group}"


def job(preset: str, group: str, targets: list[str]) -> Job:
    """Builds a group of targets, for the jobs that name it in their `after`."""
    def work() -> Tally:
        return Tally(cpu_seconds=build(preset, targets, is_quiet=True))
    return Job(job_name(preset, group), work, f"build:{preset}", cpus=CPUS,
               command=f"./dev build {preset}")


def reconfigure_if_stale(preset: str) -> None:
    """New or vanished source files change the list of tests: let ninja redo the configuration."""
    configure(preset)
    if run(["flock", f"build/{preset}/{LOCK}", "ninja", "-C", f"build/{preset}", "build.ninja"],
           quiet=True) != 0:
        raise DevError(f"configuring {preset} failed")


def build_command(arguments: list[str]) -> None:
    preset = arguments[0] if arguments else "release"
    packages.install("run")
    build(preset, arguments[1:])
    say(f"built {preset}: build/{preset}/bin")
