#include "options/options_file.h"

#include <fmt/core.h>

#include "base/quoted_words.h"
#include "base/text_file.h"

namespace banyan::options {

Result<std::vector<std::string>> with_options_file(Files& files,
                                                   std::vector<std::string> arguments) {
  if (arguments.empty() || arguments[0].starts_with('-') ||
      arguments[0].find("://") != std::string::npos)
    return arguments;
  const std::string path = arguments[0];
  TRY(const std::string text, read_text_file(files, path));
  std::vector<std::string> all;
  Bytes rest = text;
  for (int number = 1; !rest.empty(); ++number) {
    const Bytes line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    std::vector<Bytes> words;
    std::unique_ptr<char[]> unquoted;
    if (!split_quoted(line, words, unquoted))
      return fail(fmt::format("{}, line {}: unbalanced quotes", path, number));
    if (words.empty() || words[0].starts_with('#')) continue;
    all.push_back(fmt::format("--{}", words[0]));
    all.insert(all.end(), words.begin() + 1, words.end());
  }
  all.insert(all.end(), arguments.begin() + 1, arguments.end());
  return all;
}

}  // namespace banyan::options
