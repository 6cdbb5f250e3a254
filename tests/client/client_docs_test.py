"""The pages of the client library as their reader meets them: a project of another's gets the
library from a git address, installs it, finds it with CMake and pkg-config, and every program of
the pages prints what they say."""
import os
import re
import shutil
import subprocess
from pathlib import Path

from lib.cluster import make_cluster
from lib.nodes import ROOT, Nodes
from sentinel.sentinel_test import sentinel

PAGES = [ROOT / "docs/client.md", ROOT / "docs/client/caching.md"]
FETCHING = """cmake_minimum_required(VERSION 3.18)
project(first LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 17)
include(FetchContent)
{declaration}
FetchContent_MakeAvailable(banyan)
add_executable(first first.cc)
target_link_libraries(first banyan::client)
"""
FINDING = """cmake_minimum_required(VERSION 3.18)
project(second LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 17)
find_package(banyan 1.0 REQUIRED)
add_executable(second second.cc)
target_compile_options(second PRIVATE -Wall -Wextra -Werror)
target_link_libraries(second banyan::client)
"""


def run(*words, folder: Path, **more: str) -> str:
    """In the environment of somebody else, but for what was compiled before."""
    done = subprocess.run([str(word) for word in words], cwd=folder, text=True,
                          env=os.environ | {"CCACHE_BASEDIR": str(folder), "CCACHE_NOHASHDIR": "1",
                                            **more},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, f"{words}:\n{done.stdout[-6000:]}"
    return done.stdout


def publish(folder: Path) -> str:
    """The tree as it is, committed or not, as a repository with one commit."""
    folder.mkdir(parents=True)
    listed = run("git", "ls-files", "--cached", "--others", "--exclude-standard", "src", "docs",
                 folder=ROOT)
    for name in listed.splitlines():
        if (ROOT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes((ROOT / name).read_bytes())
    run("git", "init", "-q", "-b", "main", folder=folder)
    run("git", "add", "-A", folder=folder)
    run("git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-qm", "all",
        folder=folder)
    return f"file://{folder}"


def build(folder: Path, project: str, sources: dict[str, str], *more: str) -> Path:
    folder.mkdir(parents=True)
    (folder / "CMakeLists.txt").write_text(project)
    for name, text in sources.items():
        (folder / name).write_text(text)
    run("cmake", "-G", "Ninja", "-B", "build", "-DCMAKE_CXX_COMPILER_LAUNCHER=ccache", *more,
        folder=folder)
    run("nice", "ninja", "-C", "build", folder=folder)
    return folder / "build"


def programs_of_the_pages() -> list[str]:
    return [program for page in PAGES
            for program in re.findall(r"```cpp\n(.*?)```", page.read_text(), flags=re.DOTALL)]


def expected(program: str) -> list[str]:
    return re.findall(r"// prints (.*)", program)


def test_strangers_can_use_the_library_as_the_page_says(nodes: Nodes):
    programs = programs_of_the_pages()
    # Always the same folder: the compiler's cache knows it.
    folder = ROOT / "build/strangers"
    shutil.rmtree(folder, ignore_errors=True)
    url = publish(folder / "published")
    declaration = re.findall(r"FetchContent_Declare\(.*?\)", PAGES[0].read_text())[0]
    project = FETCHING.format(declaration=declaration.replace("<url>", url))
    first = build(folder / "first", project, {"first.cc": programs[0]})
    run("cmake", "--install", first, "--prefix", folder / "installed", folder=first)

    # All programs are compiled as one: what they include is read once.
    text = "".join(f"#define main program{number}\n#include \"{number}.cc\"\n#undef main\n"
                   for number in range(len(programs)))
    calls = ", ".join(f"program{number}" for number in range(len(programs)))
    text += ("#include <cstdlib>\nint main(int, char** argv) {\n  int (*all[])() = {" + calls +
             "};\n  return all[std::atoi(argv[1])]();\n}\n")
    sources = {"second.cc": text} | {
        f"{number}.cc": with_real_addresses(program, nodes)
        for number, program in enumerate(programs)}
    second = build(folder / "second", FINDING, sources,
                   f"-DCMAKE_PREFIX_PATH={folder / 'installed'}")
    for number, program in enumerate(programs):
        printed = run(second / "second", number, folder=second).splitlines()
        assert printed == expected(program), f"{program}\nprints {printed}"

    package = next((folder / "installed").rglob("banyan.pc")).parent
    flags = run("pkg-config", "--cflags", "--libs", "banyan", folder=second,
                PKG_CONFIG_PATH=str(package)).split()
    run("g++", "-std=c++17", "0.cc", *flags, "-o", "third", folder=folder / "second")
    assert run("./third", folder=folder / "second").splitlines() == expected(programs[0])


# It compiles at a low priority, and so waits for the tests that run beside it.
test_strangers_can_use_the_library_as_the_page_says.limit_s = 1800  # type: ignore[attr-defined]


SERVERS: dict[str, str] = {}


def with_real_addresses(program: str, nodes: Nodes) -> str:
    if not SERVERS:
        single, other = nodes.redis(), nodes.banyan()
        watcher = sentinel(nodes, nodes.nodes[0].program, nodes.banyan())
        primaries, _ = make_cluster(nodes, 3, 0)
        SERVERS.update({"127.0.0.1:6379": single.address, "127.0.0.1:6380": other.address,
                        "127.0.0.1:26379/mymaster": f"{watcher.address}/g",
                        "127.0.0.1:7000": primaries[0].address})
    for written, real in SERVERS.items():
        program = program.replace(written, real)
    return re.sub(r"}\n$", "  return 0;\n}\n", program)  # only main() may do without
