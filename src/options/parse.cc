#include "options/parse.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "base/quoted_words.h"

namespace banyan::options {
namespace {

using Sections = std::span<const Section>;

template <class Predicate>
std::vector<const Option*> find_all(Sections sections, Predicate matches) {
  std::vector<const Option*> found;
  for (const Section& section : sections)
    for (const Option& option : section.options)
      if (matches(option)) found.push_back(&option);
  return found;
}

template <class Predicate>
const Option* find_first(Sections sections, Predicate matches) {
  const std::vector<const Option*> found = find_all(sections, matches);
  return found.empty() ? nullptr : found.front();
}

const Option* find_named(Sections sections, Bytes word) {
  return find_first(sections, [word](const Option& option) { return option.is_named(word); });
}

const Option* find_operand(Sections sections) {
  return find_first(sections, [](const Option& option) { return option.name.empty(); });
}

std::unexpected<Error> unknown(Bytes kind, Bytes word) {
  return fail(Errc::syntax, fmt::format("unknown {} '{}'", kind, word));
}

std::unexpected<Error> lacks_value(const Option& option, Bytes name) {
  return fail(Errc::syntax, fmt::format("{} needs {}", name, option.needs));
}

// The take_ functions call the setter for what `words` begins with, and return how many words they
// have used.

Result<std::size_t> take_option(const Option& option, Words words) {
  const Words after = words.subspan(1);
  std::size_t count = 0;
  if (!option.value.empty())
    count = 1 + static_cast<std::size_t>(std::ranges::count(option.value, ' '));
  if (after.size() < count) return lacks_value(option, words[0]);
  while (!option.more.empty() && count < after.size() && !after[count].starts_with('-')) ++count;
  if (option.takes_rest) count = after.size();
  TRY_DO(option.set({.name = words[0], .values = after.first(count)}));
  return 1 + count;
}

Result<std::size_t> take_operand(const Option& operand, Words words) {
  const std::size_t count = operand.takes_rest ? words.size() : 1;
  TRY_DO(operand.set({.name = {}, .values = words.first(count)}));
  return count;
}

// The error for words[at], which the table does not allow. That word is a password if the option
// before it was taken for a value, and part of one if the password lacks its quotes.
std::unexpected<Error> refuse_word(Sections sections, Words words, std::size_t at) {
  const std::size_t reach = std::min<std::size_t>(at, words[at].starts_with("--") ? 1 : 2);
  for (const std::string& before : words.subspan(at - reach, reach))
    if (const Option* option = find_named(sections, before); option && option->is_secret)
      return fail(Errc::syntax, fmt::format("unknown argument after {} (it is not shown, because "
                                            "it may be a password)",
                                            before));
  return unknown("argument", words[at]);
}

// --name, --name VALUE or --name=VALUE.
Result<std::size_t> take_long_option(Sections sections, Words words) {
  const Bytes word = words[0], name = word.substr(0, word.find('='));
  const Option* option = find_named(sections, name);
  if (option == nullptr) {
    const std::vector<const Option*> candidates =
        find_all(sections, [name](const Option& each) { return each.name.starts_with(name); });
    if (candidates.empty()) return unknown("option", word);
    if (candidates.size() > 1)
      return fail(Errc::syntax, fmt::format("option '{}' is ambiguous", name));
    option = candidates.front();
  }
  if (name == word) {
    const std::size_t count = option->value.empty() ? 0 : 1;
    if (words.size() <= count) return lacks_value(*option, name);
    TRY_DO(option->set({.name = name, .values = words.subspan(1, count)}));
    return 1 + count;
  }
  if (option->value.empty()) return fail(Errc::syntax, fmt::format("{} takes no value", name));
  const std::string value(word.substr(name.size() + 1));
  TRY_DO(option->set({.name = name, .values = {&value, 1}}));
  return 1;
}

// -d, -dt, -dv7 or -dv 7.
Result<std::size_t> take_short_options(Sections sections, Words words) {
  const std::string& word = words[0];
  for (std::size_t at = 1; at < word.size(); ++at) {
    const std::string name = {'-', word[at]};
    const Option* option = find_named(sections, name);
    if (option == nullptr) return unknown("option", word);
    if (option->value.empty()) {
      TRY_DO(option->set({.name = name, .values = {}}));
      continue;
    }
    const std::string attached = word.substr(at + 1);
    if (attached.empty() && words.size() == 1) return lacks_value(*option, name);
    TRY_DO(option->set({.name = name, .values = {attached.empty() ? &words[1] : &attached, 1}}));
    return attached.empty() ? 2 : 1;
  }
  return 1;
}

// Returns whether the name of a setting includes its values, as "--port 6380" does.
bool includes_values(Bytes name) {
  std::vector<Bytes> parts;
  std::unique_ptr<char[]> storage;
  return !split_quoted(name, parts, storage) || parts.size() != 1;
}

// Only the first `count` words can belong to the setting.
Result<std::size_t> take_setting(Sections sections, Words words, std::size_t count) {
  const Option* any = find_named(sections, kAnySetting);
  CHECK(any != nullptr);
  const Bytes name = words[0].starts_with("--") ? Bytes(words[0]) : Bytes();
  const Option* declared = find_first(sections, [name](const Option& option) {
    return !option.takes_rest && equals_ignoring_case(option.name, name);
  });
  const bool has_no_value = words.size() == 1 || words[1].starts_with("--");
  if (!name.empty() && declared != nullptr && declared != any && has_no_value)
    return take_option(*declared, words.first(1));

  const std::size_t begin = name.empty() ? 0 : 1;
  std::size_t end = std::min<std::size_t>(name.empty() || includes_values(name) ? 1 : 2, count);
  while (end < count && !words[end].starts_with("--")) ++end;
  TRY_DO(any->set({.name = name, .values = words.subspan(begin, end - begin)}));
  return end;
}

}  // namespace

Result<> parse(const Table& table, Words words) {
  const Option* operand = find_operand(table);
  for (std::size_t at = 0; at < words.size();) {
    const Option* option = find_named(table, words[at]);
    const bool may_be_operand =
        operand != nullptr && !words[at].starts_with(operand->allows_dash ? "--" : "-");
    if (option == nullptr && !may_be_operand) return refuse_word(table, words, at);
    TRY(const std::size_t used, option != nullptr ? take_option(*option, words.subspan(at))
                                                  : take_operand(*operand, words.subspan(at)));
    at += used;
  }
  return {};
}

Result<> parse_like_getopt(const Table& table, Words words) {
  std::vector<std::string> operands;
  while (!words.empty() && words[0] != "--") {
    if (words[0].size() < 2 || !words[0].starts_with('-')) {
      operands.push_back(words[0]);
      words = words.subspan(1);
      continue;
    }
    TRY(const std::size_t used, words[0].starts_with("--") ? take_long_option(table, words)
                                                           : take_short_options(table, words));
    words = words.subspan(used);
  }
  if (!words.empty()) operands.insert(operands.end(), words.begin() + 1, words.end());
  const Option* operand = find_operand(table);
  for (const std::string& word : operands) {
    if (operand == nullptr) return unknown("argument", word);
    TRY_DO(take_operand(*operand, {&word, 1}));
  }
  return {};
}

Result<> parse_like_redis(const Table& table, Words words) {
  if (words.empty()) return {};
  const Option* first = find_named(table, words[0]);
  if (first != nullptr && first->takes_rest) return parse(table, words);
  const Option* dash = find_named(table, "-");
  if (!words[0].starts_with('-') || (dash != nullptr && first == dash)) {
    TRY_DO(parse(table, words.first(1)));
    words = words.subspan(1);
  }
  const std::size_t dashes = dash != nullptr && !words.empty() && words.back() == "-" ? 1 : 0;
  while (words.size() > dashes) {
    TRY(const std::size_t used, take_setting(table, words, words.size() - dashes));
    words = words.subspan(used);
  }
  return parse(table, words);
}

Result<std::vector<std::string>> extract(const Section& section, Words words) {
  std::vector<std::string> others;
  while (!words.empty()) {
    std::size_t used = 1;
    if (const Option* option = find_named({&section, 1}, words[0])) {
      TRY(used, take_option(*option, words));
    } else {
      others.push_back(words[0]);
    }
    words = words.subspan(used);
  }
  return others;
}

bool mentions(const Section& section, Words words) {
  return std::ranges::any_of(
      words, [&](const std::string& word) { return find_named({&section, 1}, word) != nullptr; });
}

}  // namespace banyan::options
