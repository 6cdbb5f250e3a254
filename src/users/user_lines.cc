#include "users/user_lines.h"

#include <fmt/format.h>

#include "config/typed_line.h"

namespace banyan::users {
namespace {

// Two consecutive blanks produce an empty word, so that an empty user name keeps its position.
std::vector<std::string> split_at_blanks(Bytes line) {
  std::vector<std::string> words;
  for (std::size_t at = 0; at <= line.size(); at += words.back().size() + 1)
    words.emplace_back(line.substr(at, line.find(' ', at) - at));
  return words;
}

// Reads an ACL file line by line, and collects the errors.
class FileReader {
 public:
  FileReader(Bytes path, const Grammar& grammar) : path_(path), grammar_(grammar) {}

  // A line that fails is read again as it was probably meant, as in a configuration file.
  void read(Bytes line) {
    ++line_;
    line = trim(line);
    if (line.empty() || line.starts_with('#')) return;
    const auto typed = config::read_as_typed(line);
    FileReader trial(path_, grammar_);
    if (typed) trial.read_words(split_at_blanks(line));
    if (trial.errors_.empty()) return read_words(split_at_blanks(line));
    if (!typed->words.empty() && !typed->words[0].starts_with('#')) read_words(typed->words);
  }

  void read_words(const std::vector<std::string>& words) {
    if (words[0] != "user" || words.size() < 2)
      return fail_line(" should start with user keyword followed by the username. ");
    if (!is_one_word(words[1]))
      return fail_line(fmt::format(": username '{}' contains invalid characters. ", words[1]));
    const auto [user, is_new] = users_.emplace(words[1], Rights(grammar_));
    if (!is_new) {
      errors_ += fmt::format("WARNING: Duplicate user '{}' found on line {}. ", words[1], line_);
      return;
    }
    read_rules(std::span(words).subspan(2), user->second);
  }

  Result<RightsByName> finish() {
    if (errors_.empty()) return std::move(users_);
    return fail(errors_ +
                "WARNING: ACL errors detected, no change to the previously active ACL rules was "
                "performed");
  }

 private:
  void fail_line(const std::string& text) { errors_ += fmt::format("{}:{}{}", path_, line_, text); }

  // Every unknown command is reported by name. For other rules, only the first error is reported
  // and the rule is not quoted, because it may be a secret and one error may cause others.
  void read_rules(std::span<const std::string> words, Rights& rights) {
    const auto rules = Rights::merge(words);
    if (!rules) return fail_line(": Unmatched parenthesis in selector definition. ");
    bool has_failed = false;
    for (const std::string& rule : *rules) {
      const Result<> changed = rights.change_one(rule, grammar_);
      if (changed) continue;
      if (changed.error().text() == kUnknownCommand) {
        fail_line(fmt::format(": Error in applying operation '{}': {}. ", rule, kUnknownCommand));
      } else if (!std::exchange(has_failed, true)) {
        fail_line(fmt::format(": {}. ", changed.error().text()));
      }
    }
  }

  Bytes path_;
  const Grammar& grammar_;
  std::size_t line_ = 0;
  RightsByName users_;
  std::string errors_;
};

}  // namespace

std::vector<std::string> words_of(Bytes name, const Rights& rights) {
  std::vector<std::string> words = split_at_blanks(rights.describe());
  words.emplace(words.begin(), name);
  return words;
}

Result<RightsByName> read_configured(std::span<const config::RawLine> lines,
                                     const Grammar& grammar) {
  RightsByName users;
  for (const config::RawLine& line : lines) {
    const std::string& name = line.words.front();
    const std::string place = fmt::format("{}: 'user {}': ", line.place(), name);
    if (!is_one_word(name)) return fail(place + "Spaces not allowed in ACL usernames");
    const auto [user, is_new] = users.emplace(name, Rights(grammar));
    if (!is_new)
      return fail(place + "Duplicate user found. A user can only be defined once in config files");
    const auto rules = Rights::merge(std::span(line.words).subspan(1));
    if (!rules) return fail(place + std::string(rules.error().text()));
    for (const std::string& rule : *rules) {
      const Result<> changed = user->second.change_one(rule, grammar);
      if (changed) continue;
      // Passwords stay out of logs.
      const bool is_secret = rule.find_first_of("><") == 0;
      return fail(fmt::format("{}Error loading ACL rule '{}': {}", place,
                              is_secret ? "(redacted)" : rule, changed.error().text()));
    }
  }
  return users;
}

Result<RightsByName> read_acl_file(Bytes text, Bytes path, const Grammar& grammar) {
  FileReader reader(path, grammar);
  while (!text.empty()) {
    const Bytes line = text.substr(0, text.find('\n'));
    reader.read(line);
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return reader.finish();
}

}  // namespace banyan::users
