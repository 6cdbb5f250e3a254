#include "deploy/slot_moves.h"

#include <numeric>

#include "deploy/cluster_view.h"
#include "operations/slot_balance.h"

namespace banyan::deploy {
namespace {

using operations::count_slots;
using operations::SlotRanges;

struct Holder {
  const Seen* primary;
  SlotRanges slots;
  bool stays;
};

// A shard without slots is represented by the server that leads it or is to lead it.
std::vector<Holder> holders_in(const View& view) {
  std::vector<Holder> holders;
  int slots = 0;
  for (const Seen* owner : members_where(view, owns_slots)) {
    holders.push_back({owner, owner->self.slots, is_in_wanted_shard(view, *owner)});
    slots += count_slots(owner->self.slots);
  }
  for (int shard = 0; shard < view.description.shards; ++shard) {
    if (std::ranges::count(holders, shard, [](const Holder& its) { return its.primary->shard; }) >
        0)
      continue;
    const Seen* const empty = primary_of_shard(view, shard);
    if (empty == nullptr) return {};
    holders.push_back({empty, {}, true});
  }
  return slots == kClusterSlots ? holders : std::vector<Holder>();
}

// Finds the move that comes next, and changes the holders as it will.
std::optional<Move> make_move(std::vector<Holder>& holders, int filled) {
  std::ranges::sort(holders, {}, [](const Holder& its) {
    return std::tuple(!its.stays, -count_slots(its.slots), its.primary->shard, its.primary);
  });
  std::vector<SlotRanges> owned;
  SlotRanges spare;
  for (const Holder& holder : holders)
    if (holder.stays)
      owned.push_back(holder.slots);
    else
      spare.insert(spare.end(), holder.slots.begin(), holder.slots.end());
  const std::vector<SlotRanges> arrivals = operations::balance_counts(owned, std::move(spare));
  for (std::size_t i = 0; i < arrivals.size(); ++i) {
    if (arrivals[i].empty()) continue;
    for (Holder& source : holders) {
      const SlotRanges slots = operations::common_slots(arrivals[i], source.slots);
      if (slots.empty() || (source.stays && holders[i].primary->shard < filled)) continue;
      source.slots = operations::slots_without(source.slots, slots);
      holders[i].slots.insert(holders[i].slots.end(), slots.begin(), slots.end());
      holders[i].slots = operations::join_slots(holders[i].slots);
      return Move{source.primary, holders[i].primary, slots};
    }
  }
  return std::nullopt;
}

std::int64_t data_bytes(const Seen& server) {
  if (server.facts.keys == 0) return 0;
  std::int64_t bytes = server.facts.data();
  for (const Bytes other : {"used_memory_startup", "mem_total_replication_buffers",
                            "mem_clients_normal", "mem_cluster_links"})
    bytes -= server.figure(other);
  return std::max<std::int64_t>(bytes, 0);
}

struct Leaving {
  std::int64_t bytes;
  std::int64_t unexplained = 0;  // more may leave, because the samples may have missed a large key
};

Leaving leaving_with(const Seen& source, const SlotRanges& slots) {
  const std::int64_t all = data_bytes(source);
  if (source.slot_bytes.empty()) return {all};
  const auto bytes = source.slot_bytes.begin();
  std::int64_t sum = 0;
  for (const auto& [first, last] : slots) sum += std::reduce(bytes + first, bytes + last + 1);
  return {std::min(sum, all),
          std::max<std::int64_t>(all - std::reduce(bytes, source.slot_bytes.end()), 0)};
}

Wire::Replies ask_one(Wire& wire, const Seen& server, std::vector<client::Words> commands) {
  if (commands.empty()) return {};
  return std::move(wire.call({{server.reach, std::move(commands)}}).front());
}

// Each slot counts with the number of its keys times the mean size of some of them.
Result<> measure_range(Wire& wire, Seen& source, const SlotRanges& slots) {
  constexpr const char* kSamples = "8";
  std::vector<client::Words> questions;
  std::vector<std::size_t> numbers;
  for (const auto& [first, last] : slots)
    for (int slot = first; slot <= last; ++slot) {
      numbers.push_back(static_cast<std::size_t>(slot));
      questions.push_back({"CLUSTER", "COUNTKEYSINSLOT", std::to_string(slot)});
      questions.push_back({"CLUSTER", "GETKEYSINSLOT", std::to_string(slot), kSamples});
    }
  TRY(const std::vector<resp::Value> listed, ask_one(wire, source, std::exchange(questions, {})));
  for (std::size_t i = 0; i < numbers.size(); ++i)
    for (const resp::Value& key : listed[2 * i + 1].items)
      questions.push_back({"MEMORY", "USAGE", key.text});
  TRY(const std::vector<resp::Value> sizes, ask_one(wire, source, std::move(questions)));
  auto size = sizes.begin();
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const std::int64_t samples = std::ssize(listed[2 * i + 1].items);
    std::int64_t sum = 0;
    for (std::int64_t sample = 0; sample < samples; ++sample) sum += size++->integer;
    if (samples > 0) source.slot_bytes[numbers[i]] = sum / samples * listed[2 * i].integer;
  }
  return {};
}

}  // namespace

std::vector<Move> moves_of(const View& view) {
  std::vector<Move> moves;
  if (!view.description.is_cluster) return moves;
  std::vector<Holder> holders = holders_in(view);
  const int filled = filled_shards(view);
  while (std::optional<Move> move = make_move(holders, filled)) moves.push_back(*std::move(move));
  return moves;
}

// A shard is known to be empty only if the others have all slots.
int filled_shards(const View& view) {
  int filled = std::min(view.description.filled_shards, view.description.shards);
  if (!view.description.is_cluster) return filled;
  for (const Holder& holder : holders_in(view))
    if (holder.slots.empty()) filled = std::min(filled, holder.primary->shard);
  return filled;
}

Wire::Call call_for(const Move& move) {
  client::Words words = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"};
  for (const auto& [first, last] : move.slots)
    words.insert(words.end(), {std::to_string(first), std::to_string(last)});
  words.insert(words.end(), {"NODE", move.target->self.id});
  return {move.source->reach, {std::move(words)}};
}

const Export* recently_failed_export(const Seen& source) {
  constexpr std::int64_t kRecentS = 5;
  const auto found = std::ranges::find_if(source.exports, [](const Export& each) {
    return each.state == "failed" && each.age_s < kRecentS;
  });
  return found == source.exports.end() ? nullptr : &*found;
}

std::int64_t arriving_bytes(const std::vector<Move>& moves, const Seen& target) {
  std::map<const Seen*, SlotRanges> by_source;
  for (const Move& move : moves)
    if (move.target == &target)
      std::ranges::copy(move.slots, std::back_inserter(by_source[move.source]));
  std::int64_t bytes = 0, unexplained = 0;
  for (const auto& [source, slots] : by_source) {
    const Leaving leaving = leaving_with(*source, slots);
    bytes += leaving.bytes;
    unexplained = std::max(unexplained, leaving.unexplained);
  }
  return bytes + unexplained;
}

void measure_slots(Wire& wire, Seen& source) {
  constexpr int kSlotsAtOnce = 256;
  source.slot_bytes.assign(kClusterSlots, 0);
  for (SlotRanges left = source.self.slots; !left.empty();)
    if (!measure_range(wire, source, operations::take_slots(left, kSlotsAtOnce))) return;
}

}  // namespace banyan::deploy
