#include "search/matching/execution.h"

#include <mutex>

#include "search/requests/parse_request.h"
#include "search/requests/replies.h"

namespace banyan::search {
namespace {

// Words without the name of a field do not count, because confine_words() deals with them.
bool names_field_from(const Query& query, std::size_t first) {
  return (query.field && *query.field >= first) ||
         (query.text_fields && (*query.text_fields >> first).any()) ||
         std::ranges::any_of(query.children,
                             [first](const Query& each) { return names_field_from(each, first); });
}

void confine_words(Query& query, const std::shared_ptr<const FieldSet>& fields) {
  if (query.text_fields == nullptr && !query.field) query.text_fields = fields;
  for (Query& child : query.children) confine_words(child, fields);
}

}  // namespace

Result<bool> Execution::advance(Indexes* indexes, const Scope& scope, UnixMs now) {
  std::int64_t work = settings_.work_of_slice;
  if (needs_keys()) {
    Index* const index = indexes == nullptr ? nullptr : indexes->find(words_[1]);
    if (index == nullptr) return no_such_index(words_[0], words_[1]);
    TRY_DO(run_on_keys(*indexes, *index, scope, now, work));
  }
  if (needs_keys()) return false;
  TRY(const bool is_done, pipeline_->finish(work));
  TRY_DO(holding_.resize(memory_bytes()));
  return is_done;
}

// Most queries end within their first slice, and never need a watch.
Result<> Execution::run_on_keys(Indexes& indexes, Index& index, const Scope& scope, UnixMs now,
                                std::int64_t& work) {
  const bool is_prepared = indexes.prepare(index, now, work);
  std::shared_lock lock(indexes.mutex());
  if (!index.reports_to(watch_)) phase_ = Phase::waiting;
  if (phase_ == Phase::waiting) TRY_DO(begin(indexes, index, scope, now));
  if (phase_ == Phase::waiting) {
    lock.unlock();
    indexes.scan_for(index, now, work);
    return {};
  }
  if (phase_ == Phase::matching && scope.slot_count != 0 && (slots() & ~scope.slots).any()) {
    visibility_.scope.slots &= scope.slots;
    has_lost_slots_ = true;
  }
  const bool was_reading = has_matched();
  if (phase_ == Phase::matching && is_prepared) TRY_DO(match(indexes, index, work));
  TRY(const bool is_read, has_matched() ? selection_->advance(*pipeline_, work) : false);
  if (is_read) {
    phase_ = Phase::finishing;
    selection_.reset();
    watch_ = nullptr;
  } else if (has_matched() && !was_reading) {
    selection_->freeze(*(watch_ = index.begin_watch(true)));
  } else if (watch_ == nullptr) {
    watch_ = index.begin_watch(false);
  }
  return holding_.resize(memory_bytes());
}

// Stays in the first phase if the index lacks a field that the query needs.
Result<> Execution::begin(const Indexes& indexes, const Index& index, const Scope& scope,
                          UnixMs now) {
  const Definition& definition = index.definition();
  TRY_DO(settings_.permit(definition, false));
  hits_.reset();
  nearest_.reset();
  selection_.reset();
  pipeline_.reset();
  watch_ = nullptr;
  visibility_ = {scope, now};
  has_lost_slots_ = false;
  bound_ = std::make_shared<BoundRequest>();
  TRY(bound_->request, parse_request(views_of(words_), &definition));
  TRY(Query query, parse_query(request(), definition));
  const std::size_t usable = index.usable_fields();
  bool is_usable =
      usable == definition.fields.size() || (usable != 0 && !names_field_from(query, usable) &&
                                             request().sort_field.value_or(0) < usable);
  for (const Distance& each : request().distances) {
    TRY(const FieldVector vector,
        find_vector(each.field, each.parameter, request().options, definition));
    bound_->measures.emplace_back(indexes, index, vector);
    is_usable &= vector.field < usable;
  }
  if (!is_usable && index.build->failure) return fail(Errc::custom, index.build->failure->error);
  if (usable < definition.fields.size())
    confine_words(query, std::make_shared<const FieldSet>(~(~FieldSet() << usable)));
  if (is_usable) collect(indexes, index, std::move(query));
  return {};
}

void Execution::collect(const Indexes& indexes, const Index& index, Query query) {
  const Request& its = request();
  phase_ = Phase::matching;
  best_.reset();
  scores_ = {};
  if (its.nearest) {
    nearest_.emplace(indexes, index, std::move(query), its, visibility_, bound_->measures[0],
                     spare_room_);
    return;
  }
  const Numbers* const numbers = sorted_numbers(index);
  if (const std::size_t end = its.offset + its.count;
      !its.is_aggregation && end != 0 && (!its.sort_by || numbers != nullptr))
    best_.emplace(end + end / 64 + spare_room_, numbers, its.is_descending);
  hits_.emplace(indexes, index, std::move(query), its, visibility_,
                best_ ? static_cast<Collector*>(&*best_) : &scores_);
}

Result<> Execution::match(const Indexes& indexes, const Index& index, std::int64_t& work) {
  TRY(const bool is_done, nearest_ ? nearest_->advance(watch_.get(), has_lost_slots_, work)
                                   : hits_->advance(watch_.get(), work));
  if (!is_done) return {};
  if (hits_ && has_lost_slots_) hits_->leave_out_hidden();
  if (nearest_) best_ = nearest_->take();
  const Request& its = request();
  const std::size_t wanted = nearest_ ? its.nearest->count : its.offset + its.count;
  if (!best_ || best_->has_first(wanted)) return select(indexes, index), Result<>();
  // Too many of the best have changed. The room grows quickly, so this happens only a few times.
  spare_room_ = 8 * spare_room_ + wanted;
  phase_ = Phase::waiting;
  return {};
}

// Returns null unless the index itself has the numbers by which the hits are sorted.
const Numbers* Execution::sorted_numbers(const Index& index) const {
  if (!request().sort_field || request().nearest) return nullptr;
  const Field& field = index.definition().fields[*request().sort_field];
  if (field.type != FieldType::numeric || field.is_unindexed) return nullptr;
  return &index.contents().numbers(*request().sort_field);
}

// The rows of a KNN clause take the same way as those of several shards, unless they are in their
// final order.
void Execution::select(const Indexes& indexes, const Index& index) {
  const Request& its = request();
  const bool is_part = settings_.is_part;
  const Numbers* const numbers = sorted_numbers(index);
  std::vector<Load> loads, sort_keys;
  if (its.sort_by && numbers == nullptr) sort_keys.emplace_back(*its.sort_by).slot = kSortSlot;
  if (!its.is_aggregation)
    loads = {{.kind = Load::Kind::key, .slot = kKeySlot},
             {.kind = Load::Kind::score, .slot = kScoreSlot}};
  loads.insert(loads.end(), sort_keys.begin(), sort_keys.end());
  loads.insert(loads.end(), its.loads.begin(), its.loads.end());

  total_ = nearest_ ? std::min(best_->size(), its.nearest->count) : hits_->matches().size();
  const bool reads_all = !best_ && (its.is_aggregation || its.count != 0);
  auto rows = std::make_shared<FrozenRows>(
      Loader(indexes, index, bound_, std::move(loads), numbers),
      reads_all ? std::move(hits_->matches()) : DocumentSet(), visibility_.now, settings_.account);
  const bool is_paged =
      !its.is_aggregation && (!nearest_ || (!is_part && its.is_sorted_by_nearness()));
  Selection::Page page{is_paged && !is_part ? its.offset : 0, total_};
  if (is_paged) page.end = std::max(page.first, std::min(total_, its.offset + its.count));
  if (best_) {
    selection_.emplace(std::move(rows), *std::exchange(best_, {}), page, nearest_.has_value());
  } else {
    selection_.emplace(std::move(rows), std::exchange(scores_, {}));
    if (is_paged && reads_all)
      selection_->sort_by(Loader(indexes, index, bound_, std::move(sort_keys)), its.is_descending,
                          page, visibility_.now);
  }
  selection_->keeps_digits = visibility_.scope.takes_all_rows;

  std::vector<Stage> stages = is_paged   ? std::vector<Stage>()
                              : is_part  ? its.stages_of_shard(visibility_.scope.takes_all_rows)
                              : nearest_ ? its.stages_of_coordinator()
                                         : its.stages;
  is_partial_ = !stages.empty() && stages.back().is_partial;
  pipeline_.emplace(std::move(stages), holding_.bytes_max());
  hits_.reset();
  nearest_.reset();
  phase_ = Phase::reading;
}

Found Execution::take() {
  (void)holding_.resize(0);
  return pipeline_->take(total_);
}

std::size_t Execution::memory_bytes() const {
  const auto of = [](const auto& part) { return part ? part->memory_bytes() : 0; };
  return scores_.memory_bytes() + of(best_) + of(hits_) + of(nearest_) + of(selection_) +
         of(pipeline_);
}

}  // namespace banyan::search
