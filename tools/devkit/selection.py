"""Which parts and tests a run of ./dev test takes, and what it says about the others."""
import tomllib
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from . import durations, graph, parts
from .changes import Change
from .common import ROOT
from .parts import Part
from .process_tests import BROWSER, ProcessTest

ONLY_IN_ALL = ("unit:", "release-", "asan-", "mutants", "proofs", "arm-", "newest-")
# The tests of the simulated worlds run whole servers, ten times slower under ASan. All of them run
# without it, and under ASan only one world, which the share of the seeds chooses.
WORLD_TESTS = "unit:sim"
# Each of these compiles or parses the source once more, for which continuous integration has no
# time. asan:sim alone needs the worlds in the build `asan`.
ONLY_IN_FULL = ("tsan:", "transcripts-tsan", "check:portable", "asan:sim")
# A process test is *long* if it uses a browser, or if tests/durations.json gives it this much
# processor time. About a ninth of the tests are long, and they take two thirds of the time.
LONG_CPU_SECONDS = 4
PAGE_TEST = "dashboard_test.test_the_page_in_a_browser"  # the one that stands for the others
NODE, COMMANDS = ROOT / "src/node", ROOT / "src/commands"
TRANSCRIPT_FILES = ("tests/commands/", "tests/lib/", "tests/transcripts.py")
BUILD_FILES = ("CMakeLists.txt", "CMakePresets.json", ".cmake")
# Everything sends commands, so the graph would take every test for a change to one family of them.
# These areas are the ones that test the commands themselves, or their replay in a restore.
FAMILY_AREAS = {"data", "scripts", "backup"}
# These areas start programs through ./dev, `banyan` or the installation, where no graph sees it.
# They run when any program has changed, but for those of SHORT_NAMES only if the name of the test
# says so, or if it is about ALL_PROGRAMS.
INDIRECT_AREAS = {"programs", "packages"}
SHORT_NAMES = {"banyan-proxy": "prox"}
ALL_PROGRAMS = {"manual_test", "dependencies_test", "install_test"}
# Files that tests read or run, but that are neither compiled nor imported.
DATA = {"docs/proxy/applications.md": {"proxy"}, "tests/guides/": {"guides"},
        "web/": {"dashboard"}, "packaging/": {"packages", "proxy"}, "dev": {"programs"},
        "tools/devkit/": {"programs"}, "tools/install": {"programs"},
        "tests/clients/": {"interop", "proxy", "chaos"}, "tests/chaos/": {"chaos", "quorum"},
        "docs/availability/promises.md": {"chaos"}, "examples/": {"deploy", "programs"},
        "examples/clients/": {"guides"}}


@dataclass
class Selection:
    parts: list[Part] = field(default_factory=list)
    process_tests: set[str] | None = None  # by their titles; None: all
    worlds: set[str] | None = None
    targets: set[str] | None = None  # of transcripts
    not_run: list[str] = field(default_factory=list)  # sentences for the report


class Impact:
    """What a change reaches, by the graph of the build."""

    def __init__(self, change: Change) -> None:
        self.names, self.has_rewording = change.files, bool(change.reworded)
        self.files = {ROOT / name for name in change.files}
        self.sources = {path for path in self.files if path.suffix in (".cc", ".h", ".inc")}
        self.data = {path for path in self.files - self.sources if path.suffix != ".py"}
        self.changes_build = any(name.endswith(BUILD_FILES) for name in self.names)

    def has(self, *prefixes: str) -> bool:
        return any(name.startswith(prefixes) for name in self.names)

    def reaches(self, program: str) -> bool:
        if self.changes_build:
            return True
        inside = graph.load().files(program) if self.sources else set()
        gone = {path.parent for path in self.sources if not path.exists()}
        return bool(inside & self.sources or gone and gone & {path.parent for path in inside})

    def reaches_world(self, world: str) -> bool:
        """All worlds are in one program, so this goes by the folders that each of them uses."""
        if self.changes_build or self.has("sim/"):
            return True
        if self.is_in_command_families:
            return False
        sources = [path for path in ROOT.glob("sim/worlds/**/*_world.cc")
                   if path.stem == f"{world}_world" or f"run_{world}_world(" in path.read_text()]
        used = graph.folders_used_by(min(sources, key=lambda path: path.stem != f"{world}_world"))
        return any(path.parent in used for path in self.sources if not path.stem.endswith("_test"))

    def has_changed_folder_of(self, program: str) -> bool:
        """Whether a source has changed in a folder that this program of unit tests is about."""
        folders = graph.load().own_folders(program)
        is_of_node = any(folder.is_relative_to(NODE) for folder in folders)  # with all subfolders
        return any(path.parent in folders or is_of_node and path.is_relative_to(NODE)
                   for path in self.sources)

    def reaches_only_commands_of(self, program: str) -> bool:
        """Whether all that reaches the program lies in subfolders of src/commands."""
        reaching = self.sources & graph.load().files(program)
        return bool(reaching) and not self.changes_build and \
            all(path.parent.parent == COMMANDS for path in reaching)

    @cached_property
    def is_in_command_families(self) -> bool:
        return self.reaches_only_commands_of("banyan-server")


