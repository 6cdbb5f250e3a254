// Placement: determines which of several servers has a key. It supports all common schemes: modulo,
// consistent hashing, rendezvous hashing and virtual slots.
//
// Vocabulary   A *member* is a server, or a group of servers, over which keys are distributed. Its
//              number is its index in the list from which the Placement was made.
//              A *tag* is the part of a key that alone determines its placement, so that keys can
//              be kept together.
//              A *slot* is one of a fixed number of partitions of all keys. Each has an owner.
// Invariants   A Placement is immutable. A change produces a new one, and moves() reports which
//              share of the keys is affected.
// Threads      Any.
// Failure      None. At least one member is required, and every weight must be at least 1.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/slot_counts.h"
#include "topology/hashes.h"

namespace banyan::topology {

struct Tag {
  enum class Kind : std::uint8_t {
    none,
    pair,          // the text between `open` and the next `close`, unless it is empty
    pair_or_none,  // the same, but an empty tag counts too, as in Codis
    jedis,         // at least one character, which may be `close`; no line breaks
  };
  Kind kind = Kind::none;
  char open = '{', close = '}';

  // Returns the part of `key` that is hashed.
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
  // Twemproxy's distributions. Twemproxy orders its servers by the length of their names, and then
  // by their bytes. These functions do the same internally, but member numbers refer to `members`.
  static Placement modula(Hash hash, const Members& members, Tag tag = {});
  static Placement ketama(Hash hash, const Members& members, Tag tag = {});
  // Chooses a member at random, regardless of the key.
  static Placement random(const Members& members);

  // The distribution of ShardedJedis. Members without a name are identified by their numbers.
  static Placement jedis(const Members& members, Tag tag = {.kind = Tag::Kind::jedis});
  // The distribution of the go-redis Ring. If weights differ, each member gets a proportional
  // share.
  static Placement rendezvous(const Members& members, Tag tag = {.kind = Tag::Kind::pair});

  // `owners` has a member for each slot, and as many slots as Redis Cluster or Codis has.
  static Placement cluster(std::vector<std::uint32_t> owners);
  static Placement codis(std::vector<std::uint32_t> owners);

  Placement with_tag(Tag tag) const;

  // A key that begins with a prefix goes to the member of the longest matching prefix. Other keys
  // are placed as before.
  struct Prefix {
    std::string text;
    std::uint32_t member;
  };
  Placement with_prefix(Prefix prefix) const;
  const std::vector<Prefix>& prefixes() const { return prefixes_; }

  // `chance` is an arbitrary number, which only a random() placement uses.
  std::uint32_t member_of(Bytes key, std::uint64_t chance = 0) const;
  // Places a key while some members, but not all, are missing. The remaining members keep their
  // keys and share those of the missing ones. Requires a ring, a table, or random().
  std::uint32_t member_of(Bytes key, const std::vector<bool>& is_missing,
                          std::uint64_t chance = 0) const;
  // Returns whether all keys that start with `beginning` go to the same member as `beginning`,
  // because its tag or prefix determines the placement.
  bool decides(Bytes beginning) const;

 private:
  enum class Way : std::uint8_t { table, ring, rendezvous, random };
  struct Point {
    std::uint64_t value;  // the highest hash that belongs to this point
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
  std::uint64_t flipped_ = 0;  // bits to flip in the hash, so that signed numbers sort correctly
  std::vector<std::uint32_t> owners_;  // for a table; indexed by the hash modulo its size
  std::vector<Point> points_;          // for a ring; in ascending order
  std::vector<std::uint64_t> names_;   // for rendezvous; the hashes of the names
  std::vector<double> weights_;        // for rendezvous; empty if all are equal
  std::vector<Prefix> prefixes_;       // the longest first
};

std::uint32_t cluster_slot(Bytes key);
std::uint32_t codis_slot(Bytes key);
// Returns an initial assignment of slots, in which each member gets one contiguous range in
// proportion to its weight.
std::vector<std::uint32_t> divide_slots(std::uint32_t slots, const Members& members);

// The keys that move between two members when the set of servers changes.
struct Move {
  std::string from, to;  // names of members
  double share;          // as a fraction of all keys
};
// Estimates the moves from sample keys, with an error of about a third of a percent of all keys.
std::vector<Move> moves(const Placement& before, const Members& members_before,
                        const Placement& after, const Members& members_after);

}  // namespace banyan::topology
