#include "search/analysis/ideographs.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "search/analysis/shared_library.h"

namespace banyan::search {
namespace {

// The functions of unicode/ubrk.h and unicode/utrans.h. Their interface is the same in all
// versions.
struct Icu {
  void* (*open_breaker)(int kind, const char* locale, const char16_t*, std::int32_t, int* error);
  void (*close_breaker)(void*);
  void (*set_text)(void*, const char16_t*, std::int32_t, int* error);
  std::int32_t (*next_break)(void*);
  std::int32_t (*kind_of_word)(void*);  // 0 for punctuation
  void* (*open_converter)(const char16_t* name, std::int32_t, int direction, const char16_t* rules,
                          std::int32_t, void*, int* error);
  void (*close_converter)(void*);
  void (*convert)(const void*, char16_t*, std::int32_t* size, std::int32_t room, std::int32_t first,
                  std::int32_t* end, int* error);
};

std::optional<Icu> load_icu() {
  for (int version = 100; version >= 60; --version) {
    const SharedLibrary library(fmt::format("libicui18n.so.{}", version),
                                fmt::format("_{}", version));
    Icu icu{};
    if (library.find("ubrk_open", icu.open_breaker) &&
        library.find("ubrk_close", icu.close_breaker) &&
        library.find("ubrk_setText", icu.set_text) && library.find("ubrk_next", icu.next_break) &&
        library.find("ubrk_getRuleStatus", icu.kind_of_word) &&
        library.find("utrans_openU", icu.open_converter) &&
        library.find("utrans_close", icu.close_converter) &&
        library.find("utrans_transUChars", icu.convert))
      return icu;
  }
  return std::nullopt;
}

const std::optional<Icu>& loaded_icu() {
  static const std::optional<Icu> icu = load_icu();
  return icu;
}

constexpr char16_t kFirstHan = 0x3400, kEndOfHan = 0xa000;

// Each character is converted by itself, so that a word does not depend on its neighbours.
std::u16string list_simplified_forms() {
  std::u16string forms;
  for (char16_t each = kFirstHan; each < kEndOfHan; ++each) forms += each;
  const std::optional<Icu>& icu = loaded_icu();
  int error = 0;
  void* const converter =
      icu ? icu->open_converter(u"Hant-Hans", -1, 0, nullptr, 0, nullptr, &error) : nullptr;
  if (converter == nullptr) return forms;
  for (char16_t& form : forms) {
    char16_t text[8] = {form};
    std::int32_t size = 1, end = 1;
    icu->convert(converter, text, &size, 8, 0, &end, &(error = 0));
    if (error <= 0 && size == 1) form = text[0];
  }
  icu->close_converter(converter);
  return forms;
}

char16_t usual_form(char16_t unit, bool is_chinese) {
  if (unit >= 0xff01 && unit <= 0xff5e) return static_cast<char16_t>(unit - 0xfee0);
  if (!is_chinese || unit < kFirstHan || unit >= kEndOfHan) return unit;
  static const std::u16string simplified = list_simplified_forms();
  return simplified[unit - kFirstHan];
}

void append_unit(std::string& out, char16_t unit) {
  if (unit < 0x80) return out.push_back(static_cast<char>(unit));
  for (const int byte : {0xe0 | unit >> 12, 0x80 | (unit >> 6 & 63), 0x80 | (unit & 63)})
    out += static_cast<char>(byte);
}

}  // namespace

Result<> Ideographs::check_library() {
  if (loaded_icu()) return {};
  return fail(
      "Chinese and Japanese need the library ICU, which Debian 12 has in the package libicu72");
}

void Ideographs::take_words(Bytes& text, bool is_chinese, std::vector<Word>& words) {
  constexpr char16_t kRareHan =
      0x3400;  // stands for a character of four bytes, which keeps its form
  constexpr std::size_t kUnitsMax = 1 << 16;
  units_.clear();
  offsets_.assign(1, 0);
  for (Bytes rest = text; begins(rest) && units_.size() < kUnitsMax;) {
    const bool is_long = rest[0] == '\xf0' && rest.size() > 3;
    const auto unit =
        static_cast<char16_t>((rest[0] & 15) << 12 | (rest[1] & 63) << 6 | (rest[2] & 63));
    units_ += is_long ? kRareHan : usual_form(unit, is_chinese);
    rest.remove_prefix(is_long ? 4 : 3);
    offsets_.push_back(text.size() - rest.size());
  }
  const std::optional<Icu>& icu = loaded_icu();
  int error = 0;
  if (icu && breaker_ == nullptr)
    breaker_.reset(icu->open_breaker(1, "", nullptr, 0, &error), icu->close_breaker);
  if (breaker_ != nullptr)
    icu->set_text(breaker_.get(), units_.data(), static_cast<std::int32_t>(units_.size()), &error);
  const bool has_breaker = breaker_ != nullptr && error <= 0;
  for (std::size_t first = 0, end = 0; first < units_.size(); first = end) {
    end = has_breaker ? static_cast<std::size_t>(icu->next_break(breaker_.get())) : first + 1;
    end = std::clamp(end, first + 1, units_.size());
    if (has_breaker ? icu->kind_of_word(breaker_.get()) == 0 : units_[first] < 0x3040) continue;
    Word& word = words.emplace_back(text.substr(offsets_[first], offsets_[end] - offsets_[first]));
    for (std::size_t i = first; i < end; ++i)
      offsets_[i + 1] - offsets_[i] == 4 ? void(word.text += text.substr(offsets_[i], 4))
                                         : append_unit(word.text, units_[i]);
  }
  text.remove_prefix(offsets_.back());
}

}  // namespace banyan::search
