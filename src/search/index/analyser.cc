#include "search/index/analyser.h"

#include "search/analysis/sounds.h"

namespace banyan::search {
namespace {

constexpr std::size_t kBufferBytesKept = 16 * 1024;
// Keeps phrases from reaching from one string of a JSON array into the next.
constexpr std::uint32_t kPositionsBetweenValues = 100;

}  // namespace

void Terms::clear() {
  all_.clear();
  bytes_.clear();
  if (bytes_.capacity() + all_.capacity() * sizeof(Term) <= kBufferBytesKept) return;
  all_ = std::vector<Term>();
  std::string().swap(bytes_);
}

Terms::Range Analyser::analyse(const Definition& definition, const Field& field, Bytes values,
                               Bytes language, Terms& out) {
  const bool is_text = field.type == FieldType::text;
  word_count_ = 0;
  is_text ? split_text(definition, field, values, language) : split_tags(field, values);
  Terms::Range range{.first = static_cast<std::uint32_t>(out.all_.size())};
  range.first_stem = merge(words_, is_text, out);
  range.end = is_text ? merge(stems_, true, out) : range.first_stem;
  range.word_count = word_count_;
  texts_.clear();
  if (values.size() > kBufferBytesKept) {
    for (std::string* const buffer : {&texts_, &word_}) std::string().swap(*buffer);
    for (std::vector<Occurrence>* const buffer : {&words_, &stems_})
      *buffer = std::vector<Occurrence>();
  }
  return range;
}

void Analyser::collect(std::vector<Occurrence>& to, Bytes term, std::uint32_t position) {
  to.push_back({hash_bytes(term, secret_), texts_.size(), static_cast<std::uint32_t>(term.size()),
                position});
  texts_ += term;
}

void Analyser::split_text(const Definition& definition, const Field& field, Bytes values,
                          Bytes language) {
  std::uint32_t position = 0;
  for (Unpacker in(values); !in.is_at_end(); position += kPositionsBetweenValues) {
    const Bytes text = in.text();
    if (text.empty() && field.indexes_empty) collect(words_, "", position);
    for (splitter_.begin(text, language); splitter_.next();) {
      const Bytes word = splitter_.word();
      if (definition.stop_words.contains(word)) continue;
      collect(words_, word, position);
      if (!field.is_unstemmed && word.size() >= definition.stemmed_bytes_min)
        if (const Bytes stem = stemmers_.stem(language, word); !same_bytes(stem, word))
          collect(stems_, stem, position);
      if (!field.phonetic_matcher.empty())
        if (const std::string sound = sound_of(word); !sound.empty())
          collect(stems_, sound, position);
      ++position;
      ++word_count_;
    }
  }
}

void Analyser::split_tags(const Field& field, Bytes values) {
  for (Unpacker in(values); !in.is_at_end();) {
    const Bytes value = in.text();
    for (std::size_t begin = 0; begin <= value.size();) {
      const std::size_t end = field.separator == 0
                                  ? value.size()
                                  : std::min(value.find(field.separator, begin), value.size());
      Bytes tag = field.separator == 0 ? value : trim(value.substr(begin, end - begin));
      if (!field.is_case_sensitive && !is_folded_ascii(tag)) {
        fold_case(word_ = tag);
        tag = word_;
      }
      if (!tag.empty() || field.indexes_empty) collect(words_, tag, 0);
      begin = end + 1;
    }
  }
}

// Makes one term of the occurrences of each text, and empties the list. Returns the size of `out`.
std::uint32_t Analyser::merge(std::vector<Occurrence>& all, bool has_positions, Terms& out) const {
  if (all.size() > 1)
    std::ranges::sort(all, [this](const Occurrence& a, const Occurrence& b) {
      if (a.hash != b.hash) return a.hash < b.hash;
      return std::pair(text_of(a), a.position) < std::pair(text_of(b), b.position);
    });
  for (auto each = all.begin(); each != all.end();) {
    const Occurrence first = *each;
    const std::size_t begin = out.bytes_.size();
    out.bytes_ += text_of(first);
    std::uint32_t previous = 0;
    do {
      if (has_positions)
        pack_number(out.bytes_, each->position - std::exchange(previous, each->position));
    } while (++each != all.end() && each->hash == first.hash && text_of(*each) == text_of(first));
    out.all_.push_back({Dictionary::Probe(first.hash), begin, first.size,
                        static_cast<std::uint32_t>(out.bytes_.size() - begin - first.size)});
  }
  all.clear();
  return static_cast<std::uint32_t>(out.all_.size());
}

}  // namespace banyan::search
