"""bench/chart.py draws what bench/compare.py prints."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

BENCH = Path(__file__).resolve().parents[2] / "bench"
PRINT_TABLE = """
import chart, compare
names = [*compare.WORKLOADS, *(f"{name}, two replicas and AOF" for name in compare.REPLICATED)]
compare.print_table(list(chart.SERVERS), 2, [(name, [(1, 2, 4)]) for name in names])
"""


class Chart(unittest.TestCase):
    def setUp(self):
        self.picture = Path(self.enterContext(tempfile.TemporaryDirectory())) / "chart.svg"
        self.output = subprocess.check_output([sys.executable, "-c", PRINT_TABLE], cwd=BENCH)

    def draw(self, output):
        return subprocess.run([BENCH / "chart.py", self.picture], input=output, capture_output=True)

    def test_the_bars_are_proportional_to_the_times(self):
        self.assertIn(b"| GET | 1.00 | 2.00 | 4.00 |  | 0.50 |", self.draw(self.output).stdout)
        bars = ElementTree.parse(self.picture).findall("{*}rect")[-3:]
        self.assertEqual([bar.get("width") for bar in bars], ["85", "170", "340"])

    def test_an_incomplete_run_leaves_the_picture_alone(self):
        self.assertIn(b"lacks these rows: INCR", self.draw(self.output.split(b"INCR")[0]).stderr)
        self.assertFalse(self.picture.exists())
