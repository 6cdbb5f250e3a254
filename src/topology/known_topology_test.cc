#include "topology/known_topology.h"

#include <gtest/gtest.h>

namespace banyan::topology {
namespace {

Address at(std::uint16_t port) { return {.host = "::1", .port = port, .path = {}}; }

KnownTopology example() {
  return {.members = {at(1), {.host = {}, .port = 0, .path = "/run/a b.sock"}},
          .watched = {{"shop a:1", at(2), 7, {{at(3), "id3"}, {at(4), "id4"}}}, {"other", at(5)}}};
}

TEST(KnownTopologyTest, it_survives_its_encoding) {
  const KnownTopology decoded = decode_topology(encode(example()));
  EXPECT_EQ(decoded.members, example().members);
  ASSERT_EQ(decoded.watched.size(), 2);
  EXPECT_EQ(decoded.find("shop a:1")->epoch, 7);
  EXPECT_EQ(decoded.find("shop a:1")->sentinels.at(1).id, "id4");
  EXPECT_EQ(decoded.find("other")->primary, at(5));
}

TEST(KnownTopologyTest, the_beginning_of_an_encoding_gives_a_part) {
  const std::string whole = encode(example());
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_TRUE(whole.starts_with(encode(decode_topology(whole.substr(0, size))))) << size;
}

TEST(KnownTopologyTest, an_update_keeps_what_it_is_silent_about) {
  KnownTopology known = example();
  known.update({.members = {}, .watched = {{"other", at(6), 1}}});
  EXPECT_EQ(known.members, example().members);
  EXPECT_EQ(known.find("shop a:1")->primary, at(2));
  EXPECT_EQ(known.find("other")->primary, at(6));
}

TEST(KnownTopologyTest, an_update_without_a_primary_changes_only_the_sentinels) {
  KnownTopology known = example();
  known.update({.members = {}, .watched = {{"shop a:1", {}, 0, {{at(8), "id8"}}}}});
  EXPECT_EQ(known.find("shop a:1")->primary, at(2));
  EXPECT_EQ(known.find("shop a:1")->epoch, 7);
  EXPECT_EQ(known.find("shop a:1")->sentinels.at(0).id, "id8");
}

}  // namespace
}  // namespace banyan::topology
