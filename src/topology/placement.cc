#include "topology/placement.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <numeric>

#include "base/check.h"
#include "topology/md5.h"

namespace banyan::topology {
namespace {

constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;

// Returns the numbers of the members in the order in which Twemproxy sorts them.
std::vector<std::uint32_t> order_of_twemproxy(const Members& members) {
  std::vector<std::uint32_t> order(members.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, [&](std::uint32_t a, std::uint32_t b) {
    const std::string &left = members[a].name, &right = members[b].name;
    return left.size() != right.size() ? left.size() < right.size() : left < right;
  });
  return order;
}

std::uint64_t weight_of(const Members& members) {
  std::uint64_t sum = 0;
  for (const Member& member : members) {
    CHECK(member.weight > 0);
    sum += member.weight;
  }
  CHECK(sum > 0);
  return sum;
}

// This uses 32-bit floats, as Twemproxy does. With 25 equal servers, each therefore gets 156 points
// instead of 160.
std::uint32_t digests_of(const Member& member, float total, float members) {
  const float share = static_cast<float>(member.weight) / total;
  const float exact = share * 160 / 4 * members;
  return static_cast<std::uint32_t>(std::floor(static_cast<float>(exact + 1e-10)));
}

std::uint64_t mixed(std::uint64_t x) {
  x ^= x >> 12;
  x ^= x << 25;
  x ^= x >> 27;
  return x * 0x2545f4914f6cdd1d;
}

}  // namespace

Bytes Tag::part_of(Bytes key) const {
  if (kind == Kind::none) return key;
  std::size_t begin = key.find(open);
  if (kind != Kind::jedis) {
    if (begin == Bytes::npos) return key;
    const std::size_t end = key.find(close, begin + 1);
    if (end == Bytes::npos || (end == begin + 1 && kind == Kind::pair)) return key;
    return key.substr(begin + 1, end - begin - 1);
  }
  for (; begin != Bytes::npos; begin = key.find(open, begin + 1)) {
    const std::size_t end = key.find(close, begin + 2);
    if (end == Bytes::npos) return key;
    const Bytes tag = key.substr(begin + 1, end - begin - 1);
    if (tag.find_first_of("\r\n") == Bytes::npos) return tag;
  }
  return key;
}

Placement Placement::modula(Hash hash, const Members& members, Tag tag) {
  CHECK(weight_of(members) > 0);
  Placement made(Way::table, hash, tag);
  for (const std::uint32_t member : order_of_twemproxy(members))
    made.owners_.insert(made.owners_.end(), members[member].weight, member);
  return made;
}

Placement Placement::ketama(Hash hash, const Members& members, Tag tag) {
  const auto total = static_cast<float>(weight_of(members));
  Placement made(Way::ring, hash, tag);
  for (const std::uint32_t member : order_of_twemproxy(members)) {
    const std::uint32_t digests =
        digests_of(members[member], total, static_cast<float>(members.size()));
    for (std::uint32_t i = 0; i < digests; ++i)
      for (const std::uint32_t value : md5(members[member].name + "-" + std::to_string(i)))
        made.points_.push_back({value, member});
  }
  std::ranges::sort(made.points_);
  return made;
}

Placement Placement::random(const Members& members) {
  Placement made(Way::random, Hash::crc16, {});
  made.owners_.resize(members.size());
  std::iota(made.owners_.begin(), made.owners_.end(), 0);
  CHECK(!members.empty());
  return made;
}

Placement Placement::jedis(const Members& members, Tag tag) {
  CHECK(weight_of(members) > 0);
  Placement made(Way::ring, Hash::murmur64, tag);
  made.flipped_ = kSignBit;
  std::map<std::uint64_t, std::uint32_t> points;  // if two collide, the later one wins
  for (std::uint32_t member = 0; member < members.size(); ++member) {
    const auto& [name, weight] = members[member];
    const std::string stem = name.empty() ? "SHARD-" + std::to_string(member) + "-NODE-"
                                          : name + "*" + std::to_string(weight);
    for (std::uint64_t i = 0; i < std::uint64_t{160} * weight; ++i)
      points[hash(Hash::murmur64, stem + std::to_string(i)) ^ kSignBit] = member;
  }
  for (const auto& [value, member] : points) made.points_.push_back({value, member});
  return made;
}

Placement Placement::rendezvous(const Members& members, Tag tag) {
  CHECK(weight_of(members) > 0);
  Placement made(Way::rendezvous, Hash::xxhash64, tag);
  const bool has_weights =
      std::ranges::any_of(members, [&](const Member& m) { return m.weight != members[0].weight; });
  for (const Member& member : members) {
    made.names_.push_back(hash(Hash::xxhash64, member.name));
    if (has_weights) made.weights_.push_back(member.weight);
  }
  return made;
}

Placement Placement::cluster(std::vector<std::uint32_t> owners) {
  CHECK(owners.size() == kClusterSlots);
  Placement made(Way::table, Hash::slot, {.kind = Tag::Kind::pair});
  made.owners_ = std::move(owners);
  return made;
}

Placement Placement::codis(std::vector<std::uint32_t> owners) {
  CHECK(owners.size() == kCodisSlots);
  Placement made(Way::table, Hash::crc32a, {.kind = Tag::Kind::pair_or_none});
  made.owners_ = std::move(owners);
  return made;
}

Placement Placement::with_tag(Tag tag) const {
  Placement made = *this;
  made.tag_ = tag;
  return made;
}

Placement Placement::with_prefix(Prefix prefix) const {
  Placement made = *this;
  made.prefixes_.push_back(std::move(prefix));
  std::ranges::stable_sort(made.prefixes_, std::greater(),
                           [](const Prefix& each) { return each.text.size(); });
  return made;
}

const Placement::Prefix* Placement::find_prefix(Bytes key) const {
  for (const Prefix& prefix : prefixes_)
    if (key.starts_with(prefix.text)) return &prefix;
  return nullptr;
}

bool Placement::decides(Bytes beginning) const {
  for (const Prefix& prefix : prefixes_)
    if (prefix.text.size() > beginning.size() && prefix.text.starts_with(beginning)) return false;
  return find_prefix(beginning) != nullptr || tag_.part_of(beginning).size() < beginning.size();
}

std::uint32_t Placement::member_of(Bytes key, std::uint64_t chance) const {
  if (!prefixes_.empty())
    if (const Prefix* const prefix = find_prefix(key)) return prefix->member;
  if (way_ == Way::random) return owners_[chance % owners_.size()];
  const std::uint64_t value = hash(hash_, tag_.part_of(key));
  if (way_ == Way::table) return owners_[value % owners_.size()];
  return way_ == Way::ring ? find_on_ring(value ^ flipped_) : find_highest(value);
}

std::uint32_t Placement::member_of(Bytes key, const std::vector<bool>& is_missing,
                                   std::uint64_t chance) const {
  const std::uint32_t usual = member_of(key, chance);
  if (!is_missing[usual] || find_prefix(key) != nullptr) return usual;
  const std::uint64_t value = way_ == Way::random ? chance : hash(hash_, tag_.part_of(key));
  const auto is_there = [&](std::uint32_t member) { return !is_missing[member]; };
  if (way_ == Way::ring) {
    const auto from = std::ranges::lower_bound(points_, value ^ flipped_, {}, &Point::value);
    auto found =
        std::find_if(from, points_.end(), [&](const Point& p) { return is_there(p.member); });
    if (found == points_.end()) found = std::ranges::find_if(points_, is_there, &Point::member);
    CHECK(found != points_.end());
    return found->member;
  }
  const std::ptrdiff_t others = std::ranges::count_if(owners_, is_there);
  CHECK(others > 0);
  // This uses the quotient, because all keys of the missing member have the same remainder.
  std::uint64_t skip = value / owners_.size() % static_cast<std::uint64_t>(others);
  return *std::ranges::find_if(owners_,
                               [&](std::uint32_t m) { return is_there(m) && skip-- == 0; });
}

std::uint32_t Placement::find_on_ring(std::uint64_t hash) const {
  const auto found = std::ranges::lower_bound(points_, hash, {}, &Point::value);
  return found == points_.end() ? points_.front().member : found->member;
}

std::uint32_t Placement::find_highest(std::uint64_t hash) const {
  std::uint32_t best = 0;
  std::uint64_t highest = 0;
  double highest_weighted = -1;
  for (std::uint32_t member = 0; member < names_.size(); ++member) {
    const std::uint64_t value = mixed(hash ^ names_[member]);
    if (!weights_.empty()) {
      // This makes the probability of having the highest value proportional to the weight.
      const double unit = (static_cast<double>(value >> 11) + 0.5) * 0x1.0p-53;
      const double weighted = weights_[member] / -std::log(unit);
      if (weighted <= highest_weighted) continue;
      highest_weighted = weighted;
    } else {
      if (member > 0 && value <= highest) continue;
      highest = value;
    }
    best = member;
  }
  return best;
}

std::uint32_t cluster_slot(Bytes key) {
  return static_cast<std::uint32_t>(hash(Hash::slot, Tag{.kind = Tag::Kind::pair}.part_of(key)) %
                                    kClusterSlots);
}

std::uint32_t codis_slot(Bytes key) {
  return static_cast<std::uint32_t>(
      hash(Hash::crc32a, Tag{.kind = Tag::Kind::pair_or_none}.part_of(key)) % kCodisSlots);
}

std::vector<std::uint32_t> divide_slots(std::uint32_t slots, const Members& members) {
  const std::uint64_t total = weight_of(members);
  std::vector<std::uint32_t> owners;
  std::uint64_t weight = 0;
  for (std::uint32_t member = 0; member < members.size(); ++member) {
    weight += members[member].weight;
    owners.resize(slots * weight / total, member);
  }
  return owners;
}

std::vector<Move> moves(const Placement& before, const Members& members_before,
                        const Placement& after, const Members& members_after) {
  constexpr int kSamples = 100'000;
  std::map<std::pair<std::string, std::string>, int> counts;
  for (int i = 0; i < kSamples; ++i) {
    const std::string key = std::to_string(i);
    const std::string& from = members_before[before.member_of(key)].name;
    const std::string& to = members_after[after.member_of(key)].name;
    if (from != to) ++counts[{from, to}];
  }
  std::vector<Move> found;
  for (const auto& [names, count] : counts)
    found.push_back({names.first, names.second, static_cast<double>(count) / kSamples});
  return found;
}

}  // namespace banyan::topology
