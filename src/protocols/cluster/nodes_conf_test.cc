#include "protocols/cluster/nodes_conf.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

namespace banyan::cluster {
namespace {

TEST(NodesConf, of_redis_70_is_read) {
  std::ifstream file("fuzz/corpus/cluster_nodes/moves.conf");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  const auto read = parse_nodes(text);
  ASSERT_TRUE(read) << read.error().describe();
  EXPECT_EQ(read->current_epoch, Epoch{6});
  EXPECT_EQ(read->vote_epoch, Epoch{5});
  EXPECT_EQ(read->myself().slots.count(), 5461U);
  EXPECT_EQ(read->nodes[1].labels.hostname, "node1.example");
  EXPECT_EQ(read->nodes[1].primary, read->nodes[2].id);
  EXPECT_EQ(read->nodes[2].flags, kPrimary | kSilent);
  ASSERT_EQ(read->open_slots.size(), 2U);
  EXPECT_EQ(read->open_slots[0].slot, 77);
  EXPECT_TRUE(read->open_slots[1].is_importing);
  EXPECT_EQ(parse_nodes(write_nodes(*read)).value(), *read);
  // Clients get lines in the format of Redis 7.0.
  EXPECT_TRUE(Bytes(text).contains(describe_node(*read, read->nodes[1]) + '\n'));
}

TEST(NodesConf, is_written_as_redis_72_does) {
  const std::string text =
      "af8c2a61f330040a4211a81fc4f75d2e660e14be 10.0.0.1:6379@16379,,tls-port=0,"
      "shard-id=292f8b365bb7edb5e285caf0b7e6ddc7265d2f4f myself,master - 0 0 1 connected 0-16383\n"
      "6f9674f3362502c7dc40b6d23dd9ceb23319f63c ::1:6379@16379,b.example,tls-port=6380,nodename=b,"
      "shard-id=292f8b365bb7edb5e285caf0b7e6ddc7265d2f4f slave,nofailover "
      "af8c2a61f330040a4211a81fc4f75d2e660e14be 5 7 1 disconnected\n"
      "vars currentEpoch 1 lastVoteEpoch 0\n";
  const auto read = parse_nodes(text);
  ASSERT_TRUE(read) << read.error().describe();
  EXPECT_EQ(read->nodes[1].address.host, "::1");
  EXPECT_EQ(read->nodes[1].address.tls_port, 6380);
  EXPECT_EQ(write_nodes(*read), text);
}

TEST(NodesConf, names_the_port_without_tls_in_either_place) {
  const std::string self(40, 'a');
  const auto address_in = [&](const std::string& place) {
    return parse_nodes(self + " " + place + " myself,master - 0 0 1 connected\n" +
                       "vars currentEpoch 1 lastVoteEpoch 0\n")
        .value()
        .nodes[0]
        .address;
  };
  const Address address{.host = "h", .port = 1, .tls_port = 3, .bus_port = 2};
  EXPECT_EQ(address_in("h:1@2,,tls-port=3"), address);
  EXPECT_EQ(address_in("h:3@2,,tcp-port=1"), address);
}

// Redis 7.2 and 7.4 do not start if a node's line has an unknown field.
TEST(NodesConf, has_no_fields_that_some_versions_of_redis_refuse) {
  const std::string self(40, 'a'), vars = "vars currentEpoch 1 lastVoteEpoch 0";
  const auto text = [&](const char* extras, const std::string& variables) {
    return self + " h:1@2,,tls-port=0" + extras + " myself,master - 0 0 1 connected\n" + vars +
           variables + "\n";
  };
  const auto of_valkey = parse_nodes(text(",client-ipv4=1.2.3.4,client-ipv6=fe80::1", ""));
  ASSERT_TRUE(of_valkey) << of_valkey.error().describe();
  EXPECT_EQ(of_valkey->nodes[0].labels.client_ipv6, "fe80::1");
  const std::string written = write_nodes(*of_valkey);
  EXPECT_EQ(written, text("", " clientAddresses " + self + "/1.2.3.4/fe80::1"));
  EXPECT_EQ(parse_nodes(written).value(), *of_valkey);
}

TEST(NodesConf, that_is_wrong_says_where_and_why) {
  const std::string self(40, 'a'), other(40, 'b');
  const std::string mine = self + " h:1@2 myself,master - 0 0 1 connected";
  const std::string vars = "\nvars currentEpoch 1 lastVoteEpoch 0\n";
  const auto error = [](const std::string& text) {
    const auto read = parse_nodes(text);
    return read ? "fine" : std::string(read.error().text());
  };
  EXPECT_EQ(error(mine + vars), "fine");
  EXPECT_EQ(error(""), "the file is incomplete: its last line, vars, is missing");
  EXPECT_EQ(error(mine), "the file is incomplete: its last line, vars, is missing");
  EXPECT_EQ(error("\n" + mine + " 5-x" + vars), "line 2: 'x' is not a valid slot");
  EXPECT_EQ(error(mine + " 5 3-7" + vars), "line 1: slot 5 has two owners");
  EXPECT_EQ(error(mine + " [5->-" + self + vars),
            "line 1: '[5->-" + self + "' is not a valid migrating or importing slot");
  EXPECT_EQ(error(mine + "\n" + mine + vars), "line 2: the node is listed twice");
  EXPECT_EQ(error(other + " h:1@2 master - 0 0 1 connected" + vars),
            "exactly one node must have the flag 'myself'");
  EXPECT_EQ(error(self + " h:1@2 myself,slave - 0 0 1 connected" + vars),
            "a replica must name its primary, and a primary must not name one");
  EXPECT_EQ(error(self + " h:1@2 myself,king - 0 0 1 connected" + vars),
            "line 1: 'king' is not a known flag");
  EXPECT_EQ(error(mine + "\nvars currentEpoch x" + vars), "line 2: 'x' is not a valid epoch");
}

TEST(NodesConf, keeps_predecessors_and_grants) {
  const std::string self(40, 'a'), other(40, 'b'), old(40, 'c');
  const std::string text = self + " h:1@2,,tls-port=0 myself,master - 0 0 3 connected 1-9 11\n" +
                           "vars currentEpoch 4 lastVoteEpoch 0 succeeded " + self + '/' + old +
                           " granted " + other + "/4/2-3,11 feeder " + other + " wonEpoch 2\n";
  const auto read = parse_nodes(text);
  ASSERT_TRUE(read) << read.error().describe();
  EXPECT_EQ(read->myself().predecessors.at(0).text(), old);
  EXPECT_EQ(read->grant->slots.count(), 3U);
  EXPECT_EQ(read->feeder.text(), other);
  EXPECT_EQ(write_nodes(*read), text);
}

TEST(NodesConf, never_has_a_current_epoch_below_one_that_it_names) {
  const std::string text =
      std::string(40, 'a') +
      " h:1@2 myself,master - 0 0 9 connected\nvars currentEpoch 1 lastVoteEpoch 3";
  EXPECT_EQ(parse_nodes(text).value().current_epoch, Epoch{9});
}

}  // namespace
}  // namespace banyan::cluster
