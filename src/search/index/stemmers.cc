#include "search/index/stemmers.h"

#include <libstemmer.h>

#include "base/check.h"

namespace banyan::search {

void Stemmers::Delete::operator()(sb_stemmer* stemmer) const { sb_stemmer_delete(stemmer); }

Bytes Stemmers::stem(Bytes language, Bytes word) {
  constexpr std::size_t kStemmedBytesMax = 256;
  auto found = by_language_.find(language);
  if (found == by_language_.end()) {
    found = by_language_.emplace(language, nullptr).first;
    found->second.reset(sb_stemmer_new(found->first.c_str(), "UTF_8"));
  }
  sb_stemmer* const stemmer = found->second.get();
  if (stemmer == nullptr || word.size() > kStemmedBytesMax) return word;
  const sb_symbol* const stem = sb_stemmer_stem(
      stemmer, reinterpret_cast<const sb_symbol*>(word.data()), static_cast<int>(word.size()));
  CHECK(stem != nullptr);  // it fails only without memory
  return {reinterpret_cast<const char*>(stem),
          static_cast<std::size_t>(sb_stemmer_length(stemmer))};
}

}  // namespace banyan::search
