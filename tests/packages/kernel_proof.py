"""The Debian package in a virtual machine, under Debian's kernel and systemd:
./dev package --prove --filter kernel."""
from lib.guest import Guest
from lib.nodes import Nodes

INSTALL = "dpkg -i /proof/banyan_*.deb"


def test_one_address_keeps_working_behind_lvs(nodes: Nodes):
    with Guest(nodes.folder) as guest:
        for line in guest.lines("python3 /proof/tests/packages/one_address.py"):
            print(line)


def test_a_server_stays_within_the_limit_of_its_control_group(nodes: Nodes):
    fill = ("local n = redis.call('DBSIZE') "
            "for i = 1, 100 do redis.call('SETRANGE', n + i, 10000, 'x') end")
    with Guest(nodes.folder) as guest:
        guest.shell(f"{INSTALL}; systemctl set-property banyan MemoryMax=200M MemorySwapMax=0; "
                    "echo maxmemory-auto yes >>/etc/banyan/banyan.conf; systemctl restart banyan")
        process = guest.shell("systemctl show -P MainPID banyan")
        replies = guest.shell(f'redis-cli --raw -r 400 EVAL "{fill}" 0 | uniq')
        assert "OOM command not allowed" in replies, replies[-500:]
        assert int(guest.shell("redis-cli --raw DBSIZE")) > 5000
        assert guest.shell("redis-cli --raw SAVE") == "OK"
        assert guest.shell("systemctl show -P MainPID banyan") == process
        assert "oom_kill 0" in guest.shell(
            "cat /sys/fs/cgroup/system.slice/banyan.service/memory.events")


def test_writes_and_the_settings_of_lvs_survive_a_power_cut(nodes: Nodes):
    with Guest(nodes.folder) as guest:
        # The guest is a director and a proxy's machine at once, with an interface of its own.
        guest.shell(
            f"{INSTALL}; echo appendfsync always >>/etc/banyan/banyan.conf; "
            "systemctl restart banyan; cp /usr/share/banyan/vip/lvs.conf "
            "/etc/keepalived/keepalived.conf; mkdir /etc/systemd/system/keepalived.service.d; "
            "printf '[Service]\\nExecStartPre=ip link add eth0 up type veth\\n"
            "ExecStartPre=ip address add 10.0.0.8/24 dev eth0\\n' "
            ">/etc/systemd/system/keepalived.service.d/card.conf; "
            "systemctl enable banyan-proxy banyan-vip@10.0.0.10; sync")
        for _ in range(2):
            lines = guest.lines("stdbuf -oL redis-cli --raw -r 1000000 INCR count")
            acknowledged = [int(next(lines)) for _ in range(300)][-1]
            guest.cut_power()
            guest.boot()
            assert int(guest.shell("redis-cli --raw -p 6390 GET count")) >= acknowledged
        assert "10.0.0.10/32" in guest.shell("ip address show dev lo")
        assert guest.shell("sysctl -n net.ipv4.conf.all.arp_ignore") == "1"
        assert guest.shell(
            "timeout 30 sh -c 'until ipvsadm -Ln | grep -q 10.0.0.10; do sleep 0.2; done'; "
            "sysctl -n net.ipv4.vs.expire_nodest_conn net.ipv4.vs.sloppy_tcp").split() == ["1", "1"]


test_one_address_keeps_working_behind_lvs.limit_s = 2400
test_a_server_stays_within_the_limit_of_its_control_group.limit_s = 900
test_writes_and_the_settings_of_lvs_survive_a_power_cut.limit_s = 900
