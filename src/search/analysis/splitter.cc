#include "search/analysis/splitter.h"

#include <array>

#include "search/schema/definition.h"

namespace banyan::search {
namespace {

enum ByteKind : std::uint8_t {
  kSeparator = 0,
  kPlain = 1,
  kCapital = 2,
  kBackslash = 4,
  kWide = 8
};

constexpr auto kByteKinds = [] {
  std::array<ByteKind, 256> kinds{};
  for (std::size_t byte = 0; byte < kinds.size(); ++byte) {
    const auto c = static_cast<char>(byte);
    kinds[byte] = byte >= 128            ? kWide
                  : c == '\\'            ? kBackslash
                  : c >= 'A' && c <= 'Z' ? kCapital
                  : is_word_byte(c)      ? kPlain
                                         : kSeparator;
  }
  return kinds;
}();

ByteKind kind_of_byte(char c) { return kByteKinds[static_cast<unsigned char>(c)]; }

}  // namespace

void Splitter::begin(Bytes text, Bytes language) {
  constexpr std::size_t kBytesKept = 16UL << 10;
  rest_ = text;
  keeps_ascii_ = false;
  is_ideographic_ = is_ideographic(language);
  is_chinese_ = is_ideographic_ && language == "chinese";
  waiting_.clear();
  if (folded_.capacity() > kBytesKept) std::string().swap(folded_);
}

std::size_t Splitter::measure(Bytes text, unsigned& kinds) const {
  std::size_t size = 0;
  for (; size < text.size(); ++size) {
    const ByteKind kind = kind_of_byte(text[size]);
    if (kind == kPlain || kind == kCapital) [[likely]] {
      kinds |= kind;
    } else if (kind == kWide) {
      const Bytes rest = text.substr(size);
      if (size_of_wide_separator(rest) != 0 || (is_ideographic_ && Ideographs::begins(rest))) break;
      kinds |= kWide;
    } else if (!keeps_ascii_) {
      if (kind == kSeparator || size + 1 == text.size()) break;
      kinds |= kBackslash | kWide;  // any byte may follow
      ++size;
    }
  }
  return size;
}

bool Splitter::next() {
  while (waiting_.empty()) {
    while (!keeps_ascii_ && !rest_.empty() && kind_of_byte(rest_[0]) == kSeparator)
      rest_.remove_prefix(1);
    if (rest_.empty()) return false;
    unsigned kinds = 0;
    if (const std::size_t size = measure(rest_, kinds)) {
      word_ = written_ = rest_.substr(0, size);
      rest_.remove_prefix(size);
      if (kinds <= kPlain) return true;
      folded_.assign(written_);
      if ((kinds & kBackslash) != 0) {
        folded_.clear();
        for (std::size_t i = 0; i < size; ++i)
          folded_ += written_[i += written_[i] == '\\' ? 1U : 0U];
      }
      fold_case(folded_);
      word_ = folded_;
      return true;
    }
    if (const std::size_t size = size_of_wide_separator(rest_); size != 0 || rest_[0] == '\\') {
      rest_.remove_prefix(std::max(size, 1UZ));
    } else {
      ideographs_.take_words(rest_, is_chinese_, waiting_);
      std::ranges::reverse(waiting_);
    }
  }
  take_ideographic_word();
  return true;
}

void Splitter::take_ideographic_word() {
  written_ = waiting_.back().written;
  folded_ = std::move(waiting_.back().text);
  waiting_.pop_back();
  for (char& c : folded_) c = to_lower(c);
  word_ = folded_;
}

}  // namespace banyan::search
