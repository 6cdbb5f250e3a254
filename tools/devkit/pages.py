"""./dev docs: the pages of docs/, and tables of the client library and the proxy, that are written
from the tables of commands, settings and findings."""
import re
import subprocess

from . import builds
from .common import BUILD, ROOT, DevError, say

RENDERER = "banyan-render-docs"
PRESET = "checked"  # of the check, since the tests need that build anyway
PAGES = {"commands": ROOT / "docs/commands.md", "settings": ROOT / "docs/settings.md",
         "findings": ROOT / "docs/operation/findings.md",
         "search": ROOT / "docs/reference/search.md",
         "client": ROOT / "src/client/facts/command_table.inc",
         "proxy": ROOT / "src/users/catalog/command_table.inc"}


def render(preset: str) -> dict[str, str]:
    texts = {}
    for name in PAGES:
        done = subprocess.run([BUILD / preset / "bin" / RENDERER, name], capture_output=True,
                              text=True)
        if done.returncode != 0:
            raise DevError(f"{RENDERER} {name} failed: {done.stderr.strip()}")
        texts[name] = done.stdout
    # That page is written by hand, except for its table.
    texts["findings"] = re.sub(r"(?m)^\| Code \|.*\n(?:\|.*\n)*", lambda _: texts["findings"],
                               PAGES["findings"].read_text())
    return texts


def stale() -> list[str]:
    """The pages that are not what the tables say now."""
    return [str(PAGES[name].relative_to(ROOT)) for name, text in render(PRESET).items()
            if not PAGES[name].exists() or PAGES[name].read_text() != text]


def are_fresh() -> bool:
    if pages := stale():
        say("out of date (./dev docs writes them): " + " ".join(pages))
        return False
    return True


def docs_command(_: list[str]) -> int:
    builds.build("release", [RENDERER])
    for name, text in render("release").items():
        PAGES[name].write_text(text)
        say(f"wrote {PAGES[name].relative_to(ROOT)}")
    return 0
