"""What ./dev does where the compiler or CMake is too old."""
import os
import subprocess
from unittest import mock

from repository import Repository

from devkit import peers, toolchain
from devkit.common import DevError

MICROMAMBA = """#!/bin/sh
while [ "$1" != --prefix ]; do shift; done
/bin/mkdir -p "$2/bin"
printf '#!/bin/sh\\necho cmake version 4.4.1 "$@"\\n' >"$2/bin/cmake"
/bin/chmod +x "$2/bin/cmake"
"""


class ToolchainTest(Repository):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.root}/bin"))
        self.enterContext(mock.patch.object(toolchain, "FOLDER", self.root / "toolchain"))
        self.enterContext(mock.patch.multiple(peers, CACHE=self.root, say=lambda _: None))
        toolchain.extend_path()

    def offer_cmake(self, version):
        self.write("bin/cmake", f"#!/bin/sh\necho cmake version {version}\n").chmod(0o755)

    def test_without_micromamba_the_error_names_both_versions_and_the_remedy(self):
        self.offer_cmake("3.25.1")
        with self.assertRaisesRegex(DevError, "cmake 4.4 or later.* has 3.25.*micromamba"):
            toolchain.require("cmake")
        with self.assertRaisesRegex(DevError, r"g\+\+ 16.0 or later.* has none"):
            toolchain.require("g++")

    def test_an_old_program_is_replaced(self):
        self.offer_cmake("3.25.1")
        self.write("bin/micromamba", MICROMAMBA).chmod(0o755)
        toolchain.require("cmake")
        self.assertEqual(subprocess.check_output(["cmake", "word"], text=True),
                         "cmake version 4.4.1 word\n")

    def test_a_later_version_is_left_alone(self):
        self.offer_cmake("4.10.0")
        self.write("bin/micromamba", MICROMAMBA).chmod(0o755)
        toolchain.require("cmake")
        self.assertFalse(toolchain.FOLDER.exists())
