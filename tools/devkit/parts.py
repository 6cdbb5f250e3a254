"""The parts of the test suite, and the jobs of which each consists at a given size."""
import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from functools import cache, partial
from pathlib import Path

from . import arm, builds, checks, debian, graph, npm, pages, process_tests, programs
from .common import (BUILD, CPUS, ROOT, TIMED_OUT, Tally, count_crash, failure, run, run_counted,
                     verdict, watch)
from .process_tests import ProcessTest
from .schedule import Job, Lane

UNIT_LIMIT_S, RUNNER_LIMIT_S = 1800, 3600  # only to end what hangs, also on a slow machine
UNIT_PRESETS = {"asan": "asan", "unit": "checked", "tsan": "tsan", "quick": "release",
                "arm": arm.PRESET}
SANITIZER_OPTIONS = {
    "ASAN_OPTIONS": "detect_stack_use_after_return=1:strict_string_checks=1",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
    "TSAN_OPTIONS": "halt_on_error=1:second_deadlock_stack=1",
}
# What the tests with whole programs start. `banyan-installed` is all that users get.
PROGRAMS = ["banyan-installed", "banyan-history", "banyan-places", "banyan-client-driver",
            "banyan-filtered-cache",
            "banyan-voting-model", pages.RENDERER]
DIFFERENTIAL_ROUNDS, ROUND_COMMANDS = 7500, 400  # as tests/differential.py has them
MUTATIONS, FEW_MUTATIONS = 20_000, 2_000  # of each fuzz target; few for --rest and --changed
SHARES = 20  # a short run takes one of so many parts of the seeds


