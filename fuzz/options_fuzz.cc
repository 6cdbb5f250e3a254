// Property: in each syntax, a setter gets the number of values that its entry declares. In Banyan's
// syntax and in that of Redis, the setters of an accepted command line get every word exactly once
// and in order, and the syntax of Redis accepts every command line. An error never shows the
// password of a URL. Each line of the input is one word.
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/check.h"
#include "options/parse.h"
#include "options/passwords.h"

namespace {

using namespace banyan;  // NOLINT: a program of one file
using Texts = std::vector<std::string>;

constexpr std::size_t kAnyNumber = SIZE_MAX;

Texts lines_of(Bytes text) {
  Texts lines;
  while (!text.empty()) {
    lines.emplace_back(text.substr(0, text.find('\n')));
    text.remove_prefix(std::min(text.size(), lines.back().size() + 1));
  }
  return lines;
}

options::Setter collect(Texts& seen, std::size_t least, std::size_t most) {
  return [&seen, least, most](const options::Given& given) -> Result<> {
    CHECK(given.values.size() >= least && given.values.size() <= most);
    if (!given.name.empty()) seen.emplace_back(given.name);
    seen.insert(seen.end(), given.values.begin(), given.values.end());
    return {};
  };
}

options::Table common_table(Texts& seen) {
  return {{.title = "Options",
           .options = {{.value = "FILE", .set = collect(seen, 1, 1)},
                       {.name = "--flag", .short_name = "-f", .set = collect(seen, 0, 0)},
                       options::help_option(collect(seen, 0, kAnyNumber))}}};
}

void check_getopt_and_own_syntax(const Texts& words) {
  Texts seen;
  options::Table table = common_table(seen);
  table[0].options.push_back(
      {.name = "--file", .short_name = "-c", .value = "FILE", .set = collect(seen, 1, 1)});
  (void)options::parse_like_getopt(table, words);

  seen.clear();
  table[0].options.push_back(
      {.name = "--listen", .value = "A B", .more = "C", .set = collect(seen, 2, kAnyNumber)});
  if (options::parse(table, words)) CHECK(seen == words);
}

void check_redis_syntax(const Texts& words) {
  Texts seen;
  options::Table table = common_table(seen);
  table[0].options.push_back({.name = "-", .set = collect(seen, 0, 0)});
  table[0].options.push_back(
      {.name = options::kAnySetting, .more = "VALUE", .set = collect(seen, 0, kAnyNumber)});
  CHECK(options::parse_like_redis(table, words).has_value());
  CHECK(seen == words);
}

// The password begins with a line end, which no other word can contain.
void check_password(Texts words) {
  words.push_back("redis://user:\n" + (words.empty() ? "" : words.front()) + "@host");
  CHECK(!options::without_passwords(words.back(), words).contains('\n'));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Texts words = lines_of(Bytes(reinterpret_cast<const char*>(data), size));
  check_getopt_and_own_syntax(words);
  check_redis_syntax(words);
  check_password(words);
  return 0;
}
