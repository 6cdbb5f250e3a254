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
  if (watch_ != nullptr && !watch_->before_change) {
    for (const std::unique_ptr<Branch>& branch : branches_) branch->note(*watch_);
    *watch_ = {};
  }
  if (phase_ == Phase::matching && is_prepared) TRY_DO(match(indexes, index, work));
  TRY(const bool is_read, has_matched() ? read(work) : false);
  if (is_read) {
    phase_ = Phase::finishing;
    selection_.reset();
    listing_.reset();
    watch_ = nullptr;
  } else if (selection_ && !was_reading) {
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
  branches_.clear();
  annotator_ = nullptr;
  listing_.reset();
  selection_.reset();
  pipeline_.reset();
  watch_ = nullptr;
  visibility_ = {scope, now};
  has_lost_slots_ = false;
  const Instant began =
      equals_ignoring_case(words_[0], "FT.PROFILE") ? settings_.clock() : Instant();
  bound_ = std::make_shared<BoundRequest>();
  TRY(bound_->request, parse_request(views_of(words_), &definition, settings_.defaults));
  const Request& its = request();
  const std::span<const Request> parts = its.branches.empty() ? std::span(&its, 1) : its.branches;
  std::vector<Query> queries;
  for (const Request& part : parts) {
    TRY(std::optional<Query> query, bind(indexes, index, part));
    if (!query)
      return index.build->failure ? fail(Errc::custom, index.build->failure->error) : Result<>();
    queries.push_back(*std::move(query));
  }
  index.note_query(its.options.dialect);
  profile_ = {.parsing = time() - began};
  if (its.command > Request::Command::hybrid) {
    listing_.emplace(indexes, index, its, queries[0]);
    const bool merges = !settings_.is_part && its.command == Request::Command::spelling;
    pipeline_.emplace(merges ? its.stages : std::vector<Stage>(), holding_.bytes_max());
    phase_ = Phase::reading;
    return {};
  }
  if (Annotator::is_needed(its))
    annotator_ = std::make_unique<Annotator>(indexes, index, bound_, queries[0]);
  const Branch::Setting setting{
      indexes,     index,
      visibility_, bound_->measures.empty() ? nullptr : &bound_->measures[0],
      spare_room_, settings_.clock};
  for (std::size_t i = 0; i < parts.size(); ++i)
    branches_.push_back(std::make_unique<Branch>(setting, std::move(queries[i]), parts[i]));
  profile_.planning = time() - began - profile_.parsing;
  phase_ = Phase::matching;
  return {};
}

Result<std::optional<Query>> Execution::bind(const Indexes& indexes, const Index& index,
                                             const Request& part) {
  const Definition& definition = index.definition();
  TRY(Query query, parse_query(part, definition));
  const std::size_t usable = index.usable_fields();
  bool is_usable =
      usable == definition.fields.size() ||
      (usable != 0 && !names_field_from(query, usable) && part.sort_field.value_or(0) < usable);
  for (const Distance& each : part.distances) {
    TRY(const FieldVector vector,
        find_vector(each.field, each.parameter, part.options, definition));
    bound_->measures.emplace_back(indexes, index, vector);
    is_usable &= vector.field < usable;
  }
  if (!is_usable) return std::nullopt;
  if (usable < definition.fields.size())
    confine_words(query, std::make_shared<const FieldSet>(~(~FieldSet() << usable)));
  TRY_DO(expand_words(query, part, definition, [&](Bytes word) {
    return indexes.catalog().word_lists().synonyms_of(index.name(), word);
  }));
  return query;
}

// The branch with a KNN clause is the last, so all branches end in the same slice.
Result<> Execution::match(const Indexes& indexes, const Index& index, std::int64_t& work) {
  for (const std::unique_ptr<Branch>& branch : branches_) {
    TRY(const bool is_done, branch->advance(has_lost_slots_, work));
    if (!is_done) return {};
    if (branch->has_enough()) continue;
    // The room grows quickly, so this happens only a few times.
    spare_room_ = 8 * spare_room_ + branch->wanted();
    phase_ = Phase::waiting;
    return {};
  }
  for (const std::unique_ptr<Branch>& branch : branches_)
    if (request().profile != Request::Profile::none)
      profile_.branches.push_back({branch->profile(), branch->time(), branch->total()});
  const double top_score = branches_[0]->top_score();
  branches_.size() == 1 ? select(indexes, index) : select_for_fusion(indexes, index);
  selection_->top_score = top_score;
  if (annotator_ != nullptr) annotator_->top_score = top_score;
  selection_->annotator = std::move(annotator_);
  branches_.clear();
  phase_ = Phase::reading;
  return {};
}

