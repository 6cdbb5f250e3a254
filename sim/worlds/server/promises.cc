#include "sim/worlds/server/promises.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "base/check.h"

namespace banyan::sim {

void Promises::on_write(std::size_t writer, std::int64_t turn, std::int64_t number, Outlives what,
                        Instant now) {
  Writer& w = writers_[writer];
  ++acknowledged_;
  w.told = std::max(w.told, number);
  w.turns[number] = turn;
  if (what == Outlives::nothing) return;
  w.kept = std::max(w.kept, number);
  if (what == Outlives::machine) w.safe = std::max(w.safe, number);
  w.recent.push_back({number, now});
  for (Writer& other : writers_) {
    while (!other.recent.empty() && now - other.recent.front().at > lag_) {
      other.safe = std::max(other.safe, other.recent.front().number);
      other.recent.pop_front();
    }
  }
}

void Promises::on_read(std::int64_t all, Outlives what) {
  if (what != Outlives::nothing) read_kept_ = std::max(read_kept_, all);
  if (what == Outlives::machine) read_safe_ = std::max(read_safe_, all);
}

void Promises::on_synced(std::size_t writer, std::int64_t number) {
  Writer& w = writers_[writer];
  w.kept = std::max(w.kept, number);
  w.safe = std::max(w.safe, number);
}

void Promises::on_all_synced() {
  for (std::size_t i = 0; i < writers_.size(); ++i) on_synced(i, writers_[i].told);
}

Result<> Promises::compare(std::size_t writer, const Counts& found, Outlives outlived) const {
  const Writer& w = writers_[writer];
  const std::int64_t number = found.by_writer[writer];
  if (found.list_lengths[writer] != number)
    return fail(fmt::format("half a transaction of writer {}: it has {} writes and {} elements",
                            writer, number, found.list_lengths[writer]));
  const std::int64_t due = outlived == Outlives::machine ? w.safe : w.kept;
  if (number < due)
    return fail(
        fmt::format("write {} of writer {} was promised, and {} are there", due, writer, number));
  for (const auto& [known, turn] : w.turns)
    if ((known <= number) != (turn <= found.all))
      return fail(
          fmt::format("no prefix: {} writes in all, {} of writer {}, but its write {} was number "
                      "{} of all",
                      found.all, number, writer, known, turn));
  return {};
}

Result<> Promises::compare(const Counts& found, Outlives outlived, Instant now) {
  CHECK(found.by_writer.size() == writers_.size());
  const std::int64_t sum =
      std::accumulate(found.by_writer.begin(), found.by_writer.end(), std::int64_t{0});
  if (sum != found.all)
    return fail(fmt::format("{} writes are there, and their count is {}", sum, found.all));
  const std::int64_t read = outlived == Outlives::machine ? read_safe_ : read_kept_;
  if (found.all < read)
    return fail(fmt::format("{} writes are there, and a client has seen {}", found.all, read));
  for (std::size_t i = 0; i < writers_.size(); ++i) TRY_DO(compare(i, found, outlived));
  for (std::size_t i = 0; i < writers_.size(); ++i) {
    Writer& w = writers_[i];
    w.told = w.kept = found.by_writer[i];
    w.recent = {{w.told, now}};
    w.safe = std::min(w.safe, w.told);
    w.turns.erase(w.turns.upper_bound(w.told), w.turns.end());
  }
  read_kept_ = found.all;
  read_safe_ = std::min(read_safe_, found.all);
  return {};
}

}  // namespace banyan::sim
