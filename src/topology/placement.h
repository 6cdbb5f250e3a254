// Placement: which of several servers has a key. For every scheme that is in use: modulo,
// consistent hashing, rendezvous hashing, virtual slots.
//
// Vocabulary   A *member* is what keys are spread over: a server, or a group of them. Its number is
//              its place in the list that the Placement was made of.
//              A *tag* is the part of a key that decides alone, so that keys can be kept together.
//              A *slot* is one of a fixed number of parts of all keys; each has an owner.
// Invariants   An immutable value: what changes is another Placement, and moves() tells which keys
//              that concerns.
// Threads      Any.
// Failure      None; at least one member is required, and weights from 1 on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "topology/hashes.h"

namespace banyan::topology {

struct Tag {
  enum class Kind : std::uint8_t {
    none,
    pair,          // between `open` and the next `close`, unless that is nothing
    pair_or_none,  // also nothing: Codis
    jedis,         // at least one character, which may be `close`; not across lines
  };
  Kind kind = Kind::none;
  char open = '{', close = '}';

  // What of `key` is hashed.
  Bytes part_of(Bytes key) const;
};

struct Member {
  std::string name;
  std::uint32_t weight = 1;
  friend bool operator==(const Member&, const Member&) = default;
};
using Members = std::vector<Member>;

class Placement {
 public:
  // Twemproxy's distributions. It numbers its servers by the lengths of their names, then by their
  // bytes; these functions do so, too, and give numbers of `members`.
  static Placement modula(Hash hash, const Members& members, Tag tag = {});
  static Placement ketama(Hash hash, const Members& members, Tag tag = {});
  // A member by chance, whatever the key.
  static Placement random(const Members& members);

  // ShardedJedis. Members without a name go by their numbers.
  static Placement jedis(const Members& members, Tag tag = {.kind = Tag::Kind::jedis});
  // The Ring of go-redis; with weights, each gets its share.
  static Placement rendezvous(const Members& members, Tag tag = {.kind = Tag::Kind::pair});

  static constexpr std::uint32_t kClusterSlots = 16384, kCodisSlots = 1024;
  // `owners` has a member for each slot; as many as Redis Cluster or Codis has.
  static Placement cluster(std::vector<std::uint32_t> owners);
  static Placement codis(std::vector<std::uint32_t> owners);

  Placement with_tag(Tag tag) const;

  // Of the keys that begin with a prefix, the longest one decides; the others lie as before.
  struct Prefix {
    std::string text;
    std::uint32_t member;
  };
  Placement with_prefix(Prefix prefix) const;
  const std::vector<Prefix>& prefixes() const { return prefixes_; }

  // `chance` is any number, for random().
  std::uint32_t member_of(Bytes key, std::uint64_t chance = 0) const;
  // The same without some members, but not without all: the others keep their keys, and get those
  // of the missing ones. Requires: a ring, a table, or random().
  std::uint32_t member_of(Bytes key, const std::vector<bool>& is_missing,
                          std::uint64_t chance = 0) const;
  // Whether all keys that begin so have the member of `beginning`: its tag or prefix decides.
  bool decides(Bytes beginning) const;

 private:
  enum class Way : std::uint8_t { table, ring, rendezvous, random };
  struct Point {
    std::uint64_t value;  // of the last hash that belongs to it
    std::uint32_t member;
    auto operator<=>(const Point&) const = default;
  };
  Placement(Way way, Hash hash, Tag tag) : way_(way), hash_(hash), tag_(tag) {}
  std::uint32_t find_on_ring(std::uint64_t hash) const;
  std::uint32_t find_highest(std::uint64_t hash) const;
  const Prefix* find_prefix(Bytes key) const;

  Way way_;
  Hash hash_;
  Tag tag_;
  std::uint64_t flipped_ = 0;          // bits of the hash, so that signed numbers are in order
  std::vector<std::uint32_t> owners_;  // table: by the rest of the division
  std::vector<Point> points_;          // ring: ascending
  std::vector<std::uint64_t> names_;   // rendezvous: hashed
  std::vector<double> weights_;        // rendezvous; empty when all are equal
  std::vector<Prefix> prefixes_;       // the longest first
};

std::uint32_t cluster_slot(Bytes key);
std::uint32_t codis_slot(Bytes key);
// For a first division of slots: each member gets a run, in proportion to its weight.
std::vector<std::uint32_t> divide_slots(std::uint32_t slots, const Members& members);

// What a change of the servers means for their keys.
struct Move {
  std::string from, to;  // names of members
  double share;          // of all keys
};
// Found with sample keys: exact to about a third of a percent of all keys.
std::vector<Move> moves(const Placement& before, const Members& members_before,
                        const Placement& after, const Members& members_after);

}  // namespace banyan::topology
