// Stemmers: reduces words to their stems with Snowball, and keeps a stemmer for each language that
// has been used.
//
// Threads   None.
#pragma once

#include <map>
#include <memory>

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
  std::map<std::string, std::unique_ptr<sb_stemmer, Delete>, std::less<>> by_language_;
};

}  // namespace banyan::search
