"""The parts of ./dev chaos that decide without running a program."""
import itertools
from dataclasses import replace
from types import SimpleNamespace

from chaos import honesty, known, promises, setups
from chaos.data import DATA, Marks
from chaos.draw import TABLES, Draw, allowed_rows, check_plan
from chaos.findings import Finding
from chaos.ledger import Account, Allowance, Outcome, Write
from chaos.plan import Event, Plan
from chaos.shrink import shrink
from chaos.story import Blow, Story
from lib.nodes import Nodes

ACKNOWLEDGED, REFUSED, UNKNOWN = Outcome.acknowledged, Outcome.refused, Outcome.unknown


def account_with(data, *writes):
    """Each write is its mark, when it began, and its outcome. It takes a tenth of a second."""
    account = Account("key", "tag", DATA.rows[data])
    account.writes = [Write(mark, began, began + 0.1, outcome) for mark, began, outcome in writes]
    return account


def test_only_a_server_from_before_a_fault_must_have_kept_the_data(nodes: Nodes):
    class Server:
        def __init__(self, copy_since):
            self.copy_since = copy_since
    struck, spared, added = Server(1), Server(1), Server(6)
    story = Story([Blow("kill", [struck], [struck], began=5, forgetful=[struck])])
    assert story.has_wiped([struck, added])
    assert not story.has_wiped([struck, spared]) and not story.has_wiped([added])
    assert not Story().has_wiped([struck])


def test_only_acknowledged_writes_outside_the_window_must_stay(nodes: Nodes):
    account = account_with("lists", ("a", 1, ACKNOWLEDGED), ("b", 5, ACKNOWLEDGED),
                           ("c", 6, UNKNOWN), ("d", 7, REFUSED), ("e", 9, ACKNOWLEDGED))
    failover = Allowance(window=(4, 8))
    assert not account.lost(Marks("ae"), failover)
    assert "lacks 1 acknowledged writes (b)" in account.lost(Marks("ae"), Allowance())
    assert "(a)" in account.lost(Marks("be"), failover)
    assert "(e)" in account.lost(Marks("ab"), failover)
    assert not account.lost(Marks(), Allowance(is_all_lost=True))
    account.settle(Marks("abe"))
    assert "1 of them were on all copies" in account.lost(Marks("ae"), failover)


def test_with_a_bound_on_the_lag_only_a_part_of_the_window_may_be_lost(nodes: Nodes):
    account = account_with("lists", ("a", 5, ACKNOWLEDGED), ("b", 6, ACKNOWLEDGED),
                           ("c", 7, ACKNOWLEDGED), ("d", 7.5, REFUSED))
    bounded = Allowance(window=(4, 8), span_s=1)
    assert not account.lost(Marks("a"), bounded)
    assert "writes of 1.9 s" in account.lost(Marks(), bounded)
    assert not account.lost(Marks(), Allowance(window=(4, 8)))


def test_a_write_may_show_as_often_as_it_may_have_run(nodes: Nodes):
    account = account_with("lists", ("a", 1, ACKNOWLEDGED), ("b", 2, UNKNOWN), ("c", 3, REFUSED))
    assert not account.repeated(Marks("ab"), Allowance())
    assert "twice (a)" in account.repeated(Marks("aab"), Allowance())
    assert "refused or gone (c)" in account.repeated(Marks("ac"), Allowance())
    account.settle(Marks("a"))
    assert not account.repeated(Marks("ab"), Allowance()), "an unanswered write may arrive late"
    counter = account_with("counters", ("n", 1, ACKNOWLEDGED), ("n", 2, ACKNOWLEDGED),
                           ("n", 3, UNKNOWN))
    assert [bool(counter.lost(Marks(n=count), Allowance()) or
                 counter.repeated(Marks(n=count), Allowance())) for count in (1, 2, 3, 4)] == \
        [True, False, False, True]


def test_a_key_may_expire_only_if_a_renewal_was_late(nodes: Nodes):
    in_time = account_with("renewed-expiry", *((mark, at, ACKNOWLEDGED)
                                               for at, mark in enumerate("abcde")))
    assert in_time.lost(Marks("de"), Allowance())
    late = account_with("renewed-expiry", ("a", 0, ACKNOWLEDGED), ("b", 1, UNKNOWN),
                        ("c", 4, ACKNOWLEDGED), ("d", 5, ACKNOWLEDGED))
    assert not late.lost(Marks("cd"), Allowance())
    assert late.lost(Marks("c"), Allowance())


def test_the_plans_of_a_seed_are_valid_and_cover_every_pair(nodes: Nodes):
    draw = Draw(1, allowed_rows([]))
    assert {row for pair in draw.possible for row in pair} == \
        {row for table in TABLES for row in table.rows}, "every row can be drawn"
    assert ("power-loss", "quorum-cluster") in draw.possible
    assert ("sharded", "two-sites") not in draw.possible
    covered = set()
    for plan in itertools.islice(draw, 1000):
        covered |= draw.pairs_of(plan.setup, plan.rounds)
        check_plan(plan)
        if covered >= draw.possible:
            break
    assert covered == draw.possible, sorted(covered ^ draw.possible)[:20]


