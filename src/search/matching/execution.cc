#include "search/matching/execution.h"

#include <mutex>

#include "search/requests/parse_request.h"
#include "search/requests/replies.h"

namespace banyan::search {

Result<bool> Execution::advance(Indexes* indexes, const Scope& scope, UnixMs now) {
  std::int64_t work = settings_.work_of_slice;
  if (needs_keys()) {
    Index* const index = indexes == nullptr ? nullptr : indexes->find(words_[1]);
    if (index == nullptr) return no_such_index(words_[0], words_[1]);
    TRY_DO(match(*indexes, *index, scope, now, work));
    if (needs_keys()) return false;
  }
  return pipeline_->advance(work);
}

Result<> Execution::begin(const Indexes& indexes, const Index& index) {
  const Definition& definition = index.definition();
  TRY_DO(settings_.permit(definition, false));
  hits_.reset();
  nearest_.reset();
  measures_.clear();
  watch_ = nullptr;
  TRY(request_, parse_request(views_of(words_), &definition));
  TRY(Query query, parse_query(request_, definition));
  for (const Distance& each : request_.distances) {
    TRY(const FieldVector vector,
        find_vector(each.field, each.parameter, request_.options, definition));
    measures_.emplace_back(indexes, index, vector);
  }
  if (request_.nearest) {
    nearest_.emplace(indexes, index, std::move(query), request_, measures_, settings_.bytes_max);
    return {};
  }
  std::vector<Load> loads;
  if (request_.is_aggregation) loads = request_.loads;
  if (request_.sort_by && request_.count != 0 && sorted_numbers(index) == nullptr)
    loads = {*request_.sort_by};
  hits_.emplace(indexes, index, std::move(query), request_,
                Loader(indexes, index, std::move(loads), measures_), nullptr, settings_.bytes_max);
  return {};
}

// Most queries end within their first slice, and never need a watch.
Result<> Execution::match(Indexes& indexes, Index& index, const Scope& scope, UnixMs now,
                          std::int64_t& work) {
  awaits_scan_ = !indexes.prepare(index, now, work);
  const std::shared_lock lock(indexes.mutex());
  if (!index.reports_to(watch_)) TRY_DO(begin(indexes, index));
  TRY(const bool is_done, awaits_scan_ ? false
                          : nearest_   ? nearest_->advance(watch_.get(), scope, now, work)
                                       : hits_->advance(watch_.get(), now, work));
  if (!is_done) {
    if (watch_ == nullptr && !awaits_scan_) watch_ = index.begin_watch();
    return {};
  }
  TRY_DO(nearest_ ? finish_nearest(indexes, index, now)
                  : finish_matching(indexes, index, scope, now));
  hits_.reset();
  nearest_.reset();
  watch_ = nullptr;
  return {};
}

Result<> Execution::finish_matching(const Indexes& indexes, const Index& index, const Scope& scope,
                                    UnixMs now) {
  std::vector<Hits::Hit>& hits = hits_->finish(scope, now);
  Found found{hits.size()};
  if (!request_.is_aggregation) {
    TRY(found, select_best(indexes, index, hits, now));
  } else {
    if (hits.size() * sizeof(Row) > settings_.bytes_max)
      return too_much_memory(settings_.bytes_max);
    for (const Hits::Hit& hit : hits)
      found.rows.push_back(hits_->rows().empty() ? Row() : std::move(hits_->rows()[hit.row]));
  }
  pipeline_.emplace(settings_.is_part ? request_.stages_of_shard() : request_.stages,
                    std::move(found), settings_.bytes_max);
  return {};
}

// The rows take the same way as those of several shards, unless they are in their final order.
Result<> Execution::finish_nearest(const Indexes& indexes, const Index& index, UnixMs now) {
  std::span<const Measure::Near> nearest = nearest_->found();
  Found found{nearest.size()};
  const bool is_final =
      !settings_.is_part && !request_.is_aggregation && request_.is_sorted_by_nearness();
  if (is_final) {
    nearest = nearest.subspan(std::min(nearest.size(), request_.offset));
    nearest = nearest.first(std::min(nearest.size(), request_.count));
  }
  std::vector<Load> loads = request_.loads;
  if (request_.sort_by) {
    loads.insert(loads.begin(), *request_.sort_by);
    loads[0].slot = kSortSlot;
  }
  const Loader loader(indexes, index, std::move(loads), measures_);
  std::size_t bytes = 0;
  for (const Measure::Near& each : nearest) {
    Row& row = found.rows.emplace_back();
    loader.fill(row, each, now);
    if (!request_.is_aggregation) {
      row[kKeySlot] = Value::of_text(std::string(index.documents().at(each.doc).key()));
      row[kScoreSlot] = Value::of_number(each.score);
    }
    bytes += memory_of(row);
    if (bytes > settings_.bytes_max) return too_much_memory(settings_.bytes_max);
  }
  pipeline_.emplace(
      is_final || settings_.is_part ? std::vector<Stage>() : request_.stages_of_coordinator(),
      std::move(found), settings_.bytes_max);
  return {};
}

// Returns null unless the index itself has the numbers by which the hits are sorted.
const Numbers* Execution::sorted_numbers(const Index& index) const {
  if (!request_.sort_field) return nullptr;
  const Field& field = index.definition().fields[*request_.sort_field];
  if (field.type != FieldType::numeric || field.is_unindexed) return nullptr;
  return &index.contents().numbers(*request_.sort_field);
}

Result<Found> Execution::select_best(const Indexes& indexes, const Index& index,
                                     std::vector<Hits::Hit>& hits, UnixMs now) {
  using Hit = Hits::Hit;
  const Numbers* const numbers = sorted_numbers(index);
  const bool is_descending = request_.is_descending;
  const auto sort_key = [&](const Hit& hit) {
    if (numbers == nullptr) return request_.sort_by ? cell(hits_->rows()[hit.row], 0) : Value();
    const double number = numbers->first_of(hit.doc);
    return std::isnan(number) ? Value() : Value::of_number(number);
  };
  const std::size_t end = std::min(hits.size(), request_.offset + request_.count);
  // As in RediSearch, the number of the document decides between equal hits.
  const auto sort = [&](const auto& order) {
    std::ranges::partial_sort(hits, hits.begin() + static_cast<std::ptrdiff_t>(end),
                              [&](const Hit& a, const Hit& b) {
                                const int result = order(a, b);
                                return result != 0 ? result < 0 : (a.doc < b.doc) != is_descending;
                              });
  };
  if (end != 0 && !request_.sort_by) {
    sort(
        [](const Hit& a, const Hit& b) { return int{a.score < b.score} - int{a.score > b.score}; });
  } else if (end != 0 && numbers != nullptr) {
    sort([&](const Hit& a, const Hit& b) {
      const double x = numbers->first_of(a.doc), y = numbers->first_of(b.doc);
      if (std::isnan(x) || std::isnan(y)) return int{std::isnan(x)} - int{std::isnan(y)};
      return (int{x > y} - int{x < y}) * (is_descending ? -1 : 1);
    });
  } else if (end != 0) {
    sort([&, &rows = hits_->rows()](const Hit& a, const Hit& b) {
      return compare_for_sorting(cell(rows[a.row], 0), cell(rows[b.row], 0), is_descending);
    });
  }
  Found found{hits.size()};
  const Loader loader(indexes, index, request_.loads, measures_);
  std::size_t bytes = 0;
  for (std::size_t i = settings_.is_part ? 0 : request_.offset; i < end; ++i) {
    const Bytes key = index.documents().at(hits[i].doc).key();
    Row& row = found.rows.emplace_back(kFirstReturnedSlot + request_.loads.size());
    row[kKeySlot] = Value::of_text(std::string(key));
    row[kScoreSlot] = Value::of_number(hits[i].score);
    row[kSortSlot] = sort_key(hits[i]);
    loader.fill(row, {NAN, hits[i].doc, hits[i].score}, now);
    bytes += memory_of(row);
    if (bytes > settings_.bytes_max) return too_much_memory(settings_.bytes_max);
  }
  return found;
}

}  // namespace banyan::search
