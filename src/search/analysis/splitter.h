// Splitter: divides a text into its words (text/words.h). Indexing, queries and highlighting all
// use it, so they agree on what a word is.
//
// Threads   None.
#pragma once

#include "search/analysis/ideographs.h"

namespace banyan::search {

class Splitter {
 public:
  // The text must stay until the last call of next().
  void begin(Bytes text, Bytes language);
  // The same for a word of a query, whose ASCII punctuation was escaped and so belongs to it.
  void begin_within_word(Bytes word, Bytes language) { begin(word, language), keeps_ascii_ = true; }

  // Returns false at the end of the text.
  bool next();
  // The present word, folded, and as it stands in the text. The first is valid until the next call.
  Bytes word() const { return word_; }
  Bytes written() const { return written_; }

 private:
  // Returns how many bytes at the beginning belong to one word, and sets the kinds of these bytes.
  std::size_t measure(Bytes text, unsigned& kinds) const;
  void take_ideographic_word();

  Bytes rest_, word_, written_;
  bool keeps_ascii_ = false, is_ideographic_ = false, is_chinese_ = false;
  std::string folded_;
  Ideographs ideographs_;
  std::vector<Ideographs::Word> waiting_;  // from the last word to the first
};

}  // namespace banyan::search
