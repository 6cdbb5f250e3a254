#include "search/index/contents.h"

namespace banyan::search {
namespace {

constexpr std::size_t kStemmedBytesMin = 4;
// Keeps phrases from reaching from one string of a JSON array into the next.
constexpr std::uint32_t kPositionsBetweenValues = 100;

}  // namespace

Contents::Contents(const HashSecret& secret, OnNewTerm on_new_term)
    : secret_(secret),
      on_new_term_(std::move(on_new_term)),
      words_(secret, {.has_positions = true}),
      stems_(secret, {.has_positions = true, .is_ordered = false}) {}

void Contents::set_definition(const Definition& definition) {
  definition_ = &definition;
  for (const Field& field : std::span(definition.fields).subspan(fields_.size())) {
    OfField& its = fields_.emplace_back(secret_);
    if (field.type == FieldType::vector) its.vectors.emplace(field.vector.graph);
  }
}

std::uint32_t Contents::apply(const Edit& edit, const Captured& value) {
  const Field& field = definition_->fields[edit.field];
  OfField& its = fields_[edit.field];
  CHECK(value.state != Captured::State::invalid);
  if (field.is_unindexed) return 0;
  std::uint32_t words = 0;
  if (value.state == Captured::State::missing) {
    if (field.indexes_missing)
      edit.adds ? its.missing.insert(edit.doc, {}) : its.missing.erase(edit.doc, 0);
  } else if (field.type == FieldType::text) {
    words = apply_words(edit, value.values);
  } else if (field.type == FieldType::tag) {
    apply_tags(edit, value.values);
  } else if (field.type == FieldType::vector) {
    edit.adds ? its.vectors->add(edit.doc, value.values) : its.vectors->remove(edit.doc);
  } else if (edit.adds) {
    numbers_.resize(value.values.size() / sizeof(double));
    std::memcpy(numbers_.data(), value.values.data(), value.values.size());
    its.numbers.add(edit.doc, numbers_);
  } else {
    its.numbers.remove(edit.doc);
  }
  if (value.values.size() > 64 * 1024) free_large_buffers();
  return words;
}

void Contents::free_large_buffers() {
  for (std::string* const buffer : {&texts_, &word_, &positions_}) std::string().swap(*buffer);
  occurrences_ = std::vector<Occurrence>();
  stemmed_ = std::vector<Occurrence>();
  numbers_ = std::vector<double>();
}

void Contents::collect(std::vector<Occurrence>& to, Bytes term, std::uint32_t position) {
  to.push_back({hash_bytes(term, secret_), texts_.size(), static_cast<std::uint32_t>(term.size()),
                position});
  texts_ += term;
}

std::uint32_t Contents::apply_words(const Edit& edit, Bytes values) {
  const Field& field = definition_->fields[edit.field];
  std::uint32_t position = 0, count = 0;
  for (Unpacker in(values); !in.is_at_end(); position += kPositionsBetweenValues) {
    Bytes text = in.text();
    if (text.empty() && field.indexes_empty) collect(occurrences_, "", position);
    while (take_word(text, word_)) {
      if (definition_->stop_words.contains(word_)) continue;
      collect(occurrences_, word_, position);
      if (!field.is_unstemmed && word_.size() >= kStemmedBytesMin)
        if (const Bytes stem = stemmers_.stem(edit.language, word_); stem != word_)
          collect(stemmed_, stem, position);
      ++position;
      ++count;
    }
  }
  enter(words_, edit, occurrences_);
  enter(stems_, edit, stemmed_);
  texts_.clear();
  return count;
}

void Contents::apply_tags(const Edit& edit, Bytes values) {
  const Field& field = definition_->fields[edit.field];
  for (Unpacker in(values); !in.is_at_end();) {
    const Bytes value = in.text();
    for (std::size_t begin = 0; begin <= value.size();) {
      const std::size_t end = field.separator == 0
                                  ? value.size()
                                  : std::min(value.find(field.separator, begin), value.size());
      word_ = field.separator == 0 ? value : trim(value.substr(begin, end - begin));
      if (!field.is_case_sensitive) fold_case(word_);
      if (!word_.empty() || field.indexes_empty) collect(occurrences_, word_, 0);
      begin = end + 1;
    }
  }
  enter(fields_[edit.field].tags, edit, occurrences_);
  texts_.clear();
}

// Makes one run of the occurrences of each term, and empties the list.
void Contents::enter(Dictionary& dictionary, const Edit& edit, std::vector<Occurrence>& all) {
  if (all.size() > 1)
    std::ranges::sort(all, [this](const Occurrence& a, const Occurrence& b) {
      if (a.hash != b.hash) return a.hash < b.hash;
      return std::pair(text_of(a), a.position) < std::pair(text_of(b), b.position);
    });
  const auto field = static_cast<std::uint32_t>(edit.field);
  for (auto each = all.begin(), fetched = each; each != all.end();) {
    if (each >= fetched && all.size() > 1) {
      std::array<std::uint64_t, Dictionary::kPrefetchedMax> hashes{};
      std::size_t count = 0;
      for (fetched = each; fetched != all.end() && count < hashes.size(); ++fetched)
        hashes[count++] = fetched->hash;
      dictionary.prefetch(std::span(hashes).first(count));
    }
    const Bytes term = text_of(*each);
    positions_.clear();
    for (std::uint32_t previous = 0; each != all.end() && same_bytes(text_of(*each), term); ++each)
      pack_number(positions_, each->position - std::exchange(previous, each->position));
    if (!edit.adds) {
      dictionary.remove(term, edit.doc, field);
    } else if (dictionary.add(term, edit.doc, {field, positions_})) {
      on_new_term_(dictionary, term);
    }
  }
  all.clear();
}

void Contents::clear_window(DocId number) {
  for (OfField& field : fields_) {
    field.numbers.clear_window(number);
    if (field.vectors) field.vectors->clear_window(number);
  }
}

void Contents::add_figures(Figures& figures) const {
  std::size_t records = words_.run_count() + stems_.run_count();
  std::size_t bytes = words_.memory_bytes() + stems_.memory_bytes();
  for (const OfField& field : fields_) {
    if (field.vectors) {
      const vectors::Graph& graph = field.vectors->graph();
      figures.vector_bytes += static_cast<double>(field.vectors->memory_bytes());
      if (graph.has_links()) figures.unlinked_vectors += static_cast<double>(graph.unlinked());
    }
    records += field.tags.run_count();
    bytes +=
        field.tags.memory_bytes() + field.numbers.memory_bytes() + field.missing.memory_bytes();
  }
  figures.terms = static_cast<double>(words_.size() + stems_.size());
  figures.records = static_cast<double>(records);
  figures.posting_bytes = static_cast<double>(bytes);
}

}  // namespace banyan::search