def test_only_limits_the_tables_that_it_names(nodes: Nodes):
    only = allowed_rows(["quorum", "kill", "failover"])
    plans = list(itertools.islice(Draw(5, only), 20))
    assert plans == list(itertools.islice(Draw(5, only), 20))
    assert all(plan.has("quorum") for plan in plans)
    assert {event.rows[0] for plan in plans for event in itertools.chain(*plan.rounds)} == \
        {"kill", "failover"}
    rare = Draw(5, allowed_rows(["kill", "stranger-at-old-address"]))
    assert all(all(plan.rounds) for plan in itertools.islice(rare, 30))
    assert allowed_rows(["cut"], otherwise=["kill", "quorum"]) == allowed_rows(["cut", "quorum"])
    assert Draw(5, allowed_rows(["no-faults"])).plan().events() == 0
    for words, cause in ((["quorom"], "no row quorom"),
                         (["sharded", "two-sites"], "no deployment has"),
                         (["sentinel", "move-slots"], "move-slots")):
        try:
            Draw(5, allowed_rows(words), wanted=words)
            assert False, words
        except ValueError as error:
            assert cause in str(error)


def test_a_plan_that_would_test_nothing_is_refused(nodes: Nodes):
    plan = Draw(5, allowed_rows(["sentinel", "commands", "kill"])).plan()
    for wrong, cause in (({"rate": 0}, "positive rate"), ({"setup": plan.setup[1:]}, "lacks rows"),
                         ({"setup": (*plan.setup, "cluster")}, "exclude each other"),
                         ({"rounds": ((Event(()),),)}, "one fault or operation")):
        try:
            check_plan(replace(plan, **wrong))
            assert False, wrong
        except ValueError as error:
            assert cause in str(error)


def test_a_failure_is_shrunk_to_the_events_that_cause_it(nodes: Nodes):
    a, b, c, d, e = (Event((name,)) for name in "abcde")
    plan = Plan((), ((a, b), (c,), (d, e), (c,)))

    def fails(shorter):
        events = list(itertools.chain(*shorter.rounds))
        return b in events and e in events
    assert shrink(plan, 3, fails).rounds == ((b,), (e,))


def test_the_manual_has_a_promise_for_every_deployment(nodes: Nodes):
    for layout in setups.LAYOUTS.rows:
        assert promises.promise_for(Plan((layout,), ())).served_s > 0
    quorum = promises.promise_for(Plan(("quorum",), ()))
    assert quorum.loss is promises.Loss.nothing and quorum.has_failover
    assert promises.promise_for(Plan(("quorum", "two-sites"), ())).whole_s > quorum.whole_s


def test_a_known_failure_excuses_only_its_own_circumstances(nodes: Nodes):
    known.read(known.FILE)  # it raises an error for a wrong line
    (nodes.folder / "known").write_text("#\nsome_case; safety/lost; cluster kill|cut; of lists\n")
    failures = known.read(nodes.folder / "known")
    plan = Plan(("cluster",), ((Event(("kill",)),), (Event(("freeze",)),)))
    assert [known.name_of(failures, plan, Finding(*each)) for each in (
        ("safety/lost", "of lists", 1), ("safety/lost", "of lists", 2),
        ("safety/lost", "of sets", 1), ("safety/repeated", "of lists", 1))] == \
        ["some_case", None, None, None]


def probed(nodes: Nodes, keys: int, offset: str, link: str, log: str = ""):
    info = {"role": "slave", "slave_repl_offset": offset, "master_link_status": link}
    replica = SimpleNamespace(info=lambda _: info, pipeline=lambda _: ["OK", None, keys],
                              log=nodes.folder / "log")
    replica.log.write_text(log)
    return honesty.probe(replica, SimpleNamespace(resident_tag="t"), has_stock=False)


def test_only_a_replica_that_never_had_its_data_counts_as_empty(nodes: Nodes):
    def state(keys: int, offset: str, link: str) -> str:
        return probed(nodes, keys, offset, link)[1]
    assert state(0, "0", "down") == honesty.EMPTY
    assert state(5, "0", "down") == state(0, "70", "down") == state(0, "0", "up") == honesty.SERVES


def test_a_replica_is_not_judged_while_its_last_copy_is_unfinished(nodes: Nodes):
    begun = "The primary 10.0.0.1:6379 begins a full synchronisation\n"
    assert probed(nodes, 5, "70", "down", begun) is None
    for later in ("Finished with success", "Banyan is starting"):
        assert probed(nodes, 5, "70", "down", begun + later) == (False, honesty.SERVES)
