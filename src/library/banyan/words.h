// Words: the name and the arguments of a command. Strings are referenced, not copied, so they must
// stay valid until the call returns.
//
// Threads   None; values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include <banyan/error.h>

namespace banyan::v1 {

namespace detail {
// These write at most 32 characters, and return how many they have written.
BANYAN_API std::size_t write_number(char* to, std::int64_t number);
BANYAN_API std::size_t write_number(char* to, std::uint64_t number);
BANYAN_API std::size_t write_number(char* to, double number);
}  // namespace detail

class Word {
 public:
  Word(std::string_view text) : text_(text.data()), size_(text.size()) {}
  Word(const std::string& text) : Word(std::string_view(text)) {}
  Word(const char* text) : Word(std::string_view(text)) {}
  template <class Number, class = std::enable_if_t<std::is_arithmetic_v<Number> &&
                                                   !std::is_same_v<Number, bool> &&
                                                   !std::is_same_v<Number, char>>>
  Word(Number number) : text_(nullptr) {
    if constexpr (std::is_floating_point_v<Number>)
      size_ = detail::write_number(number_, static_cast<double>(number));
    else if constexpr (std::is_signed_v<Number>)
      size_ = detail::write_number(number_, static_cast<std::int64_t>(number));
    else
      size_ = detail::write_number(number_, static_cast<std::uint64_t>(number));
  }

  std::string_view text() const { return {text_ != nullptr ? text_ : number_, size_}; }

 private:
  const char* text_;  // null if the text is in `number_`
  std::size_t size_;
  char number_[32];
};

// A list of words: {"a", "b"}, a single word, or any container of strings or numbers.
class Words {
 public:
  Words() = default;
  Words(std::initializer_list<Word> words) : words_(words) {}
  template <class One, std::enable_if_t<std::is_convertible_v<const One&, Word>, int> = 0>
  Words(const One& word) : words_{Word(word)} {}
  template <class Container, class = decltype(Word(*std::begin(std::declval<const Container&>()))),
            std::enable_if_t<!std::is_convertible_v<const Container&, Word>, int> = 0>
  Words(const Container& words) : words_(std::begin(words), std::end(words)) {}

  const Word* data() const { return words_.data(); }
  std::size_t size() const { return words_.size(); }

 private:
  std::vector<Word> words_;
};

namespace detail {
// A command that consists of up to three lists of words. It refers to them without copying.
struct Line {
  std::initializer_list<Word> head;
  const Words& more;
  const Words& last;
};
}  // namespace detail

}  // namespace banyan::v1
