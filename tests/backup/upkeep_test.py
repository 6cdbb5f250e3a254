"""What keeps backups going without attention: pruning, clocks, requests and reloads."""
import os
import random
import signal
import subprocess
import time
from datetime import datetime

from backup.backup_test import flip_a_bit, new_key
from backup.dates import DAY, Calendar, back_up_on, days_of
from backup.ledger import Ledger, url
from backup.log_test import QUICK
from backup.s3_test import IS_SOAK
from lib import peers
from lib.backup import Destination, Recorder, backup_program
from lib.fake_s3 import FakeS3
from lib.nodes import Node, Nodes, Skip, server_path
from lib.wait import wait_until

YEARLY = ("--schedule", "0 0 29 2 *")


def test_a_retention_that_may_mean_months_or_minutes_is_refused(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    recording = [url(source), "--to", destination.place]
    for action in (["prune", destination.place], ["create", *recording], ["run", *recording]):
        for period, months in (("2m", "2mo"), ("120 m", "120 mo"), ("1y6m3d12h", "1y6mo3d12h")):
            done = backup_program(*action, "--keep", period)
            assert done.returncode == 2 and f"{months} for months" in done.stderr, done
    for period in ("2min", "2mo", "1h30m", "5m30s"):
        destination.succeed("create", url(source), "--keep", period)


def test_prune_needs_a_second_clock_and_an_intact_backup(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    calendar = back_up_on(destination, source, -9, 300, -8, -7, -1)
    done = destination.attempt("prune", "--keep", "6min", "--dry-run")
    assert "Would remove 4 backups" in done.stdout and "the last 6 minutes" in done.stderr, done
    assert "Removed 0 backups" in destination.succeed("prune", "--keep", "6 months")
    calendar.shift(31 * DAY)
    assert "31 days ahead" in destination.fail("prune", "--keep", "14d")
    calendar.shift(0)
    assert days_of(destination) == [-9, 300, -8, -7, -1]
    flip_a_bit(destination.folder / destination.listing()["backups"][3]["bases"][0]["object"])
    assert "is damaged" in destination.fail("prune", "--keep", "5d")
    assert days_of(destination) == [-8, -7, -1]
    assert destination.states() == ["verified", "damaged", "complete"]
    recorder = Recorder(destination, url(source), *QUICK, *YEARLY)
    recorder.wait_stored()
    destination.succeed("prune", "--keep", "1h")
    source.call("SET", "day", "today")
    recorder.wait_stored()
    destination.succeed("verify")
    assert days_of(destination)[0] == -1 and b"today" in destination.snapshot()


def test_a_full_destination_recovers(nodes: Nodes):
    s3, source = FakeS3(nodes), peers.start(nodes, "banyan")
    source.call("SET", "large", os.urandom(100_000))
    destination = s3.destination()
    back_up_on(destination, source, -9, -8, -7, -6)
    start, size = dict(s3.objects), s3.size()
    for room in (0, 20_000):  # not even for the writer's record, and not for a snapshot
        s3.objects, s3.quota = dict(start), size + room
        assert "QuotaExceeded" in destination.fail("create", url(source), "--keep", "14d")
        destination.succeed("create", url(source), "--keep", "2d")
        assert days_of(destination) == [-6, 0]
        s3.objects = dict(start)
        recorder = Recorder(destination, url(source), "--keep", "2d")
        wait_until(lambda: days_of(destination)[:2] == [-6, 0], recorder.log, 40)
        recorder.wait_health()
        assert recorder.stop() == 0
        destination.succeed("verify")


test_a_full_destination_recovers.limit_s = 150


def server_with(nodes: Nodes, calendar: Calendar) -> Node:
    server = Node(server_path(), nodes.folder / f"server{len(nodes.nodes)}",
                  {"save": "", "repl-diskless-sync-delay": 0})
    server.environment = calendar.environment
    nodes.nodes.append(server)
    return server.start()


def test_one_machine_survives_summer_time_and_a_wrong_date(nodes: Nodes):
    calendar, destination = Calendar(nodes), Destination(nodes)
    destination.environment = calendar.environment | {"TZ": "CET-1CEST,M3.5.0,M10.5.0/3"}
    change = datetime.fromisoformat("2031-03-30T01:00Z").timestamp() - time.time()
    calendar.shift(change - 3600)
    recorder = Recorder(destination, url(server_with(nodes, calendar)),
                        "--schedule", "30 2 * * *", "--keep", "14d")
    for count, shift in enumerate((-3600, 60, 40 * DAY, 120), 1):
        calendar.shift(change + shift)
        recorder.wait_logged("is verified", count)
    recorder.wait_health()
    assert destination.states() == ["verified"] * 4


class Year:
    """The source and the bucket have the true date. Each day is seen at noon, when its backup is
    overdue, so /health may answer 200 only if that backup can be restored."""
    KEPT_DAYS = 7

    def __init__(self, nodes: Nodes):
        self.nodes, self.s3 = nodes, FakeS3(nodes)
        self.true, self.own = Calendar(nodes), Calendar(nodes)
        self.noon = DAY / 2 - time.time() % DAY
        self.source = server_with(nodes, self.true)
        self.reader, destination = self.s3.destination(), self.s3.destination()
        destination.environment = self.own.environment
        self.taken: dict[int, str] = {}  # the time of a good backup of each day
        self.begin(0)
        self.recorder = Recorder(destination, url(self.source), *QUICK,
                                 "--keep", f"{self.KEPT_DAYS}d")

    def begin(self, day: int, error_days: int = 0) -> None:
        self.day, self.s3.ahead_s = day, self.noon + day * DAY
        self.source.call("SET", "day", f"day {day}.")
        self.true.shift(self.s3.ahead_s)
        self.own.shift(self.s3.ahead_s + error_days * DAY)

    def check_day(self, day: int) -> None:
        assert f"day {day}.".encode() in self.reader.snapshot("--until", self.taken[day])

    def await_health(self) -> None:
        self.recorder.wait_health()
        backups = self.reader.listing()["backups"]
        times = [each["time"] for each in backups if each["state"] != "damaged" and
                 abs(each["time_ms"] / 1000 - self.s3.now()) < 3600]
        assert times, f"day {self.day} has no backup:\n{self.recorder.log()[-2000:]}"
        self.taken[self.day] = times[-1]
        self.check_day(self.day)
        wanted = [day for day in self.taken if day >= self.day - self.KEPT_DAYS]
        assert {self.taken[day] for day in wanted} <= {each["time"] for each in backups}
        self.check_day(wanted[0])
        assert len(backups) <= 4 * self.KEPT_DAYS, "old backups expire"

    def await_complaint(self, text: str) -> None:
        def has_complained() -> bool:
            health = self.recorder.health()
            assert health != "OK", f"day {self.day}:\n{self.recorder.log()[-2000:]}"
            return text in health
        wait_until(has_complained, self.recorder.log, 60)

    def calm_day(self, _: random.Random) -> None:
        self.begin(self.day + 1)

    def wrong_clock(self, chance: random.Random) -> None:
        verified = self.recorder.log().count("is verified")
        self.begin(self.day + 1, chance.choice([-4000, -400, 400, 4000]))
        self.await_complaint("clock")
        if chance.random() < 0.5:
            self.recorder.wait_logged("is verified", verified + 1)
        self.begin(self.day)

    def reboot_with_wrong_clock(self, chance: random.Random) -> None:
        self.recorder.kill()
        self.begin(self.day + 1, chance.choice([-400, 400]))
        verified = self.recorder.log().count("is verified")
        self.recorder.launch()
        self.await_complaint("clock")
        self.recorder.wait_logged("is verified", verified + 1)
        self.begin(self.day)

    def full_destination(self, chance: random.Random) -> None:
        self.s3.quota = 0
        for _ in range(chance.randint(1, 3)):
            self.begin(self.day + 1)
            self.await_complaint("QuotaExceeded")
            self.check_day(max(self.taken))
        self.s3.quota = None

    def replaced_machine(self, _: random.Random) -> None:
        old, self.source = self.source, server_with(self.nodes, self.true)
        self.source.follow(old)
        self.source.call("REPLICAOF", "NO", "ONE")
        old.kill()
        self.begin(self.day + 1)
        self.await_complaint(old.address)
        self.recorder.kill()
        self.recorder.words[1] = url(self.source)
        self.recorder.launch()


def test_health_is_true_through_a_year_of_mishaps(nodes: Nodes):
    """Outside a soak, the year ends after three weeks."""
    seed = random.randrange(1 << 32)
    print("seed", seed)
    year, chance = Year(nodes), random.Random(seed)
    year.await_health()
    events = [year.wrong_clock, year.reboot_with_wrong_clock, year.full_destination,
              year.replaced_machine, *[year.calm_day] * 6]
    while year.day < (365 if IS_SOAK else 20):
        for event in chance.sample(events, len(events)):
            event(chance)
            year.await_health()
    assert year.recorder.stop() == 0
    year.reader.succeed("verify")


test_health_is_true_through_a_year_of_mishaps.limit_s = 2400 if IS_SOAK else 300


def test_a_running_program_takes_requests_and_reloads(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    recorder, settings = Recorder(destination, url(source)), nodes.folder / "backup.conf"
    recorder.wait_stored()
    assert recorder.stop() == 0 and "no backup program" in destination.fail("request")

    def configure(server: Node, more: str = "") -> None:
        settings.write_text(f'source {url(server)}\nto {destination.place}\nsegment-seconds 1\n'
                            f'schedule "{YEARLY[1]}"\n{more}\n')
    configure(source)
    recorder.words = [str(settings)]
    recorder.launch()
    with Ledger(source.client()) as ledger:
        recorder.wait_stored()
        said = destination.succeed("request")
        assert destination.listing()["backups"][1]["time"] in said
        recorder.process.send_signal(signal.SIGUSR1)
        recorder.wait_logged("is verified", 3)
        for server, more, text in ((source, "keep never", "not reloaded"),
                                   (nodes.banyan(), "keep 0s", "earlier ones stay"),
                                   (source, "keep 0s", "removing 2 backups")):
            configure(server, more)
            recorder.process.send_signal(signal.SIGHUP)
            recorder.wait_logged(text)
            recorder.wait_stored()
    assert recorder.stop() == 0 and len(destination.states()) == 1
    ledger.check(destination.restored(), time.time(), may_lack_s=0)


test_a_running_program_takes_requests_and_reloads.limit_s = 150


def test_a_public_key_takes_backups_and_a_key_refuses_plain_ones(nodes: Nodes):
    source, plain = peers.start(nodes, "banyan"), Destination(nodes)
    keys, public = [new_key(nodes, name) for name in "ab"], nodes.folder / "public"
    public.write_bytes(b"".join(subprocess.check_output(["age-keygen", "-y", key]) for key in keys))
    blind, *readers = (Destination(nodes, "", "--key-file", key) for key in (public, *keys))
    plain.succeed("create", url(source))
    assert "not encrypted" in readers[0].fail("restore", "--dir", nodes.folder / "new")
    assert "not encrypted" in readers[0].fail("verify")
    readers[0].succeed("verify", "--allow-unencrypted")
    recorder = Recorder(blind, url(source), *QUICK, *YEARLY, "--keep", "0s")
    recorder.wait_logged("is removed")
    source.call("SET", "k", "precious")
    recorder.wait_stored()
    assert recorder.stop() == 0 and "checksums only" in recorder.log()
    assert "secret key" in blind.fail("verify") and blind.states() == ["verified"]
    assert all(b"precious" in reader.snapshot() for reader in readers)
    last = max(plain.folder.glob("log/*"))
    subprocess.run(["age", "-d", "-i", keys[1], last], check=True, capture_output=True)
    last.write_bytes(last.read_bytes().replace(b"X25519", b"X25518"))
    assert last.name in readers[0].fail("verify") and last.name in plain.listing()["problems"][0]


def test_the_key_file_of_the_service_restores_the_latest_state(nodes: Nodes):
    source, path = peers.start(nodes, "banyan"), nodes.folder / "keys"
    first, second, third = (new_key(nodes, name).read_text() for name in "abc")
    path.write_text(first)
    destination = Destination(nodes, "", "--key-file", path)
    recorder = Recorder(destination, url(source), *QUICK, *YEARLY)
    recorder.wait_stored()
    changes = ((second + first, 2), (second, 2), (third + second, 3))
    for number, (keys, backups) in enumerate(changes):
        path.write_text(keys)
        recorder.process.send_signal(signal.SIGHUP)
        recorder.wait_logged("reloading the settings", number + 1)
        recorder.wait_logged("is stored", backups)
        source.call("SET", "k", f"value{number}")
        recorder.wait_stored()
        assert f"value{number}".encode() in destination.snapshot()
    assert len(destination.states()) == 3 and "cannot be continued" not in recorder.log()


def test_what_root_writes_belongs_to_the_owner_of_the_folder(nodes: Nodes):
    source, home = peers.start(nodes, "banyan"), nodes.folder / "home"
    home.mkdir()
    try:
        os.chown(home, 4321, 4322)
    except OSError as error:
        raise Skip("it needs root") from error
    destination = Destination(nodes, home / "backups")
    destination.succeed("create", url(source), "--keep", "1d")
    destination.succeed("restore", "--dir", home / "data")
    assert {(path.stat().st_uid, path.stat().st_gid) for path in home.rglob("*")} == {(4321, 4322)}
