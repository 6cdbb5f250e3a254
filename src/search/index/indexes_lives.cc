// The part of Indexes (indexes.h) that creates, builds and removes indexes.
#include <mutex>

#include "search/index/indexes.h"

namespace banyan::search {

void Indexes::enter(std::unique_ptr<Index>& place, std::unique_ptr<Index> index) {
  if (index->follows_keys) prefixes_.add(*index);
  if (index->has_graphs()) ++with_graphs_, note_graphs(*index);
  place = std::move(index);
}

std::unique_ptr<Index> Indexes::take_out(std::unique_ptr<Index>& place) {
  Index& index = *place;
  if (index.follows_keys) prefixes_.remove(index);
  if (index.has_graphs()) --with_graphs_;
  if (std::exchange(index.may_need_linking, false)) std::erase(linking_, &index);
  passing_bytes_of_graphs_ -= std::exchange(index.passing_bytes, 0);
  end_build(index);
  return std::move(place);
}

void Indexes::begin_build(Index& index, Index::Build build) {
  index.build = std::move(build);
  unbuilt_.emplace(index.name(), &index);
  if (!index.has_failed()) scan_.add(index);
}

void Indexes::end_build(Index& index) {
  if (index.has_failed()) scan_.on_failures_emptied();
  if (unbuilt_.erase(index.name()) != 0) scan_.remove(index);
  index.build.reset();
}

Indexes::Gone Indexes::merge(const Catalog& change, const Merging& how) {
  settle(unsettled(), how.now);  // the captures fit only the present indexes
  Gone gone;
  const Catalog later = change.later_than(catalog_);
  catalog_.merge(later);
  for (const auto& [name, entry] : later.entries()) {
    std::unique_ptr<Index>& place = by_name_[name];
    const Definition* const wanted = entry.definition.get();
    if (place != nullptr && wanted != nullptr && *wanted == place->definition()) continue;
    Index::Build build{.allows_queries = how.new_names.contains(name),
                       .follows_load = how.is_loading};
    std::unique_ptr<Index> index;
    if (place != nullptr && wanted != nullptr && place->follows_keys &&
        wanted->extends(place->definition())) {
      const std::optional<Index::Build>& before = place->build;
      build.allows_queries &= !before || before->allows_queries;
      build.follows_load |= before && before->follows_load;
      build.complete_fields = how.is_loading ? 0
                              : before       ? before->complete_fields
                                             : place->definition().fields.size();
      index = take_out(place);
      index->extend(entry.definition, extractors_);
    } else if (place != nullptr) {
      gone.push_back(take_out(place));
    }
    if (wanted == nullptr) {
      by_name_.erase(name);
      continue;
    }
    // SKIPINITIALSCAN does not apply to the fields that FT.ALTER adds.
    const bool scans = index != nullptr || !wanted->skips_scan || !how.may_skip_scan ||
                       entry.alterations != nullptr;
    if (index == nullptr) {
      index = std::make_unique<Index>(name, entry.definition, extractors_, keyspace_.secret());
      index->for_each_graph([&, &its_name = name](const Field& field, vectors::Graph& graph) {
        if (const auto saved = how.graphs ? how.graphs->find(its_name, field.name) : nullptr)
          graph.begin_loading(saved);
      });
    }
    enter(place, std::move(index));
    if (scans && tables_.size() != 0) begin_build(*place, build);
  }
  count_passing();
  return gone;
}

// While a scan removes the fields that did not fit, the room counts their memory as free twice.
bool Indexes::has_room_for(const Index& failed) const {
  return failed.first_scanned_field == Index::kNotScanned &&
         host_.find_room().bytes >= failed.build->failure->room_wanted;
}

bool Indexes::must_tend_failures() const {
  const std::shared_lock lock(mutex_);
  return std::ranges::any_of(unbuilt_, [this](const auto& each) {
    const Index& index = *each.second;
    return index.has_failed() &&
           ((index.follows_keys && index.usable_fields() == 0) || has_room_for(index));
  });
}

// An index that still answers on its old fields keeps its contents.
Indexes::Gone Indexes::tend_failures(UnixMs now) {
  settle(unsettled(), now);
  Gone gone;
  for (const auto& [name, index] : std::map(unbuilt_)) {
    if (!index->has_failed()) continue;
    Index::Build build = *index->build;
    const bool empties = index->follows_keys && index->usable_fields() == 0;
    if (!empties && !has_room_for(*index)) continue;
    std::unique_ptr<Index>& place = by_name_.find(name)->second;
    std::unique_ptr<Index> next = take_out(place);
    if (empties) {
      auto empty = std::make_unique<Index>(name, catalog_.find(name)->definition, extractors_,
                                           keyspace_.secret());
      gone.push_back(std::exchange(next, std::move(empty)));
    } else {
      build.failure.reset();
      build.follows_load = false;
      next->limit_fields(next->definition().fields.size());
    }
    next->follows_keys = !empties;
    enter(place, std::move(next));
    begin_build(*place, std::move(build));
  }
  count_passing();
  return gone;
}

void Indexes::add_to(Census& census) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [name, index] : unbuilt_) {
    ++(index->has_failed() ? census.failed : census.building);
    if (index->has_failed() || index->usable_fields() != 0) continue;
    ++census.unready;
    if (index->build->follows_load) ++census.reloading;
  }
}

std::optional<std::uint32_t> Indexes::table_to_scan(unsigned lane) {
  const std::lock_guard lock(mutex_);
  const std::optional<std::uint32_t> table = scan_.open(lane);
  note_scan();
  return table;
}

bool Indexes::is_scanning() const {
  const std::shared_lock lock(mutex_);
  return scan_.is_running();
}

// While the caller was waiting for the partition, a query may have continued in its lane.
void Indexes::scan_table(unsigned lane, std::uint32_t table, UnixMs now, std::int64_t& work) {
  std::unique_lock lock(mutex_);
  settle_locked(store::LockSet(table % keyspace_.partition_count()), now);
  if (scan_.open(lane) == table) scan_.advance(lane, now, work, &lock);
  note_scan();
}

void Indexes::scan_for(const Index& index, UnixMs now, std::int64_t& work) {
  const std::lock_guard lock(mutex_);
  settle_locked(unsettled(), now);
  while (work > 0 && index.build && !index.has_failed())
    if (const unsigned lane = scan_.busy_lane(); scan_.open(lane))
      scan_.advance(lane, now, work, nullptr);
  note_scan();
}

void Indexes::note_scan() {
  for (Index* const index : scan_.take_ended()) {
    if (!index->build) unbuilt_.erase(index->name());
    if (index->has_failed()) host_.warn(Bytes(index->build->failure->error).substr(sizeof "OOM"));
    if (index->has_graphs()) note_graphs(*index);
    host_.has_work.store(true);
  }
  count_passing();
}

}  // namespace banyan::search
