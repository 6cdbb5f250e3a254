#include "protocols/cluster/message.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "protocols/cluster/packed.h"

namespace banyan::cluster {
namespace {

// Messages of a cluster of redis-server 7.0.15, one file per type.
std::string captured(const std::string& name) {
  std::ifstream file("fuzz/corpus/cluster_message/" + name, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

NodeId id(char c) { return NodeId::parse(std::string(40, c)).value(); }

Message ping() {
  return {.header = {.type = MessageType::ping, .sender = id('a')}, .body = Gossip{}};
}

TEST(Message, of_redis_is_read_and_written_byte_for_byte) {
  std::size_t count = 0;
  for (const auto& entry : std::filesystem::directory_iterator("fuzz/corpus/cluster_message")) {
    const std::string name = entry.path().filename(), bytes = captured(name);
    const auto message = decode(bytes);
    ASSERT_TRUE(message) << name << ": " << message.error().describe();
    EXPECT_EQ(encode(*message), bytes) << name;
    EXPECT_EQ(frame_bytes(bytes).value(), bytes.size());
    EXPECT_EQ(name.substr(0, name.rfind('_')), to_string(message->header.type));
    ++count;
  }
  EXPECT_GE(count, 12U);
}

TEST(Message, of_redis_tells_the_owner_of_slots) {
  const Message update = decode(captured("update_4352")).value();
  const auto& ownership = std::get<Ownership>(update.body);
  EXPECT_EQ(ownership.slots.ranges(), (std::vector<SlotSet::Range>{{0, 5460}}));
  EXPECT_EQ(ownership.config_epoch, Epoch{5});
  const Message publication = decode(captured("publish_2273")).value();
  EXPECT_EQ(std::get<Publication>(publication.body), (Publication{"news", "hello"}));
  const Message pong = decode(captured("pong_2592")).value();
  const auto& gossip = std::get<Gossip>(pong.body);
  EXPECT_EQ(gossip.entries.size(), 3U);
  EXPECT_TRUE(gossip.labels.hostname.ends_with(".example")) << gossip.labels.hostname;
  EXPECT_EQ(gossip.entries[0].address.host, "127.0.0.1");
}

TEST(Message, has_its_ports_exchanged_in_a_cluster_with_tls) {
  const Address address{.host = "h", .port = 1, .tls_port = 2, .bus_port = 3};
  const Address exchanged{.host = "h", .port = 2, .tls_port = 1, .bus_port = 3};
  Message message = ping();
  message.header.address = address;
  message.body = Gossip{.entries = {{.id = id('b'), .address = address}}};
  exchange_ports(message);
  EXPECT_EQ(message.header.address, exchanged);
  EXPECT_EQ(std::get<Gossip>(message.body).entries[0].address, exchanged);
}

TEST(Message, says_nothing_that_nodes_conf_cannot_hold) {
  Message message = ping();
  message.header.address.host = "a b";
  message.header.message_flags = kHasExtensions;
  message.body = Gossip{.entries = {{.id = id('b'), .address = {.host = "a,b", .port = 1}}},
                        .labels = {.hostname = "a\nb", .node_name = "a,b", .zone = "eu1"}};
  const Message read = decode(encode(message)).value();
  EXPECT_EQ(read.header.address.host, "");
  const Gossip& gossip = std::get<Gossip>(read.body);
  EXPECT_EQ(gossip.labels, (Labels{.zone = "eu1"}));
  EXPECT_EQ(gossip.entries[0].address.host, "");
  // Names that Redis cannot read back from its own nodes.conf.
  for (const char* name : {"a\"b", "a'b", "a=b", "a{b}", "a:b"}) {
    message.body = Gossip{.labels = {.hostname = name, .node_name = name, .client_ipv4 = name}};
    EXPECT_EQ(std::get<Gossip>(decode(encode(message)).value().body).labels, Labels()) << name;
  }
}

TEST(Message, carries_each_mark_between_servers_of_ours_only) {
  for (const auto mark :
       {&Marks::watches, &Marks::suspects, &Marks::has_vanished, &Marks::disowns, &Marks::is_deputy,
        &Marks::has_restarted, &Marks::is_behind, &Marks::inherits}) {
    Message message = ping();
    message.header.marks.*mark = true;
    EXPECT_EQ(decode(encode(message)).value().header.marks, Marks());
    message.header.unpacks = true;
    EXPECT_EQ(decode(encode(message)).value(), message);
  }
}

TEST(Message, carries_all_extensions) {
  Message message = ping();
  message.header.message_flags = kHasExtensions;
  message.body =
      Gossip{.entries = {{.id = id('b'), .address = {.host = "::1", .port = 1}}},
             .labels = {.hostname = "a.example",
                        .node_name = "Zürich8",
                        .zone = "eu-1a",
                        .client_ipv4 = "1.2.3.4",
                        .client_ipv6 = "fe80::1"},
             .forgotten = {{id('c'), 60}, {id('d'), 1}},
             .shard = id('e'),
             .open_slots = {{5, false, id('b')}, {5461, true, id('c')}, {6000, false, id('b')}},
             .priority = 7,
             .feeder = id('f'),
             .ended = {id('a'), id('c')}};
  const std::string bytes = encode(message);
  EXPECT_EQ(bytes.size(), 2256U + 104 + 2 * (8 + 16) + 3 * (8 + 8) + 2 * (8 + 48) + (8 + 40) +
                              (8 + 48) + 2 * (8 + 48) + (8 + 80));
  EXPECT_EQ(decode(bytes).value(), message);
}

TEST(Message, carries_a_lag_floor_even_while_it_is_unknown) {
  Message message = ping();
  message.header.message_flags = kHasExtensions;
  for (const quorum::Position& floor : {quorum::Position{}, {std::string(40, 'a'), 1234567}}) {
    message.body = Gossip{.floor = floor};
    EXPECT_EQ(decode(encode(message)).value(), message);
  }
}

TEST(Message, that_module_sends_has_thirteen_bytes_before_its_data) {
  Message message = ping();
  message.header.type = MessageType::module;
  message.body = ModuleData{.module = 0x0102030405060708, .type = 7, .data = "abc"};
  const std::string bytes = encode(message);
  EXPECT_EQ(bytes.substr(kHeaderBytes), Bytes("\x08\7\6\5\4\3\2\1\0\0\0\3\7abc", 16));
  EXPECT_EQ(decode(bytes).value(), message);
}

TEST(Message, with_contradictory_lengths_is_refused) {
  const std::string whole = encode(ping());
  EXPECT_FALSE(decode(whole.substr(0, whole.size() - 1)));
  EXPECT_FALSE(decode(whole + 'x'));
  std::string more_gossip = whole;
  more_gossip[15] = 1;
  EXPECT_FALSE(decode(more_gossip));
  std::string no_signature = whole;
  no_signature[0] = 'X';
  EXPECT_FALSE(frame_bytes(no_signature));
}

// Their sum, truncated to 32 bits, equals the right length.
TEST(Message, is_refused_if_channel_and_text_overflow_together) {
  Message message = ping();
  message.header.type = MessageType::publish;
  message.body = Publication{"channel", "text"};
  std::string bytes = encode(message);
  bytes.replace(kHeaderBytes, 8, Bytes("\xff\xff\xff\xff\0\0\0\x0c", 8));
  EXPECT_FALSE(decode(bytes));
}

TEST(Message, with_an_extension_longer_than_itself_is_refused) {
  Message message = ping();
  message.body = Gossip{.labels = {.hostname = "a"}};
  std::string bytes = encode(message);
  for (const char length : {'\0', '\7', '\x18', '\x0c'}) {
    bytes[kHeaderBytes + 3] = length;
    EXPECT_FALSE(decode(bytes)) << int{length};
  }
}

TEST(Message, with_an_epoch_that_leaves_no_room_for_the_next_is_refused) {
  std::string bytes = encode(ping());
  bytes[16] = '\x7f';
  EXPECT_FALSE(decode(bytes));
}

TEST(Message, is_packed_to_a_fraction_and_read_all_the_same) {
  for (const char* name : {"ping_2672", "pong_2592", "publish_2273", "update_4352"}) {
    const std::string frame = captured(name), packed = pack(frame);
    EXPECT_LT(packed.size(), frame.size() / 5) << name;
    EXPECT_EQ(frame_bytes(packed).value(), packed.size());
    EXPECT_EQ(encode(decode(packed).value()), frame);
  }
  Message message = ping();
  message.header.unpacks = true;
  message.header.won_epoch = Epoch{3};
  message.header.statement = 4;
  EXPECT_EQ(decode(encode(message)).value(), message);
}

TEST(Message, is_unpacked_whatever_the_lengths_of_its_runs) {
  for (std::size_t run = 0; run < 600; ++run) {
    const std::string frame = std::string(100, '\0') + std::string(run % 40, 'a') + "literal text" +
                              std::string(run, '\xff') + std::string(run % 5, 'z');
    const std::string packed = pack(frame);
    ASSERT_LT(packed.size(), frame.size());
    ASSERT_EQ(unpack(packed).value(), frame);
  }
}

TEST(Message, that_is_packed_and_damaged_is_refused) {
  const std::string packed = pack(captured("pong_2592"));
  EXPECT_FALSE(decode(Bytes(packed).substr(0, packed.size() - 1)));
  EXPECT_FALSE(decode(Bytes(packed).substr(0, 8)));
  std::string longer = packed;
  longer[8] = '\x7f';
  EXPECT_FALSE(decode(longer)) << "it says that it is 2 GB long";
  const std::string twice = std::string(100, 'x') + packed;
  EXPECT_FALSE(decode(pack(twice)));
}

TEST(SlotSet, that_is_a_copy_goes_its_own_way) {
  SlotSet set;
  set.add({0, 9});
  SlotSet copy = set;
  copy.remove(3);
  copy.for_each([&](Slot slot) { copy.remove(slot); });
  EXPECT_EQ(copy, SlotSet());
  EXPECT_EQ(set.count(), 10U);
}

TEST(SlotSet, keeps_its_count_and_is_equal_when_it_holds_the_same) {
  SlotSet set;
  set.add({100, 200});
  set.add(Slot{16383});
  set.add(Slot{150});
  EXPECT_EQ(set.count(), 102U);
  EXPECT_EQ(SlotSet::from_bytes(set.bytes()), set);
  EXPECT_EQ(set.ranges(), (std::vector<SlotSet::Range>{{100, 200}, {16383, 16383}}));
  for (Slot slot = 0; slot < 300; ++slot) set.remove(slot);
  set.remove(16383);
  EXPECT_EQ(set, SlotSet());
}

}  // namespace
}  // namespace banyan::cluster