// The rows of a KNN clause take the same way as those of several shards, unless they are in their
// final order.
void Execution::select(const Indexes& indexes, const Index& index) {
  const Request& its = request();
  const bool is_part = settings_.is_part;
  Branch& branch = *branches_[0];
  std::vector<Load> loads, sort_keys;
  if (its.sort_by && branch.sorted_numbers == nullptr)
    sort_keys.emplace_back(*its.sort_by).slot = kSortSlot;
  if (its.is_search())
    loads = {{.kind = Load::Kind::key, .slot = kKeySlot},
             {.kind = Load::Kind::score, .slot = kScoreSlot}};
  loads.insert(loads.end(), sort_keys.begin(), sort_keys.end());
  loads.insert(loads.end(), its.loads.begin(), its.loads.end());

  total_ = branch.total();
  const bool reads_all = !branch.best && (!its.is_search() || its.count != 0);
  auto rows = std::make_shared<FrozenRows>(
      Loader(indexes, index, bound_, std::move(loads), branch.sorted_numbers),
      reads_all ? branch.take_matches() : DocumentSet(), visibility_.now, settings_.account);
  const bool is_paged =
      its.is_search() && (!its.nearest || (!is_part && its.is_sorted_by_nearness()));
  Selection::Page page{is_paged && !is_part ? its.offset : 0, total_};
  if (is_paged) page.end = std::max(page.first, std::min(total_, its.offset + its.count));
  if (branch.best) {
    selection_.emplace(std::move(rows), *std::move(branch.best), page, its.nearest.has_value());
  } else {
    selection_.emplace(std::move(rows), std::move(branch.scores));
    if (is_paged && reads_all)
      selection_->sort_by(Loader(indexes, index, bound_, std::move(sort_keys)), its.is_descending,
                          page, visibility_.now);
  }

  std::vector<Stage> stages = is_paged      ? std::vector<Stage>()
                              : is_part     ? its.stages_of_shard()
                              : its.nearest ? its.stages_of_coordinator()
                                            : its.stages;
  is_partial_ = !stages.empty() && stages.back().is_partial;
  pipeline_.emplace(std::move(stages), holding_.bytes_max());
}

// Each document that either branch has ranked gets one row. What the other branch would say is NaN.
void Execution::select_for_fusion(const Indexes& indexes, const Index& index) {
  std::vector<Measure::Near> all;
  std::int64_t work = 0;
  for (const std::unique_ptr<Branch>& branch : branches_) {
    while (branch->best->size() > branch->wanted()) (void)branch->best->take_worst(work);
    branch->best->for_each([&, is_text = branch == branches_[0]](const Best::Match& match) {
      all.push_back({is_text ? NAN : match.rank, match.doc, is_text ? match.score : NAN});
    });
  }
  std::ranges::stable_sort(all, std::greater<>(), &Measure::Near::doc);
  for (std::size_t i = 1; i < all.size(); ++i)
    if (all[i - 1].doc == all[i].doc) all[i - 1].distance = all[i].distance;
  all.erase(std::ranges::unique(all, {}, &Measure::Near::doc).begin(), all.end());
  selection_.emplace(
      std::make_shared<FrozenRows>(Loader(indexes, index, bound_, request().loads), DocumentSet(),
                                   visibility_.now, settings_.account),
      std::move(all));
  pipeline_.emplace(settings_.is_part ? std::vector<Stage>() : request().stages,
                    holding_.bytes_max());
}

Result<bool> Execution::read(std::int64_t& work) {
  if (listing_) return listing_->advance(*pipeline_, work);
  const Instant began = time();
  TRY(const bool is_done, selection_->advance(*pipeline_, work));
  profile_.reading += time() - began;
  profile_.rows = selection_->delivered;
  return is_done;
}

Found Execution::take() {
  (void)holding_.resize(0);
  Found found = pipeline_->take(total_);
  if (!profile_.branches.empty()) found.profiles = {profile_.as_tree()};
  return found;
}

std::size_t Execution::memory_bytes() const {
  const auto of = [](const auto& part) { return part ? part->memory_bytes() : 0; };
  std::size_t bytes = of(selection_) + of(pipeline_);
  for (const std::unique_ptr<Branch>& branch : branches_) bytes += of(branch);
  return bytes;
}

}  // namespace banyan::search
