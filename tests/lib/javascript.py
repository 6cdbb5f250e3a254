"""The client scripts in tests/clients, with the packages from npm that they use."""
import fcntl
import shutil
import subprocess
from pathlib import Path

from .nodes import ROOT, Skip
from .own_network import on_the_machines_network

SCRIPTS = ROOT / "tests/clients"
MODULES = ROOT / "build/clients"


def node_scripts(folder: Path) -> Path:
    """Where our scripts are, with exact versions of what their package.json names."""
    if not shutil.which("npm"):
        raise Skip("npm is not installed")
    if (scripts := folder / "scripts").exists():
        return scripts
    MODULES.mkdir(parents=True, exist_ok=True)
    with open(MODULES / "lock", "w") as lock, on_the_machines_network():
        fcntl.flock(lock, fcntl.LOCK_EX)  # another test may want them too
        shutil.copy(SCRIPTS / "package.json", MODULES)
        done = subprocess.run(["npm", "install", "--no-package-lock", "--no-audit", "--no-fund"],
                              cwd=MODULES, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr[-2000:]
    shutil.copytree(SCRIPTS, scripts)
    (scripts / "node_modules").symlink_to(MODULES / "node_modules")
    return scripts
