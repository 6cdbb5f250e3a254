#include "search/matching/branch.h"

#include "search/matching/profile.h"

namespace banyan::search {
namespace {

const Numbers* numbers_for_sorting(const Index& index, const Request& request) {
  if (!request.sort_field || request.nearest) return nullptr;
  const Field& field = index.definition().fields[*request.sort_field];
  if (field.type != FieldType::numeric || field.is_unindexed) return nullptr;
  return &index.contents().numbers(*request.sort_field);
}

}  // namespace

Branch::Branch(const Setting& setting, Query query, const Request& request)
    : sorted_numbers(numbers_for_sorting(setting.index, request)),
      request_(request),
      clock_(setting.clock) {
  if (request.nearest) {
    nearest_.emplace(setting.indexes, setting.index, std::move(query), request, setting.visibility,
                     *setting.measure, setting.spare_room);
    return;
  }
  if (request.is_search() && wanted() != 0 && (!request.sort_by || sorted_numbers != nullptr))
    best.emplace(wanted() + wanted() / 64 + setting.spare_room, sorted_numbers,
                 request.is_descending);
  hits_.emplace(setting.indexes, setting.index, std::move(query), request, setting.visibility,
                best ? static_cast<Collector*>(&*best) : &scores);
  if (request.profile != Request::Profile::none) hits_->observe(clock_);
}

void Branch::note(const Watch& changes) {
  std::ranges::copy(changes.documents, std::back_inserter(changes_.documents));
  std::ranges::copy(changes.new_terms, std::back_inserter(changes_.new_terms));
}

Result<bool> Branch::advance(bool has_lost_slots, std::int64_t& work) {
  const bool is_timed = request_.profile != Request::Profile::none;
  const Instant began = is_timed ? clock_() : Instant();
  TRY(const bool is_done, nearest_ ? nearest_->advance(&changes_, has_lost_slots, work)
                                   : hits_->advance(&changes_, work));
  if (is_timed) time_ += clock_() - began;
  if (is_done && hits_ && has_lost_slots) hits_->leave_out_hidden();
  if (is_done && nearest_) best = nearest_->take();
  return is_done;
}

double Branch::top_score() const {
  if (request_.scorer != Scorer::bm25std_norm) return 1;
  double top = hits_ ? hits_->top_score() : 0;
  if (nearest_)
    best->for_each([&top](const Best::Match& match) { top = std::max(top, match.score); });
  return top > 0 ? top : 1;
}

tree::Tree Branch::profile() {
  return nearest_ ? profile_of_nearest(time_, total())
                  : profile_of(hits_->observed(), request_.profile == Request::Profile::limited);
}

std::size_t Branch::memory_bytes() const {
  const auto of = [](const auto& part) { return part ? part->memory_bytes() : 0; };
  return scores.memory_bytes() + of(best) + of(hits_) + of(nearest_) +
         changes_.documents.capacity() * sizeof(DocId);
}

}  // namespace banyan::search
