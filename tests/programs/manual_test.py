"""The help texts, the man pages and the completion, which are made from the tables of options."""
import os
import re
import shutil
import subprocess

from lib.nodes import ROOT, Nodes, Skip, server_path

PAGES = sorted(path.stem for path in (ROOT / "packaging/man").glob("*.1")
               if not path.read_text().startswith(".so "))
COMMANDS = {"banyan": [[], ["doctor"], ["takeover"]]}  # these share the page of their program


def run(program: str, *words: object) -> subprocess.CompletedProcess:
    path = server_path().with_name(program)
    if not path.exists():
        raise Skip(f"{program} is not built")
    return subprocess.run([path, *map(str, words)], capture_output=True, text=True, timeout=20)


def rendered(*words: object) -> str:
    done = run("banyan-render-manual", *words)
    assert done.returncode == 0, done
    return done.stdout


def man_page(program: str) -> str:
    return rendered(program, ROOT / f"packaging/man/{program}.1")


def options_in(text: str) -> set[str]:
    return set(re.findall(r"(?<![\w-])(?:--[a-zA-Z][\w-]*|-[a-zA-Z]\b)", text))


def test_every_option_of_the_help_text_has_an_entry_in_the_man_page(nodes: Nodes):
    for program in PAGES:
        labels = " ".join(re.findall(r"^\.TP\n(.*)", man_page(program), re.MULTILINE))
        entries = options_in(re.sub(r"\\f[BIR]", " ", labels).replace("\\-", "-"))
        for command in COMMANDS.get(program, [[]]):
            text = run(program, *command, "--help").stdout
            assert text.startswith("Usage: "), (program, command, text)
            # The examples of the server use settings, which have a page of their own.
            named = options_in(text.split("\nExample")[0])
            assert named and named <= entries, (program, command, named - entries)


def test_the_man_pages_render_without_warnings(nodes: Nodes):
    if not shutil.which("man"):
        raise Skip("man is not installed")
    for program in PAGES:
        file = nodes.folder / f"{program}.1"
        file.write_text(man_page(program))
        done = subprocess.run(["man", "--warnings=w", "-l", file], capture_output=True, text=True,
                              env=os.environ | {"MANWIDTH": "80", "LC_ALL": "C.UTF-8"}, timeout=20)
        if "has been minimized" in done.stdout:
            raise Skip("man is only a placeholder")
        assert (done.returncode, done.stderr) == (0, ""), (program, done.stderr)
        for heading in ("NAME", "SYNOPSIS", "DESCRIPTION", "OPTIONS", "SEE ALSO"):
            assert f"\n{heading}\n" in done.stdout, (program, heading)


def test_bash_completes_commands_options_and_settings(nodes: Nodes):
    file = nodes.folder / "completion"
    file.write_text(rendered("completion"))
    for words, wanted in (("banyan doc", "doctor"), ("banyan takeover --ba", "--back"),
                          ("banyan check r", "rdb"), ("banyan-check aof --un", "--until"),
                          ("banyan proxy --zo", "--zone"), ("banyan-relay --posi", "--position"),
                          ("banyan-sentinel --sentin", "--sentinel"),
                          ("banyan server --appendfs", "--appendfsync"),
                          ("banyan-server --appendfsync al", "always"),
                          ("banyan-server compl", "completion")):
        script = f"source {file}; COMP_WORDS=({words}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); " \
            "_banyan; echo ${COMPREPLY[@]}"
        done = subprocess.run(["bash", "-c", script], capture_output=True, text=True,
                              cwd=nodes.folder, timeout=20)
        assert (done.stdout, done.stderr) == (f"{wanted}\n", ""), (words, done)


def test_a_refused_command_line_does_not_show_its_password(nodes: Nodes):
    url = "redis+cluster://user:petunia@127.0.0.1:1"
    file = nodes.folder / "proxy.conf"
    file.write_text("listen 1 redis://127.0.0.1:1\npassword my petunia\n")
    for words in (["banyan-proxy", file], ["banyan-proxy", "--password=petunia"],
                  ["banyan-proxy", "--listen", url, "1"],
                  ["banyan-relay", url.replace("cluster", "clutter"), "file"],
                  ["banyan-dashboard", f"--servers={url}"], ["banyan", url],
                  ["banyan", "takeover", "redis.conf", url]):
        done = run(*words)
        assert done.returncode != 0 and done.stderr, done
        assert "petunia" not in done.stdout + done.stderr, done
