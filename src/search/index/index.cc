#include "search/index/index.h"

#include <fmt/core.h>

#include "data/values/hash_value.h"

namespace banyan::search {

template <class Note>
void Index::report(const Note& note) {
  if (watches_.empty()) [[likely]]
    return;
  std::erase_if(watches_, [&](const std::weak_ptr<Watch>& weak) {
    const std::shared_ptr<Watch> watch = weak.lock();
    if (watch != nullptr && !watch->before_change) note(*watch);
    return watch == nullptr;
  });
}

Index::Index(Bytes name, std::shared_ptr<const Definition> definition, Extractors& extractors,
             const HashSecret& secret)
    : documents_(definition->score),
      contents_(secret,
                [this](const Dictionary& dictionary, Bytes term) {
                  report([&](Watch& watch) { watch.new_terms.emplace_back(&dictionary, term); });
                }),
      name_(name) {
  extend(std::move(definition), extractors);
}

void Index::extend(std::shared_ptr<const Definition> definition, Extractors& extractors) {
  definition_ = std::move(definition);
  extractor_ = extractors.of(*definition_);
  contents_.set_definition(extractor_->definition());
  has_graphs_ = std::ranges::any_of(definition_->fields, &Field::has_graph);
  limit_fields(definition_->fields.size());
}

void Index::limit_fields(std::size_t count) {
  field_count_ = count;
  watches_.clear();
}

void Index::prefetch() const {
  const auto* const end = reinterpret_cast<const char*>(&contents_) + Contents::kHeadBytes;
  for (const auto* at = reinterpret_cast<const char*>(this); at < end + 63; at += 64)
    prefetch_line(at);
}

void Index::prefetch(Update& update, int step, bool follows_own_update) const {
  if (step < DocumentTable::kPrefetchSteps) documents_.prefetch(update.key.hash, step, update.doc);
  if (follows_own_update && step < Contents::kSharedSteps) return;
  for (Contents::Forecast& edit : update.edits)
    contents_.prefetch(update.doc, edit, edit.adds ? update.present : update.old, step);
}

bool Index::admits(const Update& update, UnixMs as_of) {
  if (!extractor_->passes_filter(*update.entry, as_of)) return false;
  const std::span<const Captured> values = update.present.values().first(field_count_);
  const auto invalid = std::ranges::find(values, Captured::State::invalid, &Captured::state);
  if (invalid == values.end()) return true;
  const Field& field = definition_->fields[static_cast<std::size_t>(invalid - values.begin())];
  ++failures_.failures;
  failures_.last_error =
      fmt::format("The value of '{}' does not suit a {} field", field.name, name_of(field.type));
  if (field.type == FieldType::vector)
    failures_.last_error += fmt::format(
        ", which needs {} finite elements of the type {}", field.vector.graph.space.dimension,
        vectors::kElementNames[std::to_underlying(field.vector.graph.space.element)]);
  failures_.last_error_key = update.key.text.substr(0, 256);
  return false;
}

void Index::update(Update& update) {
  const store::Key& key = update.key;
  const store::Entry* const entry = update.entry;
  DocId doc = documents_.find(key.text, key.hash);
  if (doc != kNoDoc && update.is_unchanged && may_have_readers()) before_change(key, *entry);
  const UnixMs was_as_of = doc == kNoDoc ? 0 : forget_deadline(doc);
  const UnixMs as_of = std::max(update.now, was_as_of);
  const std::optional<UnixMs> due = entry ? next_field_expiry(*entry, as_of) : std::nullopt;
  if (doc == kNoDoc && !due) return;
  if (doc == kNoDoc) doc = documents_.add(key.text, key.hash);
  report([doc](Watch& watch) { watch.documents.push_back(doc); });
  Reading* const old = documents_.is_live(doc) ? &update.old : nullptr;
  CHECK(old == nullptr || !update.before.empty());
  if (old != nullptr && (update.is_unchanged || was_as_of != 0))
    old->read(*extractor_, update.before, was_as_of);
  captured_size_ = due ? update.captured.size() : update.before.size();
  if (!due) {
    change(doc, old, nullptr);
    if (documents_.erase(doc, key.hash)) contents_.clear_window(doc / kWindowSize);
    return;
  }
  if (as_of != update.now) update.present.read(*extractor_, update.captured, as_of);
  change(doc, old, admits(update, as_of) ? &update.present : nullptr);
  documents_.expiries.set(doc, entry->expiry());
  if (const std::optional<float> score = extractor_->score(*entry, as_of))
    documents_.scores.set(doc, *score);
  if (values::soonest_field_expiry(entry->type(), entry->body()) == kNoExpiry) return;
  deadlines_.emplace(doc, Deadline{as_of, *due});
  due_.emplace(*due, doc);
}

// A null pointer means that the document was not live, or is not any more.
void Index::change(DocId doc, Reading* before, Reading* after) {
  DocumentTable::Document& document = documents_.at(doc);
  total_length_ -= document.length;
  const std::size_t had = before != nullptr ? document.fields : 0;
  const std::size_t gets = after != nullptr ? field_count_ : 0;
  for (std::size_t field = 0; field < std::max(had, gets); ++field) {
    if (field < std::min(had, gets) && before->agrees_with(*after, field)) continue;
    if (field < had) document.length -= contents_.apply({doc, field, false}, *before);
    if (field < gets) document.length += contents_.apply({doc, field, true}, *after);
  }
  CHECK(after != nullptr || document.length == 0);
  total_length_ += document.length;
  document.fields = static_cast<std::uint16_t>(field_count_);
  document.top_frequency = 0;
  if (after != nullptr) is_in_use.store(true, std::memory_order_relaxed);
  documents_.set_live(doc, after != nullptr);
}

// Returns the time as of which the document was indexed, or 0 if that does not matter.
UnixMs Index::forget_deadline(DocId doc) {
  if (deadlines_.empty()) return 0;
  const auto deadline = deadlines_.extract(doc);
  if (!deadline) return 0;
  due_.erase({deadline.mapped().due, doc});
  return deadline.mapped().as_of;
}

bool Index::has(const store::Key& key) const {
  const DocId doc = documents_.find(key.text, key.hash);
  return doc != kNoDoc && documents_.at(doc).fields == field_count_;
}

DocId Index::first_due(UnixMs now) const {
  return !due_.empty() && due_.begin()->first < now ? due_.begin()->second : kNoDoc;
}

void Index::before_change(const store::Key& key, const store::Entry& entry) const {
  const DocId doc = documents_.find(key.text, key.hash);
  const std::lock_guard lock(watches_mutex_);
  bool has_readers = false;
  for (const std::weak_ptr<Watch>& each : watches_)
    if (const std::shared_ptr<Watch> watch = each.lock(); watch && watch->before_change) {
      has_readers = true;
      if (doc != kNoDoc) watch->before_change(doc, entry);
    }
  may_have_readers_.store(has_readers, std::memory_order_relaxed);
}

std::shared_ptr<Watch> Index::begin_watch(bool reads_rows) const {
  const std::lock_guard lock(watches_mutex_);
  if (reads_rows) may_have_readers_.store(true, std::memory_order_relaxed);
  std::erase_if(watches_, [](const std::weak_ptr<Watch>& each) { return each.expired(); });
  auto watch = std::make_shared<Watch>();
  watches_.push_back(watch);
  return watch;
}

bool Index::reports_to(const std::shared_ptr<Watch>& watch) const {
  if (watch == nullptr) return false;
  const std::lock_guard lock(watches_mutex_);
  return std::ranges::any_of(watches_, [&](const std::weak_ptr<Watch>& each) {
    return !each.owner_before(watch) && !watch.owner_before(each);
  });
}

// Most queries change nothing here, and so leave the memory shared among the processors.
void Index::note_query(unsigned dialect) const {
  if ((dialects_.load(std::memory_order_relaxed) >> dialect & 1) == 0)
    dialects_.fetch_or(1U << dialect, std::memory_order_relaxed);
  if (!is_in_use.load(std::memory_order_relaxed)) is_in_use.store(true, std::memory_order_relaxed);
}

double Index::mean_length() const {
  return total_length_ == 0 ? 1 : static_cast<double>(total_length_) / documents_.live_count();
}

Figures Index::figures() const {
  Figures figures = failures_;
  contents_.add_figures(figures);
  figures.documents = documents_.live_count();
  figures.dialects = dialects_.load(std::memory_order_relaxed);
  figures.document_bytes = static_cast<double>(documents_.memory_bytes());
  if (build && build->failure) figures.build_error = build->failure->error;
  return figures;
}

}  // namespace banyan::search
