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

enum class Subject : std::uint8_t { role, user };

Result<> apply_rule(Subject subject, Bytes rule, Rights& rights, const Grammar& grammar) {
  if (subject == Subject::role) TRY_DO(Rights::check_role_rule(rule));
  return rights.change_one(rule, grammar);
}

// Reads the roles or the users of an ACL file line by line, and collects the errors.
class FileReader {
 public:
  FileReader(Subject subject, Bytes path, const Grammar& grammar)
      : subject_(subject), path_(path), grammar_(grammar) {}

  RightsByName read_all(Bytes text) {
    while (!text.empty()) {
      const Bytes line = text.substr(0, text.find('\n'));
      read(line);
      text.remove_prefix(std::min(line.size() + 1, text.size()));
    }
    return std::move(users_);
  }
  const std::string& errors() const { return errors_; }

 private:
  // A line that fails is read again as it was probably meant, as in a configuration file.
  void read(Bytes line) {
    ++line_;
    line = trim(line);
    if (line.empty() || line.starts_with('#')) return;
    const auto typed = config::read_as_typed(line);
    const Bytes keyword =
        typed && !typed->words.empty() ? Bytes(typed->words[0]) : line.substr(0, line.find(' '));
    if ((keyword == "role") != (subject_ == Subject::role)) return;
    FileReader trial(subject_, path_, grammar_);
    if (typed) trial.read_words(split_at_blanks(line));
    if (trial.errors_.empty()) return read_words(split_at_blanks(line));
    if (!typed->words.empty() && !typed->words[0].starts_with('#')) read_words(typed->words);
  }

  void read_words(const std::vector<std::string>& words) {
    const Bytes keyword = subject_ == Subject::role ? "role" : "user";
    if (words[0] != keyword || words.size() < 2)
      return fail_line(fmt::format(" should start with {} keyword followed by the {}. ", keyword,
                                   subject_ == Subject::role ? "role's name" : "username"));
    if (const Result<> named = Rights::check_role_name(words[1]);
        subject_ == Subject::role && !named)
      return fail_line(fmt::format(": {}. ", named.error().text()));
    if (!is_one_word(words[1]))
      return fail_line(fmt::format(": username '{}' contains invalid characters. ", words[1]));
    const auto [user, is_new] = users_.emplace(words[1], Rights(grammar_));
    if (!is_new) {
      errors_ +=
          fmt::format("WARNING: Duplicate {} '{}' found on line {}. ", keyword, words[1], line_);
      return;
    }
    read_rules(std::span(words).subspan(2), user->second);
  }

  void fail_line(const std::string& text) { errors_ += fmt::format("{}:{}{}", path_, line_, text); }

  // Every unknown command is reported by name. For other rules, only the first error is reported
  // and the rule is not quoted, because it may be a secret and one error may cause others.
  void read_rules(std::span<const std::string> words, Rights& rights) {
    const auto rules = Rights::merge(words);
    if (!rules) return fail_line(": Unmatched parenthesis in selector definition. ");
    bool has_failed = false;
    for (const std::string& rule : *rules) {
      const Result<> changed = apply_rule(subject_, rule, rights, grammar_);
      if (changed) continue;
      if (changed.error().text() == kUnknownCommand) {
        fail_line(fmt::format(": Error in applying operation '{}': {}. ", rule, kUnknownCommand));
      } else if (!std::exchange(has_failed, true)) {
        fail_line(fmt::format(": {}. ", changed.error().text()));
      }
    }
  }

  Subject subject_;
  Bytes path_;
  const Grammar& grammar_;
  std::size_t line_ = 0;
  RightsByName users_;
  std::string errors_;
};

Result<RightsByName> read_lines(Subject subject, std::span<const config::RawLine> lines,
                                const Grammar& grammar) {
  const Bytes keyword = subject == Subject::role ? "role" : "user";
  RightsByName users;
  for (const config::RawLine& line : lines) {
    const std::string& name = line.words.front();
    const std::string place = fmt::format("{}: '{} {}': ", line.place(), keyword, name);
    if (const Result<> named = Rights::check_role_name(name); subject == Subject::role && !named)
      return fail(place + std::string(named.error().text()));
    if (!is_one_word(name)) return fail(place + "Spaces not allowed in ACL usernames");
    const auto [user, is_new] = users.emplace(name, Rights(grammar));
    if (!is_new)
      return fail(
          fmt::format("{0}Duplicate {1} found. A {1} can only be defined once in config files",
                      place, keyword));
    const auto rules = Rights::merge(std::span(line.words).subspan(1));
    if (!rules) return fail(place + std::string(rules.error().text()));
    for (const std::string& rule : *rules) {
      const Result<> changed = apply_rule(subject, rule, user->second, grammar);
      if (changed) continue;
      // Passwords stay out of logs.
      const bool is_secret = rule.find_first_of("><") == 0;
      return fail(fmt::format("{}Error loading ACL rule '{}': {}", place,
                              is_secret ? "(redacted)" : rule, changed.error().text()));
    }
  }
  return users;
}

}  // namespace

std::vector<std::string> words_of(Bytes name, const Rights& rights) {
  std::vector<std::string> words = split_at_blanks(rights.describe());
  words.emplace(words.begin(), name);
  return words;
}

std::vector<std::string> words_of_role(Bytes name, const Rights& role) {
  return split_at_blanks(fmt::format("{} {}", name, role.describe_selectors()));
}

Result<Definitions> read_configured(const config::Security& security, Grammar grammar) {
  Definitions read;
  TRY(read.roles, read_lines(Subject::role, security.roles, grammar));
  grammar.roles = &read.roles;
  TRY(read.users, read_lines(Subject::user, security.users, grammar));
  return read;
}

Result<Definitions> read_acl_file(Bytes text, Bytes path, Grammar grammar) {
  Definitions read;
  grammar.roles = &read.roles;
  FileReader roles(Subject::role, path, grammar), users(Subject::user, path, grammar);
  read.roles = roles.read_all(text);
  read.users = users.read_all(text);
  if (roles.errors().empty() && users.errors().empty()) return read;
  return fail(roles.errors() + users.errors() +
              "WARNING: ACL errors detected, no change to the previously active ACL rules was "
              "performed");
}

}  // namespace banyan::users
