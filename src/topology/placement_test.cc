// Tests of where keys live. tests/proxy/places_test.py compares with the real Twemproxy; the
// numbers here are those that the others' documents and programs give.
#include "topology/placement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "topology/md5.h"

namespace banyan::topology {
namespace {

std::vector<std::uint32_t> places(const Placement& placement,
                                  const std::vector<std::string>& keys) {
  std::vector<std::uint32_t> found;
  for (const std::string& key : keys) found.push_back(placement.member_of(key));
  return found;
}

Members named(std::initializer_list<const char*> names) {
  Members members;
  for (const char* name : names) members.push_back({name, 1});
  return members;
}

TEST(Hashes, give_the_published_check_values) {
  EXPECT_EQ(md5("")[0], 0xd98c1dd4);  // d41d8cd9..., little-endian
  EXPECT_EQ(md5("12345678901234567890123456789012345678901234567890123456789012345678901234567890"),
            (std::array<std::uint32_t, 4>{0xa2f4ed57, 0x55c9e32b, 0x2eda49ac, 0x7ab60721}));
  EXPECT_EQ(hash(Hash::crc32a, "123456789"), 0xcbf43926);
  EXPECT_EQ(hash(Hash::fnv1a_32, "foobar"), 0xbf9cf968);
  EXPECT_EQ(hash(Hash::fnv1a_64, "foobar"), 0x85944171f73967e8 & 0xffffffff);
  EXPECT_EQ(hash(Hash::one_at_a_time, "a"), 0xca2e9442);
  EXPECT_EQ(hash(Hash::slot, "123456789"), 0x31c3);
  EXPECT_EQ(hash(Hash::xxhash64, ""), 0xef46db3751d8e999);
  EXPECT_EQ(hash(Hash::xxhash64, "a"), 0xd24ec4f1a98c6e5b);
  EXPECT_EQ(hash(Hash::xxhash64, "abc"), 0x44bc2cf5ad770999);
  EXPECT_EQ(hash(Hash::murmur64, ""), std::uint64_t{8371356515094919947});
  EXPECT_EQ(hash(Hash::murmur64, "a"), std::uint64_t{7990182172224381693});
  EXPECT_EQ(hash(Hash::murmur64, "hello world"),
            static_cast<std::uint64_t>(std::int64_t{-7467008419718616472}));
}

TEST(Hashes, are_found_by_the_names_in_twemproxys_file) {
  EXPECT_EQ(find_hash("one_at_a_time"), Hash::one_at_a_time);
  EXPECT_EQ(find_hash("fnv1a_64"), Hash::fnv1a_64);
  EXPECT_EQ(find_hash("jenkins"), Hash::jenkins);
  EXPECT_EQ(find_hash("sha1"), std::nullopt);
}

TEST(Tags, are_what_each_program_takes_them_for) {
  const Tag pair{.kind = Tag::Kind::pair}, codis{.kind = Tag::Kind::pair_or_none},
      jedis{.kind = Tag::Kind::jedis}, dollars{.kind = Tag::Kind::pair, .open = '$', .close = '$'};
  EXPECT_EQ(pair.part_of("a{b}c{d}"), "b");
  EXPECT_EQ(pair.part_of("a{}c{d}"), "a{}c{d}");
  EXPECT_EQ(pair.part_of("a}b{c"), "a}b{c");
  EXPECT_EQ(pair.part_of("{{a}}"), "{a");
  EXPECT_EQ(dollars.part_of("user$7$name"), "7");
  EXPECT_EQ(codis.part_of("a{}c{d}"), "");
  EXPECT_EQ(jedis.part_of("a{}c}d"), "}c");
  EXPECT_EQ(jedis.part_of("{a\nb}{c}"), "c");
  EXPECT_EQ(jedis.part_of("{}"), "{}");
  EXPECT_EQ(Tag{}.part_of("{a}"), "{a}");
}

TEST(Placement, of_jedis_keeps_its_places) {
  const std::vector<std::string> keys = {
      "a",           "b",        "c",        "foo", "bar", "user:1000", "{user:1000}.cart",
      "hello world", "12345678", "123456789"};
  const Placement unnamed = Placement::jedis(Members(3));
  EXPECT_EQ(places(unnamed, keys), (std::vector<std::uint32_t>{1, 2, 1, 0, 2, 2, 2, 1, 2, 1}));
  const Placement weighted = Placement::jedis({{"alpha", 1}, {"beta", 2}});
  const std::vector<std::uint32_t> expected = {0, 1, 0, 1, 1, 1, 1, 0, 1, 0};
  EXPECT_EQ(places(weighted, keys), expected);
}

TEST(Placement, in_slots_is_that_of_redis_cluster_and_codis) {
  EXPECT_EQ(cluster_slot("key:test:2"), 9252U);
  EXPECT_EQ(cluster_slot("foo"), 12182U);
  EXPECT_EQ(cluster_slot("{x}y"), 16287U);
  EXPECT_EQ(codis_slot("a"), 579U);
  EXPECT_EQ(codis_slot("b"), 1017U);
  EXPECT_EQ(codis_slot("x{c}"), 879U);
  const Members members = {{"a", 1}, {"b", 3}};
  const Placement cluster = Placement::cluster(divide_slots(kClusterSlots, members));
  EXPECT_EQ(places(cluster, {"x", "{x}", "foo"}), (std::vector<std::uint32_t>{1, 1, 1}));
  const std::vector<std::uint32_t> owners = divide_slots(kCodisSlots, members);
  EXPECT_EQ(std::ranges::count(owners, 0U), 256);
  EXPECT_EQ(Placement::codis(owners).member_of("a"), 1U);
}

TEST(Placement, gives_members_keys_in_proportion_to_their_weights) {
  const Members members = {{"one", 1}, {"two", 2}, {"five", 5}};
  for (const Placement& placement :
       {Placement::modula(Hash::fnv1a_64, members), Placement::ketama(Hash::md5, members),
        Placement::jedis(members), Placement::rendezvous(members)}) {
    std::array<int, 3> counts{};
    for (int i = 0; i < 20'000; ++i) ++counts[placement.member_of("key:" + std::to_string(i))];
    EXPECT_NEAR(counts[0], 2'500, 700);
    EXPECT_NEAR(counts[1], 5'000, 1'100);
    EXPECT_NEAR(counts[2], 12'500, 1'500);
  }
}

TEST(Placement, by_rendezvous_moves_only_the_keys_of_a_lost_member) {
  const Members before = named({"a", "b", "c", "d"}), after = named({"a", "c", "d"});
  double share = 0;
  for (const Move& move :
       moves(Placement::rendezvous(before), before, Placement::rendezvous(after), after)) {
    EXPECT_EQ(move.from, "b");
    share += move.share;
  }
  EXPECT_NEAR(share, 0.25, 0.01);
}

TEST(Placement, by_modulo_moves_most_keys_when_a_member_joins) {
  const Members before = named({"a", "b", "c"}), after = named({"a", "b", "c", "d"});
  double share = 0;
  for (const Move& move : moves(Placement::modula(Hash::murmur, before), before,
                                Placement::modula(Hash::murmur, after), after))
    share += move.share;
  EXPECT_NEAR(share, 0.75, 0.01);
}

TEST(Placement, gives_only_the_keys_of_missing_members_to_others) {
  const Members members = named({"a", "b", "c", "d"});
  for (const Placement& placement :
       {Placement::ketama(Hash::md5, members), Placement::modula(Hash::crc16, members)}) {
    std::array<int, 4> inherited{};
    for (int i = 0; i < 1000; ++i) {
      const std::string key = std::to_string(i);
      const std::uint32_t usual = placement.member_of(key);
      const std::uint32_t now = placement.member_of(key, {false, true, false, false});
      if (usual == 1)
        ++inherited.at(now);
      else
        EXPECT_EQ(now, usual);
    }
    EXPECT_EQ(inherited[1], 0);
    for (const std::size_t other : {0, 2, 3}) EXPECT_GT(inherited.at(other), 20);
  }
}

// With equal weights, as Twemproxy has it when it has ejected one.
TEST(Placement, by_ketama_goes_on_as_if_a_missing_member_had_never_been) {
  const Members others = named({"a", "c", "d"});
  const Placement with = Placement::ketama(Hash::md5, named({"a", "b", "c", "d"}));
  const Placement without = Placement::ketama(Hash::md5, others);
  for (int i = 0; i < 1000; ++i) {
    const std::string key = std::to_string(i);
    const std::uint32_t now = with.member_of(key, {false, true, false, false});
    EXPECT_EQ(now == 0 ? 0 : now - 1, without.member_of(key));
  }
}

TEST(Placement, by_prefix_comes_before_all_others) {
  const Placement placement = Placement::modula(Hash::fnv1a_64, named({"a"}))
                                  .with_prefix({.text = "user:", .member = 1})
                                  .with_prefix({.text = "user:s:", .member = 2});
  EXPECT_EQ(placement.member_of("user:s:1"), 2U);
  EXPECT_EQ(placement.member_of("user:s"), 1U);
  EXPECT_EQ(placement.member_of("user"), 0U);
  EXPECT_EQ(placement.member_of("user:1", {false, true, false}), 1U);  // no other has its keys
}
TEST(Placement, by_chance_needs_no_key) {
  const Placement placement = Placement::random(Members(3));
  EXPECT_EQ(placement.member_of("a", 4), 1U);
  EXPECT_EQ(placement.member_of("b", 4), 1U);
  EXPECT_EQ(placement.member_of("a", 5), 2U);
}

}  // namespace
}  // namespace banyan::topology
