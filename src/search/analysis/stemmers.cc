#include "search/analysis/stemmers.h"

#include <libstemmer.h>

#include <algorithm>

#include "base/check.h"

namespace banyan::search {

void Stemmers::Delete::operator()(sb_stemmer* stemmer) const { sb_stemmer_delete(stemmer); }

Bytes Stemmers::stem(Bytes language, Bytes word) {
  constexpr int kKnownBits = 12;
  auto found = std::ranges::find_if(
      languages_, [language](const OfLanguage& each) { return same_bytes(each.name, language); });
  if (found == languages_.end()) {
    found = languages_.insert(found, {.name = std::string(language)});
    found->stemmer.reset(sb_stemmer_new(found->name.c_str(), "UTF_8"));
  }
  OfLanguage& its = *found;
  if (++its.uses == 1U << kKnownBits) its.known.resize(its.uses);
  const auto padded = [](Bytes text) {
    std::array<char, 16> bytes{};
    std::ranges::copy(text, bytes.begin());
    bytes.back() = static_cast<char>(text.size());
    return bytes;
  };
  if (its.known.empty() || word.size() >= 16) return compute(its, word);
  const std::array<char, 16> wanted = padded(word);
  const std::uint64_t mixed =
      (load<std::uint64_t>(wanted.data()) * 31 + load<std::uint64_t>(&wanted[8]));
  Known& known = its.known[mixed * 0x9e3779b97f4a7c15 >> (64 - kKnownBits)];
  if (!same_bytes({known.word.data(), 16}, {wanted.data(), 16})) {
    const Bytes stem = compute(its, word);
    if (stem.size() >= 16) return stem;
    known = {wanted, padded(stem)};
  }
  return {known.stem.data(), static_cast<std::size_t>(known.stem.back())};
}

Bytes Stemmers::compute(OfLanguage& language, Bytes word) {
  constexpr std::size_t kStemmedBytesMax = 256;
  sb_stemmer* const stemmer = language.stemmer.get();
  if (stemmer == nullptr || word.size() > kStemmedBytesMax) return word;
  const sb_symbol* const stem = sb_stemmer_stem(
      stemmer, reinterpret_cast<const sb_symbol*>(word.data()), static_cast<int>(word.size()));
  CHECK(stem != nullptr);  // it fails only without memory
  return {reinterpret_cast<const char*>(stem),
          static_cast<std::size_t>(sb_stemmer_length(stemmer))};
}

}  // namespace banyan::search
