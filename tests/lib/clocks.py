"""A clock that runs wrong for all servers of a machine, with their timers: too fast or too slow,
and with a calendar that jumps. Its monotonic time never goes back, as the kernel promises."""
import mmap
import struct
import subprocess
import time
from pathlib import Path

from .nodes import Skip

# The file has the number of lines, and then the lines: from this moment on, the clock shows that
# moment, runs at that speed, and the calendar is so far ahead.
COUNT, LINE = struct.Struct("q"), struct.Struct("qqdq")
LINES = 4000
SOURCE = r"""
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>
struct line { int64_t from, shown; double speed; int64_t calendar; };
struct file { volatile int64_t count; struct line lines[4000]; };
static const struct file* file;
static int64_t real(clockid_t clock) {
  struct timespec now;
  syscall(SYS_clock_gettime, clock, &now);
  return now.tv_sec * 1000000000 + now.tv_nsec;
}
static const struct line* line_at(int64_t now) {
  if (!file) {
    const int opened = open(getenv("WRONG_CLOCK"), O_RDONLY | O_CLOEXEC);
    void* const mapped = mmap(NULL, sizeof(struct file), PROT_READ, MAP_SHARED, opened, 0);
    if (mapped == MAP_FAILED) abort();
    close(opened);
    file = mapped;
  }
  const struct line* line = &file->lines[file->count - 1];
  while (line > file->lines && line->from > now) --line;
  return line;
}
int clock_gettime(clockid_t clock, struct timespec* out) {
  if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID || clock < 0)
    return (int)syscall(SYS_clock_gettime, clock, out);
  const int64_t now = real(CLOCK_MONOTONIC);
  const struct line* const line = line_at(now);
  int64_t shown = line->shown + (int64_t)((double)(now - line->from) * line->speed);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)
    shown += real(CLOCK_REALTIME) - now + line->calendar;
  out->tv_sec = shown / 1000000000;
  out->tv_nsec = shown % 1000000000;
  return 0;
}
int timerfd_settime(int timer, int flags, const struct itimerspec* wanted, struct itimerspec* old) {
  struct itimerspec at = *wanted;
  if ((flags & TFD_TIMER_ABSTIME) && (at.it_value.tv_sec || at.it_value.tv_nsec)) {
    const struct line* const line = line_at(real(CLOCK_MONOTONIC));
    const int64_t shown = at.it_value.tv_sec * 1000000000 + at.it_value.tv_nsec;
    const int64_t due = line->from + (int64_t)((double)(shown - line->shown) / line->speed) + 1;
    at.it_value.tv_sec = due > 0 ? due / 1000000000 : 0;
    at.it_value.tv_nsec = due > 0 ? due % 1000000000 : 1;
  }
  return (int)syscall(SYS_timerfd_settime, timer, flags, &at, old);
}
"""


def compile_clock(folder: Path) -> Path:
    """The library that servers preload. Any number of clocks can use it."""
    source, library = folder / "clock.c", folder / "clock.so"
    source.write_text(SOURCE)
    try:
        subprocess.run(["gcc", "-O1", "-shared", "-fPIC", "-o", library, source], check=True)
    except FileNotFoundError as error:
        raise Skip("there is no gcc") from error
    return library


class WrongClock:
    def __init__(self, folder: Path, library: Path | None = None):
        """It runs right until it is told otherwise."""
        library, path = library or compile_clock(folder), folder / "clock"
        path.write_bytes(bytes(COUNT.size + LINES * LINE.size))
        with path.open("r+b") as file:
            self.file = mmap.mmap(file.fileno(), 0)
        now = time.monotonic_ns()
        self.count, self.line = 0, (now, now, 1.0, 0)
        self._add(self.line)
        # For the servers that have this clock.
        self.environment = {"LD_PRELOAD": str(library), "WRONG_CLOCK": str(path)}

    def _add(self, line: tuple[int, int, float, int]) -> None:
        LINE.pack_into(self.file, COUNT.size + self.count * LINE.size, *line)
        self.count, self.line = self.count + 1, line
        self.file[:COUNT.size] = COUNT.pack(self.count)  # pack_into() would first write zeros

    def run_at(self, speed: float, calendar_s: float = 0.0) -> None:
        """From a moment on that no server has seen yet, so that all agree."""
        since, shown, old_speed, _ = self.line
        begin = time.monotonic_ns() + 5_000_000
        self._add((begin, shown + int((begin - since) * old_speed), speed,
                   int(calendar_s * 1e9)))

    def set_right(self) -> None:
        """It runs at the right speed, and its calendar loses what it has gained meanwhile."""
        self.run_at(1.0)
        since, shown, _, _ = self.line
        self.run_at(1.0, (since - shown) / 1e9)