def has_threads(folder: Path) -> bool:
    kinds = tomllib.loads((ROOT / "tools/layers.toml").read_text())["kinds"]
    return any(folder.is_relative_to(ROOT / "src" / name) for name in kinds["threads"])


def is_threaded(part: Part) -> bool:
    """Whether TSan has something to see in these unit tests."""
    return any(map(has_threads, graph.load().own_folders(part.program)))


def is_about_commands(part: Part) -> bool:
    return any(folder.is_relative_to(COMMANDS) for folder in graph.load().own_folders(part.program))


def is_due(part: Part, impact: Impact) -> bool | None:
    """Whether the change concerns a part whose verdict depends on nothing but its own files; None
    for any other part."""
    kind, _, name = part.name.partition(":")
    if kind == "asan":
        return impact.reaches(part.program)
    if kind == "fuzz":
        return impact.reaches(part.program) or impact.has(f"fuzz/corpus/{name.split('_')[0]}",
                                                          f"fuzz/{name}.dict")
    if part.name == "check:headers":
        return bool(impact.sources) or impact.has("tools/check_headers.py")
    if part.name == "check:tidy":
        return any(path.suffix != ".inc" and path.exists() for path in impact.sources)
    return bool(impact.sources) or impact.changes_build if kind == "build" else None


def is_in_full(part: Part) -> bool:
    if part.name.startswith("tsan:"):
        return is_threaded(part)
    return part.name == WORLD_TESTS or not part.name.startswith(ONLY_IN_ALL)


def full(candidates: list[Part]) -> Selection:
    """Every test once."""
    return Selection(list(filter(is_in_full, candidates)))


def long_tests() -> list[ProcessTest]:
    """The machine's own record does not count, so that a commit gets the same tests everywhere."""
    costly = {name for name, took in durations.read(durations.COMMITTED).items()
              if took.cpu_seconds >= LONG_CPU_SECONDS}
    return [test for test in parts.all_process_tests()
            if test.title in costly or BROWSER in test.programs]


def has_changed(test: ProcessTest, impact: Impact) -> bool:
    return Path(test.path) in impact.files or test.title == PAGE_TEST and impact.has("web/")


def usual(candidates: list[Part], change: Change) -> Selection:
    """For continuous integration: what needs only the builds `checked` and `asan`. Of the unit
    tests, fuzz targets and long process tests, it takes those that have changed."""
    impact, candidates = Impact(change), full(candidates).parts
    costly = [part for part in candidates if part.name.startswith(ONLY_IN_FULL)]
    unchanged = [part for part in candidates
                 if part not in costly and is_due(part, impact) is False]
    chosen = Selection([part for part in candidates if part not in costly + unchanged])
    chosen.not_run.append(left_to_full(costly, "need builds of their own"))
    long = {test.title for test in long_tests() if not has_changed(test, impact)}
    chosen.process_tests = {test.title for test in parts.all_process_tests()} - long
    chosen.not_run.append(f"{len(long)} long process tests, and nine tenths of the fuzzers' "
                          "mutations (./dev test --full runs them, and --long only those tests)")
    if unchanged:
        chosen.not_run.append(left_to_full(unchanged, f"have not changed since {change.since}"))
    return chosen


def left_to_full(left: list[Part], reason: str) -> str:
    return f"{summary(left)}, which {reason} (./dev test --full runs them)"


