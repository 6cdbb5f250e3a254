#include "search/index/index.h"

#include <fmt/core.h>

#include "data/values/hash_value.h"
#include "search/requests/options.h"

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

Index::Index(Bytes name, std::shared_ptr<const Definition> definition, const HashSecret& secret)
    : name_(name),
      documents_(definition->score),
      contents_(secret, [this](const Dictionary& dictionary, Bytes term) {
        report([&](Watch& watch) { watch.new_terms.emplace_back(&dictionary, term); });
      }) {
  extend(std::move(definition));
  const Definition& its = *definition_;
  if (!its.language_field.empty()) language_source_.emplace(its.language_field, its.is_json);
  if (!its.score_field.empty()) score_source_.emplace(its.score_field, its.is_json);
}

void Index::extend(std::shared_ptr<const Definition> definition) {
  definition_ = std::move(definition);
  const Definition& its = *definition_;
  contents_.set_definition(its);
  while (sources_.size() < its.fields.size())
    sources_.emplace_back(its.fields[sources_.size()].path, its.is_json);
  has_graphs_ = std::ranges::any_of(its.fields, &Field::has_graph);
  watches_.clear();
  if (its.filter.empty()) return;
  filter_loads_.clear();
  Result<Expression> filter = parse_expression(its.filter, [&](Bytes name) -> Result<std::size_t> {
    const Load load = load_of(name, &its);
    filter_loads_.emplace_back(load, Source(load.path, its.is_json));
    return filter_loads_.size() - 1;
  });
  CHECK(filter.has_value());  // parse_definition() has accepted it
  filter_ = *std::move(filter);
}

void Index::capture(const store::Entry& entry, std::string& out) const {
  for (std::size_t i = 0; i < sources_.size(); ++i)
    search::capture(sources_[i], definition_->fields[i], entry, out);
  if (language_source_) search::capture(*language_source_, Field(), entry, out);
}

void Index::read(Bytes captured, UnixMs as_of, Values& values) const {
  CHECK(!captured.empty());
  Unpacker in(captured);
  values.fields.resize(sources_.size());
  for (Captured& field : values.fields) field = read_captured(in, as_of);
  values.language.clear();
  if (!language_source_) return;
  if (const Captured name = read_captured(in, as_of); name.state == Captured::State::present)
    values.language = parse_language(Unpacker(name.values).text()).value_or("");
}

bool Index::admits(const store::Entry& entry, const Values& values, UnixMs as_of) {
  if (filter_) {
    Row row;
    for (const auto& [load, source] : filter_loads_) row.push_back(source.load(load, entry, as_of));
    if (const Result<Value> holds = evaluate(*filter_, row); !holds || !holds->is_true())
      return false;
  }
  const auto invalid = std::ranges::find(values.fields, Captured::State::invalid, &Captured::state);
  if (invalid == values.fields.end()) return true;
  const Field& field =
      definition_->fields[static_cast<std::size_t>(invalid - values.fields.begin())];
  ++failures_.failures;
  failures_.last_error =
      fmt::format("The value of '{}' does not suit a {} field", field.name, name_of(field.type));
  if (field.type == FieldType::vector)
    failures_.last_error += fmt::format(
        ", which needs {} finite elements of the type {}", field.vector.graph.space.dimension,
        vectors::kElementNames[std::to_underlying(field.vector.graph.space.element)]);
  failures_.last_error_key = entry.key().substr(0, 256);
  return false;
}

void Index::update(const store::Key& key, Bytes before, const store::Entry* entry, UnixMs now) {
  DocId doc = documents_.find(key.text, key.hash);
  const UnixMs was_as_of = doc == kNoDoc ? 0 : forget_deadline(doc);
  const UnixMs as_of = std::max(now, was_as_of);
  const std::optional<UnixMs> due = entry ? next_field_expiry(*entry, as_of) : std::nullopt;
  if (doc == kNoDoc && !due) return;
  if (doc == kNoDoc) doc = documents_.add(key.text, key.hash);
  report([doc](Watch& watch) { watch.documents.push_back(doc); });
  const bool was_live = documents_.is_live(doc);
  if (was_live) read(before, was_as_of, before_);
  captured_size_ = before.size();
  if (!due) {
    change(doc, was_live ? &before_ : nullptr, nullptr);
    if (documents_.erase(doc, key.hash)) contents_.clear_window(doc / kWindowSize);
    return;
  }
  capture(*entry, captured_);
  captured_size_ = captured_.size();
  read(captured_, as_of, after_);
  change(doc, was_live ? &before_ : nullptr, admits(*entry, after_, as_of) ? &after_ : nullptr);
  captured_.size() > 64 * 1024 ? std::string().swap(captured_) : captured_.clear();
  documents_.expiries.set(doc, entry->expiry());
  if (score_source_) {
    const double score = score_source_->load({}, *entry, as_of).as_number().value_or(NAN);
    documents_.scores.set(doc,
                          static_cast<float>(std::abs(score) <= 1e30 ? score : definition_->score));
  }
  if (values::soonest_field_expiry(entry->type(), entry->body()) == kNoExpiry) return;
  deadlines_.emplace(doc, Deadline{as_of, *due});
  due_.emplace(*due, doc);
}

std::int64_t Index::refresh(const store::Key& key, const store::Entry& entry, UnixMs now) {
  std::string before;
  if (documents_.find(key.text, key.hash) != kNoDoc) {
    if (may_have_readers()) before_change(key, entry);
    capture(entry, before);
  }
  update(key, before, &entry, now);
  return work_of(captured_size_);
}

// A null pointer means that the document was not live, or is not any more.
void Index::change(DocId doc, const Values* before, const Values* after) {
  DocumentTable::Document& document = documents_.at(doc);
  const auto language_of = [this](const Values& values) {
    return Bytes(values.language.empty() ? definition_->language : values.language);
  };
  total_length_ -= document.length;
  for (std::size_t field = 0; field < sources_.size(); ++field) {
    const bool was_indexed = before != nullptr && field < document.fields;
    if (was_indexed && after != nullptr && before->fields[field] == after->fields[field] &&
        before->language == after->language)
      continue;
    if (was_indexed)
      document.length -=
          contents_.apply({doc, field, false, language_of(*before)}, before->fields[field]);
    if (after != nullptr)
      document.length +=
          contents_.apply({doc, field, true, language_of(*after)}, after->fields[field]);
  }
  CHECK(after != nullptr || document.length == 0);
  total_length_ += document.length;
  document.fields = static_cast<std::uint16_t>(sources_.size());
  documents_.set_live(doc, after != nullptr);
}

// Returns the time as of which the document was indexed, or 0 if that does not matter.
UnixMs Index::forget_deadline(DocId doc) {
  const auto deadline = deadlines_.extract(doc);
  if (!deadline) return 0;
  due_.erase({deadline.mapped().due, doc});
  return deadline.mapped().as_of;
}

bool Index::has(const store::Key& key) const {
  const DocId doc = documents_.find(key.text, key.hash);
  return doc != kNoDoc && documents_.at(doc).fields == sources_.size();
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

double Index::mean_length() const {
  return total_length_ == 0 ? 1 : static_cast<double>(total_length_) / documents_.live_count();
}

Figures Index::figures() const {
  Figures figures = failures_;
  contents_.add_figures(figures);
  figures.documents = documents_.live_count();
  figures.document_bytes = static_cast<double>(documents_.memory_bytes());
  if (build && build->failure) figures.build_error = build->failure->error;
  return figures;
}

}  // namespace banyan::search
