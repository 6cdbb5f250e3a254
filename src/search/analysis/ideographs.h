// Ideographs: finds the words of Chinese and Japanese text with the dictionary of ICU.
//
// Threads   None. The library and its tables are shared, and do not change once they are loaded.
// Failure   Without ICU, each character is a word. Indexes and queries then still agree.
#pragma once

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::search {

class Ideographs {
 public:
  // Returns an error that names the package if ICU cannot be loaded.
  static Result<> check_library();
  // Returns whether the text begins with a character of these scripts, or with their punctuation.
  static bool begins(Bytes text) {
    return text.size() >= 3 && static_cast<unsigned char>(text[0]) >= 0xe3 &&
           static_cast<unsigned char>(text[0]) <= 0xf0 && text[0] != '\xeb' && text[0] != '\xec' &&
           text[0] != '\xea' && text[0] != '\xed';  // Korean has spaces
  }

  struct Word {
    Bytes written;
    std::string text;  // with narrow forms of Latin letters, and in Chinese simplified characters
  };
  // Takes all such characters from the beginning of the text, and appends their words.
  void take_words(Bytes& text, bool is_chinese, std::vector<Word>& words);

 private:
  std::shared_ptr<void> breaker_;
  std::u16string units_;
  std::vector<std::size_t> offsets_;  // of each unit in the text
};

}  // namespace banyan::search
