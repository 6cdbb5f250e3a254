#include "users/selector.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/number.h"
#include "commands/command_names.h"
#include "config/words.h"
#include "resp/foreign_commands.h"
#include "users/equivalents.h"

namespace banyan::users {

using commands::Channels;
using commands::CommandSpec;
using commands::Flag;
using commands::KeyUse;
using commands::Registry;

namespace {

constexpr std::string_view kSyntaxError = "Syntax error";

std::unexpected<Error> fail_after_all(std::string_view flag, std::string_view list) {
  return fail(
      fmt::format("Adding a pattern after the * pattern (or the 'all{0}' flag) is not valid and "
                  "does not have any effect. Try 'reset{0}' to start with an empty list of {1}",
                  flag, list));
}

// Finds a command by its original name, regardless of rename-command.
std::optional<std::uint32_t> find_command(const Registry& registry, Bytes name) {
  for (std::uint32_t id = 0; id < registry.id_count(); ++id)
    if (equals_ignoring_case(registry.by_id(id).name, name)) return id;
  return std::nullopt;
}

std::string describe_key(const Pattern& pattern, KeyUse use) {
  if (use == KeyUse::reads) return "%R~" + pattern.text();
  if (use == KeyUse::writes) return "%W~" + pattern.text();
  // "~*" would forbid further patterns.
  return (pattern.is_all() ? "%RW~" : "~") + pattern.text();
}

void add_word(std::string& text, Bytes word) {
  if (!text.empty()) text += ' ';
  text += word;
}

// Text in parentheses is split into words twice. The first split is at blanks and at the closing
// parenthesis.
std::string in_parentheses(Bytes word) {
  return word.ends_with(')') ? config::in_quotes(word) : config::quote_if_needed(word);
}

}  // namespace

Result<> Selector::change(Bytes rule, const Grammar& grammar) {
  TRY_DO(apply(rule, grammar));
  bar_equivalents(grammar.registry);
  return {};
}

void Selector::bar_equivalents(const Registry& registry) {
  // A rule for a command also names its subcommands.
  const auto has_rule = [this](char sign, Bytes name) {
    return std::ranges::any_of(command_rules_, [&](Bytes rule) {
      return rule[0] == sign &&
             (rule.substr(1) == name || rule.substr(1) == name.substr(0, name.find('|')));
    });
  };
  allowed_ = commands_;
  for (const auto& [newer, older] : kEquivalents) {
    if (!has_rule('-', older) || has_rule('+', newer)) continue;
    const auto barred = find_command(registry, newer), forbidden = find_command(registry, older);
    if (barred && forbidden && !commands_[*forbidden]) allowed_.reset(*barred);
  }
}

Result<> Selector::apply(Bytes rule, const Grammar& grammar) {
  if (change_whole(rule)) return {};
  if (rule.starts_with('~') || rule.starts_with('%')) return add_keys(rule);
  if (rule.starts_with('&')) return add_channels(rule.substr(1));
  if (equals_ignoring_case(rule.substr(0, 3), "db=")) return set_databases(rule.substr(3));
  if (!rule.starts_with('+') && !rule.starts_with('-')) return fail(std::string(kSyntaxError));
  const bool allow = rule.front() == '+';
  const Bytes name = rule.substr(1);
  if (name.starts_with('@')) return change_category(name, allow, grammar);
  const bool has_argument = allow && name.find('|') != Bytes::npos;
  return has_argument ? allow_argument(name, grammar) : change_command(name, allow, grammar);
}

// Applies the rules that allow or forbid all keys, channels, commands or databases.
bool Selector::change_whole(Bytes rule) {
  const auto is = [&](Bytes a, Bytes b) {
    return equals_ignoring_case(rule, a) || equals_ignoring_case(rule, b);
  };
  if (is("allkeys", "~*") || is("resetkeys", "resetkeys")) {
    all_keys_ = !is("resetkeys", "resetkeys");
    keys_.clear();
  } else if (is("allchannels", "&*") || is("resetchannels", "resetchannels")) {
    all_channels_ = !is("resetchannels", "resetchannels");
    channels_.clear();
  } else if (is("allcommands", "+@all") || is("nocommands", "-@all")) {
    set_all_commands(is("allcommands", "+@all"));
  } else if (is("alldbs", "resetdbs")) {
    is("alldbs", "alldbs") ? databases_.reset() : void(databases_.emplace());
  } else {
    return false;
  }
  return true;
}

void Selector::set_all_commands(bool allow) {
  allow ? commands_.set() : commands_.reset();
  first_arguments_.clear();
  command_rules_.clear();
}

// "~pattern", or "%", then R, W or both, then "~pattern".
Result<> Selector::add_keys(Bytes rule) {
  if (all_keys_) return fail_after_all("keys", "patterns");
  const std::size_t tilde = rule.find('~');
  if (tilde == Bytes::npos) return fail(std::string(kSyntaxError));
  const std::string uses = lower(rule.substr(0, tilde));
  KeyUse use = KeyUse::none;
  if (uses.empty() || uses == "%rw" || uses == "%wr") use = KeyUse::reads_and_writes;
  if (uses == "%r") use = KeyUse::reads;
  if (uses == "%w") use = KeyUse::writes;
  const Bytes pattern = rule.substr(tilde + 1);
  if (use == KeyUse::none || !is_one_word(pattern)) return fail(std::string(kSyntaxError));
  const auto known = std::ranges::find_if(
      keys_, [&](const KeyPattern& key) { return key.pattern.text() == pattern; });
  if (known == keys_.end()) {
    keys_.push_back({Pattern(pattern), use});
  } else {
    known->use = known->use | use;
  }
  return {};
}

// Replaces the previous list of databases.
Result<> Selector::set_databases(Bytes list) {
  std::set<std::int64_t> numbers;
  for (std::size_t at = 0; at <= list.size();) {
    const Bytes word = list.substr(at, list.find(',', at) - at);
    const auto number = parse_int(word);
    if (!number) return fail(std::string(kSyntaxError));
    if (*number < 0 || *number > INT32_MAX) return fail("The provided database ID is out of range");
    numbers.insert(*number);
    at += word.size() + 1;
  }
  databases_ = std::move(numbers);
  return {};
}

Result<> Selector::add_channels(Bytes pattern) {
  if (all_channels_) return fail_after_all("channels", "channels");
  if (!is_one_word(pattern)) return fail(std::string(kSyntaxError));
  const Pattern added(pattern);
  if (std::ranges::find(channels_, added) == channels_.end()) channels_.push_back(added);
  return {};
}

// A rule for a command also applies to its subcommands.
void Selector::set_command(const Registry& registry, std::uint32_t id, bool allow) {
  for (std::size_t i = 0; i <= registry.by_id(id).subcommands.size(); ++i)
    commands_.set(id + i, allow);
  first_arguments_.erase(id);
}

Result<> Selector::change_command(Bytes name, bool allow, const Grammar& grammar) {
  const auto id = find_command(grammar.registry, name);
  if (!id && !resp::is_foreign_command(lower(name))) return fail(std::string(kUnknownCommand));
  if (id) set_command(grammar.registry, *id, allow);
  note(name, allow);
  return {};
}

// "+config|get" names a subcommand; "+select|0" the first argument of a command that has none.
Result<> Selector::allow_argument(Bytes name, const Grammar& grammar) {
  const std::size_t bar = name.rfind('|');
  const Bytes command = name.substr(0, bar), argument = name.substr(bar + 1);
  const auto id = find_command(grammar.registry, command);
  if (!id) return fail(std::string(kUnknownCommand));
  if (command.find('|') != Bytes::npos)
    return fail("Allowing first-arg of a subcommand is not supported");
  if (argument.empty()) return fail(std::string(kSyntaxError));
  if (!is_one_word(argument)) return fail(std::string(kSyntaxError));
  if (!grammar.registry.by_id(*id).subcommands.empty()) return change_command(name, true, grammar);
  first_arguments_[*id].insert(lower(argument));
  note(name, true);
  return {};
}

Result<> Selector::change_category(Bytes name, bool allow, const Grammar& grammar) {
  const Bytes category = name.substr(1);
  if (!commands::is_category(category)) return fail(std::string(kUnknownCommand));
  for (std::uint32_t id = 0; id < grammar.registry.id_count(); ++id)
    if (commands::in_category(grammar.registry.by_id(id), category))
      set_command(grammar.registry, id, allow);
  note(name, allow);
  return {};
}

// Records a rule, and drops the earlier rules for the same name or for its subcommands.
void Selector::note(Bytes name, bool allow) {
  const std::string noted = lower(name);
  std::erase_if(command_rules_, [&](const std::string& rule) {
    const Bytes known = Bytes(rule).substr(1);
    return known == noted || known.starts_with(noted + '|');
  });
  command_rules_.push_back((allow ? '+' : '-') + noted);
}

bool Selector::allows_first_argument(std::uint32_t id, std::span<const Bytes> words) const {
  const auto allowed = first_arguments_.find(id);
  return allowed != first_arguments_.end() && words.size() > 1 &&
         allowed->second.contains(lower(words[1]));
}

Denial Selector::check(const commands::Found& command, std::span<const Bytes> words,
                       std::span<const commands::KeyPosition> keys, unsigned database) const {
  const CommandSpec& spec = *command.spec;
  if (!has(spec.flags, Flag::no_auth) && !allowed_[command.id] &&
      !allows_first_argument(command.id, words) &&
      !(commands_[command.id] && spares_keys(spec.name, words)))
    return {.what = Denied::command};
  if (databases_)
    if (const Denial denial = check_databases(spec, words, database)) return denial;
  if (has(spec.flags, Flag::empties_slots) && !allows_all_keys(KeyUse::writes))
    return {.what = Denied::key};
  for (const commands::KeyPosition& key : keys)
    if (!allows_key(words[key.word], commands::use_of(key.flags)))
      return {.what = Denied::key, .word = key.word};
  return check_channels(spec, words);
}

// An argument that is not a number is left for the command to refuse.
Denial Selector::check_databases(const CommandSpec& spec, std::span<const Bytes> words,
                                 unsigned database) const {
  std::vector<std::size_t> named;
  if (spec.name == "select" || spec.name == "swapdb") named.push_back(1);
  if (spec.name == "swapdb" || spec.name == "move") named.push_back(2);
  for (std::size_t i = 3; spec.name == "copy" && i + 1 < words.size(); ++i)
    if (equals_ignoring_case(words[i], "db")) named.push_back(++i);
  for (const std::size_t word : named)
    if (const auto number = word < words.size() ? parse_int(words[word]) : std::nullopt;
        number && !databases_->contains(*number))
      return {.what = Denied::database, .word = word};
  const bool uses_all = spec.name == "flushall" || has(spec.flags, Flag::empties_slots);
  const bool uses_selected =
      spec.name != "swapdb" && !has(spec.flags, Flag::pubsub) &&
      (has(spec.flags, Flag::write | Flag::readonly) || commands::key_spec_count(spec) > 0 ||
       spec.name.ends_with("keysinslot"));
  if (uses_all || (uses_selected && !databases_->contains(database)))
    return {.what = Denied::database};
  return {};
}

Denial Selector::check_channels(const CommandSpec& spec, std::span<const Bytes> words) const {
  if (spec.channels == Channels::none) return {};
  const std::size_t end = spec.channels == Channels::first ? 2 : words.size();
  for (std::size_t word = 1; word < std::min(end, words.size()); ++word)
    if (!allows_channel(words[word], spec.channels == Channels::patterns))
      return {.what = Denied::channel, .word = word};
  return {};
}

bool Selector::allows_channel(Bytes channel, bool is_pattern) const {
  return all_channels_ || std::ranges::any_of(channels_, [&](const Pattern& allowed) {
           return is_pattern ? allowed.text() == channel : allowed.matches(channel);
         });
}

bool Selector::allows_all_keys(KeyUse use) const {
  return all_keys_ || std::ranges::any_of(keys_, [use](const KeyPattern& key) {
           return key.pattern.is_all() && (key.use | use) == key.use;
         });
}

// A pattern that ends with a star and matches the prefix also matches whatever follows it.
bool Selector::allows_prefix(Bytes prefix, KeyUse use) const {
  return all_keys_ || std::ranges::any_of(keys_, [&](const KeyPattern& key) {
           const Bytes text = key.pattern.text();
           return (key.use | use) == key.use && text.ends_with('*') && !text.ends_with("\\*") &&
                  key.pattern.matches(prefix) && key.pattern.matches(std::string(prefix) + '\0');
         });
}

std::string Selector::describe_commands() const {
  std::string text = commands_[commands_.size() - 1] ? "+@all" : "-@all";
  for (const std::string& rule : command_rules_) add_word(text, rule);
  return text;
}

std::string Selector::describe_keys() const {
  if (all_keys_) return "~*";
  std::string text;
  for (const KeyPattern& key : keys_) add_word(text, describe_key(key.pattern, key.use));
  return text;
}

std::string Selector::describe_channels() const {
  if (all_channels_) return "&*";
  std::string text;
  for (const Pattern& channel : channels_) add_word(text, '&' + channel.text());
  return text;
}

std::string Selector::describe_databases() const {
  if (!databases_) return "alldbs";
  std::string text;
  for (const std::int64_t number : *databases_)
    text += fmt::format("{}{}", text.empty() ? "db=" : ",", number);
  return text;
}

std::string Selector::describe(bool is_nested) const {
  std::string text;
  const auto add_all = [&](Bytes words) {
    while (!words.empty()) {
      const Bytes word = words.substr(0, words.find(' '));
      add_word(text, is_nested ? in_parentheses(word) : std::string(word));
      words.remove_prefix(std::min(word.size() + 1, words.size()));
    }
  };
  add_all(describe_keys());
  if (!all_channels_) add_all("resetchannels");
  add_all(describe_channels());
  if (databases_) add_all(databases_->empty() ? "resetdbs" : describe_databases());
  add_all(describe_commands());
  return text;
}

}  // namespace banyan::users
