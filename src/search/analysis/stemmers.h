// Stemmers: reduces words to their stems with Snowball, and keeps a stemmer for each language that
// has been used. One that is used much remembers the stems of recent short words.
//
// Threads   None.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "base/bytes.h"

struct sb_stemmer;

namespace banyan::search {

class Stemmers {
 public:
  // The result is valid until the next call. It is the word itself if the installed library lacks
  // the language.
  Bytes stem(Bytes language, Bytes word);

 private:
  struct Delete {
    void operator()(sb_stemmer* stemmer) const;
  };
  // Each text is padded with zeros, and has its size in the last byte.
  struct Known {
    std::array<char, 16> word = {}, stem = {};
  };
  struct OfLanguage {
    std::string name;
    std::unique_ptr<sb_stemmer, Delete> stemmer = {};
    std::size_t uses = 0;
    std::vector<Known> known = {};
  };

  static Bytes compute(OfLanguage& language, Bytes word);

  std::vector<OfLanguage> languages_;
};

}  // namespace banyan::search
