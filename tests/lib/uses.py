"""What a test uses, read from its code without running it. ./dev test --changed chooses by it."""
import ast
import re
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from types import CodeType, FunctionType, ModuleType

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = re.compile(r"banyan-[a-z-]+|chromium-headless-shell|npm")


def constants_and_names(code: CodeType) -> Iterator[object]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from constants_and_names(constant)
        else:
            yield constant


def is_ours(function: FunctionType) -> bool:
    return function.__code__.co_filename.startswith(str(ROOT))


def functions_in(value: object, words: set[str]) -> list[FunctionType]:
    """The functions that code can reach through this value, if it uses these words."""
    if isinstance(value, ModuleType):
        members = [member for name, member in vars(value).items() if name in words]
        return [each for member in members if not isinstance(member, ModuleType)
                for each in functions_in(member, words)]
    if isinstance(value, type):
        return [each for base in value.__mro__ for each in vars(base).values()
                if isinstance(each, FunctionType)]
    function = getattr(value, "__wrapped__", getattr(value, "func", value))
    return [function] if isinstance(function, FunctionType) else []


@cache
def step(function: FunctionType) -> tuple[set[str], set[FunctionType]]:
    """The programs that a function names, and the functions of ours that it may call."""
    words = {word for word in constants_and_names(function.__code__) if isinstance(word, str)}
    values = [function.__globals__[word] for word in words if word in function.__globals__]
    values += [cell.cell_contents for cell in function.__closure__ or ()]
    values += function.__defaults__ or ()
    texts = words | {value.name for value in values if isinstance(value, Path)}
    called = {each for value in values for each in functions_in(value, words) if is_ours(each)}
    return set(filter(PROGRAM.fullmatch, texts)), called


def programs(test: Callable[..., object]) -> list[str]:
    """The programs whose names stand in the test, or in a function that it may call."""
    named: set[str] = set()
    waiting = functions_in(test, set())
    seen = set(waiting)
    while waiting:
        its, called = step(waiting.pop())
        named |= its
        waiting += called - seen
        seen |= called
    return sorted(named)


@cache
def imported(path: Path) -> set[Path]:
    names = []
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            package = node.module or "."
            names += [package, *(f"{package}.{alias.name}" for alias in node.names)]
    files = (base / f"{name.strip('.').replace('.', '/')}.py"
             for name in names for base in (ROOT / "tests", ROOT / "tools", path.parent))
    return {file for file in files if file.is_file()}


@cache
def modules(path: Path) -> list[str]:
    """The file, and the Python files of ours that it imports, directly or not."""
    seen, waiting = {path}, [path]
    while waiting:
        new = imported(waiting.pop()) - seen
        seen |= new
        waiting += new
    return sorted(map(str, seen))
