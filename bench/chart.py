#!/usr/bin/env python3
"""Draws the chart of the README from a comparison with Redis and Valkey.

usage: ./dev bench compare | bench/chart.py docs/images/compare.svg

The script also prints the figures as a table for docs/operation/performance.md.
"""
import re
import sys
from pathlib import Path

SERVERS = {"banyan-server": ("Banyan", "#1a7f4b"), "redis-server": ("Redis 8.8", "#6e7781"),
           "valkey-server": ("Valkey 9.1", "#b6bec7")}
# Each panel has its own scale, which begins at zero.
PANELS = {"32 requests at a time": ["GET", "SET", "INCR", "LPUSH", "SET, two replicas and AOF"],
          "One request at a time": ["GET, one at a time", "SET, one at a time", "GET of 16 KB",
                                    "SET of 16 KB", "SET, one at a time, two replicas and AOF"]}
HEADING = "µs per request"
PANEL_WIDTH, BAR_WIDTH, BAR_HEIGHT, ROW_HEIGHT, TOP = 420, 340, 12, 64, 92

Rows = dict[str, list[float]]  # the three servers, the floor if it was measured, and the ratio


def read_rows(output: str) -> Rows:
    """Reads the first table. A second one compares Banyan with memcached."""
    tables = output.split(HEADING)[1:]
    if not tables or tables[0].split()[:3] != list(SERVERS):
        raise ValueError(f"the input has no table with the columns {', '.join(SERVERS)}")
    found = re.findall(r"^(\S.*?)((?: +\d+\.\d\d){4,5})$", tables[0], flags=re.MULTILINE)
    rows = {name: [float(each) for each in figures.split()] for name, figures in found}
    if missing := [name for names in PANELS.values() for name in names if name not in rows]:
        raise ValueError(f"the input lacks these rows: {'; '.join(missing)}")
    return rows


def text(x: float, y: float, words: str, size: int = 13, weight: str = "normal") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" font-size="{size}" font-weight="{weight}">{words}</text>'


def bar(x: float, y: float, width: float, colour: str) -> str:
    return f'<rect x="{x}" y="{y}" width="{width:.0f}" height="{BAR_HEIGHT - 1}" fill="{colour}"/>'


def panel(left: int, title: str, rows: Rows) -> list[str]:
    scale = BAR_WIDTH / max(max(figures[:3]) for figures in rows.values())
    shapes = [text(left, TOP - 12, title, 14, "bold")]
    for number, (name, figures) in enumerate(rows.items()):
        top = TOP + number * ROW_HEIGHT
        shapes.append(text(left, top + 12, name.replace(", one at a time", "")))
        for place, ((_, colour), time) in enumerate(zip(SERVERS.values(), figures)):
            y = top + 18 + place * BAR_HEIGHT
            shapes += [bar(left, y, time * scale, colour),
                       text(left + time * scale + 5, y + 10, f"{time:.2f}", 11)]
    return shapes


def chart(rows: Rows) -> str:
    width = PANEL_WIDTH * len(PANELS)
    height = TOP + ROW_HEIGHT * max(map(len, PANELS.values())) + 8
    shapes = [f'<rect width="{width}" height="{height}" fill="white"/>',
              text(20, 28, "Processor time of the server per request, in µs (lower is better)", 16,
                   "bold")]
    for place, (name, colour) in enumerate(SERVERS.values()):
        shapes += [bar(20 + 110 * place, 42, 11, colour), text(36 + 110 * place, 52, name)]
    for place, (title, names) in enumerate(PANELS.items()):
        shapes += panel(20 + place * PANEL_WIDTH, title, {name: rows[name] for name in names})
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
                      'font-family="sans-serif" fill="#1f2328">', *shapes, "</svg>\n"])


def table(rows: Rows) -> str:
    lines = ["| Requests | Banyan | Redis | Valkey | Floor | Ratio |", "|---" * 6 + "|"]
    for name, figures in rows.items():
        cells = [f"{each:.2f}" if each < 100 else f"{each:.0f}" for each in figures]
        lines.append(f"| {' | '.join([name, *cells[:3], ''.join(cells[3:-1]), cells[-1]])} |")
    return "\n".join(lines)


def main() -> None:
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    try:
        rows = read_rows(sys.stdin.read())
    except ValueError as error:
        sys.exit(f"chart.py: {error}")
    Path(sys.argv[1]).write_text(chart(rows))
    print(table(rows))


if __name__ == "__main__":
    main()
