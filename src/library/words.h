// LineWords: the words of a command as one array, which allocates no memory for short commands.
//
// Threads   A value. It refers to the caller's words.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "library/settings.h"

namespace banyan::library {

class LineWords {
 public:
  explicit LineWords(const v1::detail::Line& line)
      : count_(line.head.size() + line.more.size() + line.last.size()) {
    if (count_ > kFew) many_.resize(count_);
    Bytes* to = count_ > kFew ? many_.data() : reinterpret_cast<Bytes*>(few_);
    words_ = to;
    for (const v1::Word& word : line.head) std::construct_at(to++, word.text());
    for (const v1::Words* words : {&line.more, &line.last})
      for (std::size_t i = 0; i < words->size(); ++i)
        std::construct_at(to++, words->data()[i].text());
  }
  LineWords(const LineWords&) = delete;
  LineWords& operator=(const LineWords&) = delete;

  std::span<const Bytes> all() const { return {words_, count_}; }

 private:
  static constexpr std::size_t kFew = 8;

  const std::size_t count_;
  const Bytes* words_;
  alignas(Bytes) char few_[kFew * sizeof(Bytes)];  // deliberately uninitialised
  std::vector<Bytes> many_;
};

}  // namespace banyan::library
