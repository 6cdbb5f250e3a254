"""./dev package: the Debian packages, and the proof that they work where nothing else is."""
import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

from . import archive, builds, image, packages, process_tests
from .common import BUILD, ROOT, DevError, Tally, run, say
from .programs import parser
from .schedule import Lane, Schedule, total_of

FOLDER = BUILD / "packages"


def revision() -> int:
    """Grows with every commit, so that a later package is an upgrade of an earlier one."""
    done = subprocess.run(["git", "rev-list", "--count", "HEAD"], cwd=ROOT, capture_output=True,
                          text=True)
    return int(done.stdout.strip() or 1)


def make(number: int, folder: Path) -> list[Path]:
    """Builds what is not built yet, and packs it."""
    builds.configure("release")
    if run(["cmake", f"-DBANYAN_REVISION={number}", BUILD / "release"], quiet=True) != 0:
        raise DevError("configuring the release build failed")
    builds.build("release", ["banyan-installed", "banyan-library"])
    shutil.rmtree(folder, ignore_errors=True)
    if run(["cpack", "--config", BUILD / "release/CPackConfig.cmake", "-B", folder],
           quiet=True) != 0:
        raise DevError("cpack failed")
    shutil.rmtree(folder / "_CPack_Packages")
    return sorted(folder.glob("*.deb"))


def package_command(words: list[str]) -> int:
    options = parser("package", "Builds the Debian packages banyan and libbanyan-dev, an archive "
                                "of the programs, a container image, and the files that install "
                                "the operator.")
    options.add_argument("--image", default=image.default_name(),
                         help="the name of the image, with the registry that it will be in")
    options.add_argument("--prove", action="store_true",
                         help="then try them on bare systems of Debian 12 and 13 (root; minutes)")
    options.add_argument("--previous", type=Path, metavar="DEB",
                         help="the proofs upgrade from this package, such as the last release, "
                              "and from the image and the chart beside it")
    options.add_argument("--filter", default="", help="only proofs with this in their name")
    chosen = options.parse_args(words)
    if chosen.previous and not chosen.prove:
        options.error("--previous needs --prove")
    if chosen.prove:
        tally = prove(chosen.filter, chosen.previous)
        say(tally.line())
        return 1 if tally.failed else 0
    made = make_current(chosen.image)
    say(f"To install it: sudo apt install ./{made[0].relative_to(ROOT)}")
    return 0


def make_current(image_name: str) -> list[Path]:
    packages.install("run", "package")
    if revision() == 1:
        say("Without the history of git the package gets revision 1, which apt may call older than "
            "the installed one.")
    made = make(revision(), FOLDER) + image.make(BUILD / "release/bin", FOLDER, image_name)
    made.append(archive.make(BUILD / "release", FOLDER))
    for path in made:
        say(str(path.relative_to(ROOT)))
    return made


def prove(wanted: str, previous: Path | None = None) -> Tally:
    """Builds the packages and runs the proofs with `wanted` in their names."""
    earlier = previous.read_bytes() if previous else None  # it may lie where the new ones will
    beside = {path.name: path.read_bytes() for end in ("image.tar", "operator.tgz")
              if previous and (path := previous.with_name(f"banyan-{end}")).exists()}
    make_current(image.default_name())
    packages.install("prove", "kubernetes")
    if earlier is None:
        make(revision() - 1, FOLDER / "previous")  # to upgrade from
    else:
        (FOLDER / "previous").mkdir()
        (FOLDER / "previous/banyan_previous.deb").write_bytes(earlier)
        for name, content in beside.items():
            (FOLDER / "previous" / name).write_bytes(content)
    tests = process_tests.discover(sorted(ROOT.glob("tests/packages/*_proof.py")), wanted)
    env = {"BANYAN_PACKAGES": str(FOLDER)}
    jobs = [process_tests.job_of(test, "proofs", env) for test in tests]
    # A Kubernetes takes both cores of a small machine, and its proofs time the requests.
    jobs = [replace(job, lane=Lane.last) if "kubernetes" in job.name else job for job in jobs]
    total = total_of(Schedule(jobs, {}, waiting_max=2).run())
    total.failures = [replace(each, case=each.name) for each in total.failures]
    return total