def summary(left: list[Part]) -> str:
    """As in "check:tidy, 8 of tsan:*"."""
    kinds: dict[str, list[str]] = {}
    for part in left:
        kind = part.name.partition(":")[0]
        kinds.setdefault(kind if part.program else part.name, []).append(part.name)
    return ", ".join(f"{len(names)} of {kind}:*" if names[1:] else names[0]
                     for kind, names in kinds.items())


def affects_test(impact: Impact, test: ProcessTest, reached: set[str]) -> bool:
    """`reached`: the programs that the change reaches."""
    if any(str(path) in test.modules for path in impact.files) or impact.has("tests/run.py"):
        return True
    if any(impact.has(prefix) and test.area in areas for prefix, areas in DATA.items()):
        return True
    if any(path.name in Path(test.path).read_text() for path in impact.data):
        return True
    if "banyan-server" in reached and (test.area in FAMILY_AREAS or
                                       not impact.is_in_command_families):
        return True
    others_reached = reached - {"banyan-server"}
    return bool(others_reached & set(test.programs)) or test.area in INDIRECT_AREAS and \
        any(may_start(test, program) for program in others_reached)


def may_start(test: ProcessTest, program: str) -> bool:
    if Path(test.path).stem in ALL_PROGRAMS:
        return True
    return program != "banyan-render-manual" and SHORT_NAMES.get(program, "") in test.name


def affects_part(impact: Impact, part: Part, reached: set[str]) -> bool:
    kind = part.name.partition(":")[0]
    if kind == "fuzz":
        return bool(is_due(part, impact))
    if part.name in ("sim", WORLD_TESTS):
        return any(map(impact.reaches_world, parts.worlds()))
    if kind == "asan":
        return impact.reaches(part.program) and (
            not impact.is_in_command_families or is_about_commands(part) or
            impact.has_changed_folder_of(part.program))
    if kind.startswith("transcripts"):
        return "banyan-server" in reached or impact.has(*TRANSCRIPT_FILES) or \
            kind == "transcripts" and "banyan-proxy" in reached
    if kind == "differential":
        return "banyan-server" in reached or impact.has("tests/lib/", "tests/differential.py")
    if part.name in ("check:flake8", "check:mypy", "check:tools"):
        return impact.has("tools/", "dev", ".") or any(p.suffix == ".py" for p in impact.files)
    if part.name == "check:pages":
        return "banyan-server" in reached or impact.has("docs/", "tools/render_docs/") or \
            any(path.suffix == ".inc" for path in impact.sources)
    if part.name == "check:format" and impact.has_rewording:
        return True
    if part.name in ("check:tidy", "check:format", "check:headers", "check:layers"):
        return bool(impact.sources) or impact.has(".clang", "tools/") and part.name != "check:tidy"
    return True


def affected(candidates: list[Part], change: Change) -> Selection:
    """For --changed: what the change can affect, of the builds `checked` and `asan`."""
    impact = Impact(change)
    reached = {name for name in graph.load().programs()
               if name.startswith("banyan") and name != "banyan-sim" and impact.reaches(name)}
    if "banyan-server" in reached:
        reached.discard("banyan-render-docs")  # it links the server, for its tables
    # Other programs link the commands to replay backups, and FAMILY_AREAS has the tests of that.
    reached = {name for name in reached
               if name == "banyan-server" or not impact.reaches_only_commands_of(name)}
    tests = {test.title for test in parts.all_process_tests()
             if affects_test(impact, test, reached)}
    slow = (*ONLY_IN_ALL, *ONLY_IN_FULL, "build:")
    chosen = Selection([part for part in candidates
                        if (part.name == WORLD_TESTS or not part.name.startswith(slow))
                        and affects_part(impact, part, reached)],
                       tests, set(filter(impact.reaches_world, parts.worlds())))
    if not impact.has(*TRANSCRIPT_FILES):  # then the replies of Redis cannot have changed
        chosen.targets = {"proxy", "banyan"} if "banyan-server" in reached else {"proxy"}
    if impact.sources:
        costly = [part for part in full(candidates).parts if part.name.startswith(ONLY_IN_FULL)]
        chosen.not_run.append(left_to_full(costly, "need builds of their own"))
    if impact.is_in_command_families:
        chosen.not_run.append("the simulations and the tests of other areas, which only use the "
                              "changed commands (./dev test --full runs them)")
    return chosen