def share_of(count: int, number: int) -> range:
    return range(count * number // SHARES + 1, count * (number + 1) // SHARES + 1)


@dataclass(frozen=True)
class Size:
    is_full: bool = False     # all seeds; otherwise one share of them
    seeds: str | None = None  # of each world, whatever is_full says
    filter: str = ""
    rewrite: str | None = None
    process_tests: set[str] | None = None  # by their titles; None: all
    worlds: set[str] | None = None
    targets: set[str] | None = None  # of transcripts
    share: int = 0  # always the first in ./dev test, so that the same code gets the same verdict
    mutations: int = MUTATIONS

    def takes_world(self, world: str) -> bool:
        return self.worlds is None or world in self.worlds

    def takes(self, test: ProcessTest) -> bool:
        return self.filter in test.title and (self.process_tests is None
                                              or test.title in self.process_tests)

    def seeds_of(self, count: int) -> range:
        """Of the seeds from 1 to count."""
        return range(1, count + 1) if self.is_full else share_of(count, self.share)

    def environment(self) -> dict[str, str]:
        """src/base/seeds_for_test.h and tests/lib/seeds.py read the share. A fifth of
        ASan's time goes into noting where each block was allocated, which only its report uses."""
        if self.is_full:
            return SANITIZER_OPTIONS
        return SANITIZER_OPTIONS | {
            "BANYAN_SEED_SHARE": f"{self.share}/{SHARES}",
            "ASAN_OPTIONS": SANITIZER_OPTIONS["ASAN_OPTIONS"] + ":malloc_context_size=2"}


@dataclass
class Builds:
    """Collects what the jobs need built. A group is built by one run of ninja, and the groups in
    the order of ORDER: first the one for which the longest work waits."""
    groups: dict[tuple[str, str], set[str]] = field(default_factory=dict)
    needs_npm: bool = False
    ORDER = ["checked programs", "release programs", "asan server", "asan tests", "checked sim",
             "checked tests"]

    def need(self, preset: str, group: str, targets: Iterable[str]) -> tuple[str, ...]:
        self.groups.setdefault((preset, group), set()).update(targets)
        return (builds.job_name(preset, group),)

    def need_packages_of(self, test: ProcessTest) -> tuple[str, ...]:
        if npm.PROGRAM not in test.programs:
            return ()
        self.needs_npm = True
        return (npm.JOB,)

    def jobs(self) -> list[Job]:
        def rank(key: tuple[str, str]) -> int:
            return [*self.ORDER, " ".join(key)].index(" ".join(key))
        made = [builds.job(*key, sorted(self.groups[key])) for key in sorted(self.groups, key=rank)]
        return [npm.job(), *made] if self.needs_npm else made


@dataclass(frozen=True)
class Part:
    name: str
    jobs: Callable[[Size, Builds], list[Job]]
    program: str = ""  # of unit tests, or a fuzz target


@cache
def sanitizer_prefix() -> list[str]:
    """Some kernels scatter a process's memory more widely than the sanitizers can bear."""
    fixed = ["setarch", "-R"]
    return fixed if subprocess.run([*fixed, "true"], capture_output=True).returncode == 0 else []


def server(preset: str) -> Path:
    return (arm.EMULATED if preset == arm.PRESET else BUILD / preset / "bin") / "banyan-server"


def uses_the_kernel(*sources: Path) -> bool:
    """Whether the unit tests in these files have real sockets, files or clocks, and therefore
    deadlines."""
    return any(path.parent in (ROOT / "src/os", ROOT / "src/net", ROOT / "src/library")
               for path in graph.files_of(*sources))


def read_gtest(report: Path, prefix: str, folder: Path = ROOT) -> Tally:
    """`folder` is where the program was compiled: the report may name files relative to it."""
    tally = Tally()
    for group in json.loads(report.read_text())["testsuites"]:
        for test in group["testsuite"]:
            name = f"{group['name']}.{test['name']}"
            if test.get("failures"):
                source = (folder / test.get("file", "")).resolve()
                tally.add(failure(prefix + name,
                                  "\n".join(each["failure"] for each in test["failures"]), name,
                                  source.is_file() and uses_the_kernel(source)))
            elif test["result"] == "SKIPPED":
                tally.skipped += 1
                continue
            elif test["result"] == "COMPLETED":
                tally.passed += 1
            else:
                continue
            tally.tests[name] = float(test.get("time", "0").rstrip("s"))
    return tally


def gtest_filter(kind: str, program: str, size: Size) -> str:
    """The tests of the world key_migration are called KeyMigration..."""
    its_share = worlds()
    if kind == "asan" and not size.is_full:
        its_share = [its_share[size.share % len(its_share)]]
    left_out = [f"{world.title().replace('_', '')}*" for world in worlds() if program == "sim_test"
                and not (size.takes_world(world) and world in its_share)]
    return f"*{size.filter}*" + (f"-{':'.join(left_out)}" if left_out else "")


def graph_for(kind: str) -> graph.Graph:
    """The short run must work without the compiler that the preset `lint` needs."""
    return graph.load("release") if kind == "quick" else graph.load()


def run_unit(kind: str, program: str, size: Size, case: str = "") -> Tally:
    built = BUILD / UNIT_PRESETS[kind]
    with tempfile.TemporaryDirectory(prefix="banyan-unit-") as folder:
        report = Path(folder) / "report.json"
        words = [*(arm.EMULATOR if kind == "arm" else sanitizer_prefix()), built / "bin" / program,
                 f"--gtest_output=json:{report}", "--gtest_brief=1",
                 f"--gtest_filter={case or gtest_filter(kind, program, size)}"]
        ended = watch(words, UNIT_LIMIT_S, os.environ | size.environment())
        tally = read_gtest(report, f"{kind}:", built) if report.exists() else Tally()
    if ended.code != 0 and not tally.failed:
        has_hung = ended.code == TIMED_OUT and uses_the_kernel(*graph_for(kind).own_units(program))
        tally.add(failure(f"{kind}:{program} (exit code {ended.code})", ended.output,
                          may_be_flaky=has_hung))
    count_crash(tally, f"{kind}:{program}", ended)
    tally.remarks = [ended.output[-8000:]] if tally.failed else []
    tally.cpu_seconds = ended.cpu_seconds
    return tally


def unit_part(kind: str, program: str) -> Part:
    name = f"{kind}:{program.removesuffix('_test')}"

    def jobs(size: Size, needs: Builds) -> list[Job]:
        work, sources = partial(run_unit, kind, program, size), graph_for(kind).own_units(program)
        return [Job(name, work, run_case=work,
                    lane=Lane.waiting if uses_the_kernel(*sources) else Lane.computing,
                    after=needs.need(UNIT_PRESETS[kind], "tests", [program]),
                    guess_s=len(graph_for(kind).units(program)))]
    return Part(name, jobs, program)


def run_fuzzer(name: str, target: str, size: Size) -> Tally:
    """The kept corpus and a fixed number of mutations of it, the same ones each time. libFuzzer
    adds what it learns to the first folder, which is thrown away."""
    with tempfile.TemporaryDirectory(prefix="banyan-fuzz-") as folder:
        seconds = 30 * size.mutations // FEW_MUTATIONS  # two targets are slow enough to reach it
        words = programs.fuzzer_words("asan", target, [folder, "-seed=1", f"-runs={size.mutations}",
                                                       f"-max_total_time={seconds}"])
        ended = watch([*sanitizer_prefix(), *words], UNIT_LIMIT_S, os.environ | size.environment())
    tally = failure(name, ended.output[-8000:]) if ended.code else Tally(passed=1)
    tally.tests[name] = 0
    tally.cpu_seconds = ended.cpu_seconds
    return tally


def fuzz_part(target: str) -> Part:
    name, program = f"fuzz:{target}", f"{target}_fuzz"

    def jobs(size: Size, needs: Builds) -> list[Job]:
        return [Job(name, partial(run_fuzzer, name, target, size), lane=Lane.waiting,
                    after=needs.need("asan", "fuzzers", [program]))]
    return Part(name, jobs, program)


def run_runner(name: str, words: list, size: Size) -> Tally:
    return run_counted([*sanitizer_prefix(), sys.executable, *words], name, RUNNER_LIMIT_S,
                       os.environ | size.environment())


def runner_job(name: str, part: str, words: list, after: tuple[str, ...], size: Size) -> Job:
    return Job(name, partial(run_runner, name, words, size), part, Lane.waiting, after, guess_s=60)


def transcript_job(name: str, part: str, words: list, after: tuple[str, ...], size: Size) -> Job:
    """Its cases are files, because the later parts of a transcript build on the earlier ones."""
    def run_file(file: str) -> Tally:
        return run_runner(name, [*words, "--jobs", 1, ROOT / "tests/commands" / file], size)
    return replace(runner_job(name, part, words, after, size), run_case=run_file)


def needs_server(preset: str, needs: Builds) -> tuple[str, ...]:
    if preset not in ("asan", "tsan"):
        return needs.need(preset, "programs", ["banyan-server", "banyan-proxy"])
    return needs.need(preset, "server", ["banyan-server"])


def transcript_part(name: str, preset: str, targets: list[str]) -> Part:
    def jobs(size: Size, needs: Builds) -> list[Job]:
        words = ["tests/transcripts.py", "--server", server(preset), "--filter", size.filter]
        if size.rewrite and name != "transcripts":
            return []
        if size.rewrite:
            return [transcript_job(name, name, [*words, "--rewrite", size.rewrite],
                                   needs_server(preset, needs), size)]
        return [transcript_job(f"{name} on {target}", name, [*words, "--target", target],
                               needs_server(preset, needs), size)
                for target in targets if size.targets is None or target in size.targets]
    return Part(name, jobs)


def process_part(name: str, preset: str, is_interop: bool) -> Part:
    def jobs(size: Size, needs: Builds) -> list[Job]:
        env = {"BANYAN_SERVER": str(server(preset))} | size.environment()
        made = [process_tests.job_of(test, name, env, needs.need(preset, "programs", PROGRAMS) +
                                     needs.need_packages_of(test))
                for test in all_process_tests()
                if (test.area == "interop") == is_interop and size.takes(test)]
        for job in made if preset != "checked" else []:
            job.name += f" ({preset})"
        return made
    return Part(name, jobs)


@cache
def all_process_tests() -> list[ProcessTest]:
    return process_tests.discover(sorted(ROOT.glob("tests/*/*_test.py")))


def differential_part(name: str, preset: str, rounds: int, *options: str) -> Part:
    def jobs(size: Size, needs: Builds) -> list[Job]:
        seeds = size.seeds_of(rounds)
        words = ["tests/differential.py", "--server", server(preset), "--seed", seeds.start,
                 "--commands", len(seeds) * ROUND_COMMANDS, *options]
        return [runner_job(f"{name}, {len(seeds)} rounds", name, words,
                           needs_server(preset, needs), size)]
    return Part(name, jobs)


def worlds() -> list[str]:
    return re.findall(r'\.name = "(\w+)"', (ROOT / "sim/worlds/registry.cc").read_text())


def run_world(name: str, world: str, seeds: str, *variables: str) -> Tally:
    ended = watch(["env", *variables, BUILD / "checked/bin/banyan-sim", world, "--seeds", seeds],
                  RUNNER_LIMIT_S)
    tally = failure(name, ended.output) if ended.code else Tally(passed=1)
    tally.tests[name] = 0
    tally.remarks = [ended.output[-8000:] if tally.failed else f"      seeds {seeds}"]
    tally.cpu_seconds = ended.cpu_seconds
    return tally


def run_search(mode: str, depth: int) -> Tally:
    name = f"sim search {mode}"
    ended = watch([BUILD / "checked/bin/banyan-sim", "search", mode, depth], depth * RUNNER_LIMIT_S)
    tally = failure(name, ended.output) if ended.code else Tally(passed=1)
    tally.tests[name] = 0
    tally.remarks = [ended.output[-8000:] if tally.failed else f"      {ended.output.strip()}"]
    tally.cpu_seconds = ended.cpu_seconds
    return tally


def search_jobs(size: Size, needs: Builds) -> list[Job]:
    """Each further event makes a search about nine times as long."""
    if size.filter not in "histories" or not size.takes_world("histories"):
        return []
    depth = (5 if "BANYAN_SOAK" in os.environ else 4) if size.is_full else 2
    return [Job(f"sim search {mode}", partial(run_search, mode, depth), "sim",
                after=needs.need("checked", "sim", ["banyan-sim"]), guess_s=10,
                command=f"./dev sim histories --search {mode} {depth}")
            for mode in (programs.ALL_SEARCHES if size.is_full else programs.SEARCHES)]


def sim_jobs(size: Size, needs: Builds) -> list[Job]:
    jobs = []
    runs: list[tuple[str, str, int, list[str]]] = [
        (f"sim {world}", world, programs.FEWER_SEEDS.get(world, programs.SIM_SEEDS), [])
        for world in worlds()]
    runs += [(f"sim {world} on disk", world, 20, ["BANYAN_SIM_ON_DISK=1"])
             for world in programs.WORLDS_ON_DISK]
    for name, world, count, variables in runs:
        its = size.seeds_of(count)
        seeds = size.seeds or f"{its[0]}..{its[-1]}"
        if size.filter in world and size.takes_world(world):
            jobs.append(Job(name, partial(run_world, name, world, seeds, *variables), "sim",
                            after=needs.need("checked", "sim", ["banyan-sim"]), guess_s=30,
                            command=" ".join([*variables, f"./dev sim {world} --seeds {seeds}"])))
    return jobs + search_jobs(size, needs)


def check_part(name: str, changed: list[str] | None) -> Part:
    def jobs(_: Size, needs: Builds) -> list[Job]:
        after = needs.need(pages.PRESET, "programs", [pages.RENDERER]) if name == "pages" else ()
        return checks.check_jobs([name], changed, after)
    return Part(f"check:{name}", jobs)


def build_part(name: str, preset: str, group: str, targets: list[str]) -> Part:
    """Compiles what no test of the run needs, so that nothing goes unbuilt."""
    def jobs(_: Size, needs: Builds) -> list[Job]:
        needs.need(preset, group, targets)
        return []
    return Part(name, jobs)


def benchmarks() -> list[str]:
    return [name for name in graph.load().programs()
            if graph.load().own_folders(name) == {ROOT / "bench"}]


def mutants_jobs(size: Size, _: Builds) -> list[Job]:
    words = [sys.executable, "sim/mutants/run.py", size.filter, "--jobs", CPUS]
    return [Job("mutants", lambda: verdict("mutants", run(words) == 0), cpus=CPUS)]


def proofs_jobs(size: Size, _: Builds) -> list[Job]:
    return [Job("proofs", partial(debian.prove, size.filter), lane=Lane.last,
                run_case=debian.prove)]


def all_parts(changed: list[str] | None) -> list[Part]:
    """`changed`: the files for clang-tidy; None for all."""
    return [
        *(check_part(name, changed) for name in checks.NAMES),
        build_part("build:release", "release", "programs", ["banyan-installed"]),
        build_part("build:benchmarks", "checked", "benchmarks", benchmarks()),
        *(unit_part(kind, program) for kind in ("asan", "unit", "tsan")
          for program in graph.load().unit_tests()),
        *map(fuzz_part, programs.fuzz_targets()),
        transcript_part("transcripts", "checked", ["banyan", "disk", "proxy", "redis"]),
        transcript_part("transcripts-asan", "asan", ["banyan"]),
        transcript_part("transcripts-tsan", "tsan", ["banyan-4"]),
        process_part("processes", "checked", is_interop=False),
        process_part("interop", "checked", is_interop=True),
        process_part("release-processes", "release", is_interop=False),
        process_part("release-interop", "release", is_interop=True),
        differential_part("differential", "checked", DIFFERENTIAL_ROUNDS),
        differential_part("asan-differential", "asan", DIFFERENTIAL_ROUNDS // 10),
        differential_part("disk-differential", "checked", DIFFERENTIAL_ROUNDS // 20, "--on-disk"),
        Part("sim", sim_jobs),
        Part("mutants", mutants_jobs),
        Part("proofs", proofs_jobs),
    ]
