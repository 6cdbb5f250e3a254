#include "dispatch/routes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"

namespace banyan::dispatch {

using commands::Flag;
using commands::has;

namespace {

std::unexpected<Error> redirect(std::string line) { return fail(Errc::custom, std::move(line)); }

std::unexpected<Error> try_again() {
  return redirect("TRYAGAIN Multiple keys request during rehashing of slot");
}

}  // namespace

void SlotMap::assign(std::size_t first_slot, std::size_t last_slot, Place owner) {
  const std::span<Place> run = std::span(owners).subspan(first_slot, last_slot + 1 - first_slot);
  run[0] = owner;
  for (std::size_t done = 1; done < run.size(); done *= 2)  // faster than a plain loop
    std::ranges::copy(run.first(std::min(done, run.size() - done)), &run[done]);
}

void Routes::set(SlotMap map) {
  CHECK(map.owners.size() == kClusterSlots && map.self < map.places.size());
  const SlotMap old = std::exchange(map_, std::move(map));
  if (!map_.is_ok || map_.self == 0) return void(at_hand_.reset());
  const auto renew = [&](std::size_t slot) { at_hand_[slot] = map_.owners[slot] == map_.self; };
  // Most changes concern a few slots, so runs of slots that are as before are passed over.
  constexpr std::size_t kRun = 256;
  const bool is_comparable = old.is_ok && old.self == map_.self;
  for (std::size_t first = 0; first < kClusterSlots; first += kRun) {
    if (is_comparable &&
        std::memcmp(&old.owners[first], &map_.owners[first], kRun * sizeof(SlotMap::Place)) == 0)
      continue;
    for (std::size_t slot = first; slot < first + kRun; ++slot) renew(slot);
  }
  for (const auto& [slot, open] : old.open_slots) renew(slot);
  for (const auto& [slot, open] : map_.open_slots) at_hand_[slot] = false;
}

bool Routes::must_wait(const Question& question) const {
  if (question.keys.empty()) return false;
  if (map_.rises) return map_.owners[question.keys.front().table] == map_.self;
  if (!map_.awaits_lease || has_lease(question.now) || question.imports) return false;
  const bool is_message = has(question.flags, Flag::pubsub);
  return has(question.flags, Flag::write) ||
         !(is_message ? map_.messages_when_down : map_.reads_when_down);
}

Result<> Routes::judge(const Question& question) const {
  if (question.keys.empty()) return {};
  const std::uint32_t slot = question.keys.front().table;
  const SlotMap::Place owner = map_.owners[slot];
  CHECK(owner < map_.places.size());
  if (owner == 0) return redirect("CLUSTERDOWN Hash slot not served");
  if (!std::ranges::all_of(question.keys, [&](const store::Key& key) { return key.table == slot; }))
    TRY_DO(judge_mixed(question));
  if (question.imports && map_.arriving[slot]) return {};
  const bool writes = has(question.flags, Flag::write);
  const bool is_message = has(question.flags, Flag::pubsub);
  if (!map_.is_ok || !has_lease(question.now)) {
    if (!(is_message ? map_.messages_when_down : map_.reads_when_down))
      return redirect("CLUSTERDOWN The cluster is down");
    if (writes) return redirect("CLUSTERDOWN The cluster is down and only accepts read commands");
  }
  if (owner == map_.self) return {};
  const auto open = map_.open_slots.find(slot);
  const bool asks = question.asks || has(question.flags, Flag::asking | Flag::moves_keys);
  if (open != map_.open_slots.end() && open->second.is_importing && asks) return {};
  const bool reads = (question.reads_replica && !writes) || is_message;
  if (reads && owner == map_.primary) return {};
  return redirect(fmt::format("MOVED {} {}", slot, place(owner, question)));
}

std::string Routes::place(SlotMap::Place place, const Question& question) const {
  const auto found = question.uses_ipv6 ? map_.ipv6_places.find(place) : map_.ipv6_places.end();
  const std::string& text = found != map_.ipv6_places.end() ? found->second : map_.places[place];
  if (!question.uses_tls) return text;
  return fmt::format("{}:{}", text.substr(0, text.rfind(':')), map_.tls_ports.at(place));
}

// Keys of several slots. Writes wait for slots that leave whole: their new owner could not repeat
// what needs the others.
Result<> Routes::judge_mixed(const Question& question) const {
  const auto is_at_hand = [&](const store::Key& key) { return at_hand_[key.table]; };
  const auto is_leaving = [&](const store::Key& key) { return map_.leaving[key.table]; };
  if (!map_.mixes_slots || has(question.flags, Flag::pubsub | Flag::moves_keys) ||
      !std::ranges::all_of(question.keys, is_at_hand))
    return redirect("CROSSSLOT Keys in request don't hash to the same slot");
  if (has(question.flags, Flag::write) && std::ranges::any_of(question.keys, is_leaving))
    return try_again();
  return {};
}

Result<> Routes::judge_missing(const Question& question, std::size_t missing) const {
  const auto found = map_.open_slots.find(question.keys.front().table);
  if (missing == 0 || found == map_.open_slots.end()) return {};
  if (has(question.flags, Flag::pubsub | Flag::moves_keys)) return {};
  const SlotMap::OpenSlot& open = found->second;
  if (open.is_importing) {
    // One of them may still be where the slot comes from.
    const Bytes first = question.keys.front().text;
    const bool are_several = std::ranges::any_of(
        question.keys, [&](const store::Key& key) { return key.text != first; });
    return are_several ? try_again() : Result<>();
  }
  if (missing < question.keys.size()) return try_again();
  return redirect(fmt::format("ASK {} {}", found->first, place(open.other, question)));
}

}  // namespace banyan::dispatch
