"""The test runner recognizes the crashes of the real programs."""
from devkit import process_tests
from lib.nodes import Nodes
from lib.proxy import proxy_path

CRASHING = '''
import signal
from lib.proxy import start_proxy, url_of

def crash(node, *command):
    node.client().send(*command)
    node.process.wait(60)
    node.start()

def test_segmentation_fault(nodes):
    crash(nodes.banyan(enable_debug_command="yes", crash_log_enabled="no"), "DEBUG", "SEGFAULT")

def test_failed_check(nodes):
    crash(nodes.banyan(enable_debug_command="yes", use_exit_on_panic="yes"), "DEBUG", "ASSERT")

def test_proxy(nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    proxy.process.send_signal(signal.SIGABRT)
    assert proxy.process.wait(60) == 0

def test_kill(nodes):
    node = nodes.banyan()
    node.kill()
    node.call("PING")
'''


def test_a_crash_is_never_taken_for_a_flaky_failure(nodes: Nodes):
    path = nodes.folder / "crashing_test.py"
    path.write_text(CRASHING)
    env = {"BANYAN_PROXY": str(proxy_path())}
    tallies = {test.name: process_tests.run_test(test, env)
               for test in process_tests.discover([path])}
    may_be_flaky = {name: [each.may_be_flaky for each in tally.failures]
                    for name, tally in tallies.items()}
    assert may_be_flaky == {"test_segmentation_fault": [False], "test_failed_check": [False],
                            "test_proxy": [False], "test_kill": [True]}, tallies
