// Selector: one set of permissions of a user, which allows some commands on some keys, channels and
// databases. A user may run a command if a single selector allows everything that it accesses.
//
// Vocabulary   A *rule* is a word that changes permissions: "+get", "-@admin", "%R~cache:*".
// Invariants   describe() returns rules that recreate this selector. Rules for commands keep their
//              order, since "+@read -get" and "-get +@read" differ. A rule that a later one makes
//              redundant is dropped. A command that the rules forbid by name cannot be reached
//              through a newer equivalent, unless they name that too.
// Threads      None; a value.
#pragma once

#include <bitset>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "commands/keys.h"
#include "commands/registry.h"
#include "users/pattern.h"

namespace banyan::users {

class Rights;
using RightsByName = std::map<std::string, Rights, std::less<>>;

// The context that is needed to interpret rules.
struct Grammar {
  const commands::Registry& registry;
  bool all_channels = false;            // acl-pubsub-default: what a new selector allows
  const RightsByName* roles = nullptr;  // those that `role=` may name
};

// Why a command is refused. If several selectors refuse it, the user gets the reason that comes
// last in this list.
enum class Denied : std::uint8_t { nothing, database, command, key, channel };
struct Denial {
  Denied what = Denied::nothing;
  // The index of the denied key, channel or database in the command, or 0 if no argument names it.
  std::size_t word = 0;

  explicit operator bool() const { return what != Denied::nothing; }
};

inline constexpr std::string_view kUnknownCommand = "Unknown command or category name in ACL";

class Selector {
 public:
  // Allows no command and no key.
  explicit Selector(const Grammar& grammar) : all_channels_(grammar.all_channels) {}

  Result<> change(Bytes rule, const Grammar& grammar);

  // `keys` are the positions of the keys in `words`, from find_real_keys().
  Denial check(const commands::Found& command, std::span<const Bytes> words,
               std::span<const commands::KeyPosition> keys, unsigned database = 0) const;
  // A fast check for a command that has one key and nothing else to check. It may return false for
  // a command that check() allows.
  bool allows(const commands::Found& command, Bytes key) const {
    return allowed_[command.id] && command.key_use != commands::KeyUse::no_key && !databases_ &&
           allows_key(key, command.key_use);
  }
  // A pattern of PSUBSCRIBE must be identical to one of the allowed patterns.
  bool allows_channel(Bytes channel, bool is_pattern) const;
  bool may_read_all_keys() const { return allows_all_keys(commands::KeyUse::reads); }
  bool may_read(Bytes key) const { return allows_key(key, commands::KeyUse::reads); }
  // Returns whether every key that begins with `prefix` may be used in this way.
  bool allows_prefix(Bytes prefix, commands::KeyUse use) const;
  bool has_all_channels() const { return all_channels_; }
  std::span<const Pattern> channels() const { return channels_; }
  bool is_unlimited() const { return all_keys_ && all_channels_ && !databases_ && allowed_.all(); }
  bool has_all_databases() const { return !databases_; }
  bool has_database(unsigned number) const { return !databases_ || databases_->contains(number); }

  std::string describe_commands() const;
  std::string describe_keys() const;
  std::string describe_channels() const;
  std::string describe_databases() const;  // "alldbs", "db=0,1", or empty for none
  // Describes the whole selector. `is_nested` means that the text will be enclosed in parentheses.
  std::string describe(bool is_nested) const;

  friend bool operator==(const Selector&, const Selector&) = default;

 private:
  struct KeyPattern {
    Pattern pattern;
    commands::KeyUse use;
    friend bool operator==(const KeyPattern&, const KeyPattern&) = default;
  };
  // Indexed by command id. The last bit belongs to no command, and records whether the rules begin
  // with "+@all".
  using CommandSet = std::bitset<1024>;

  bool allows_key(Bytes key, commands::KeyUse use) const {
    if (all_keys_) return true;
    const std::uint64_t head = Pattern::head_of(key);
    for (const KeyPattern& allowed : keys_)
      if ((allowed.use | use) == allowed.use && allowed.pattern.matches(key, head)) return true;
    return false;
  }
  bool allows_all_keys(commands::KeyUse use) const;
  bool allows_first_argument(std::uint32_t id, std::span<const Bytes> words) const;
  Denial check_channels(const commands::CommandSpec& spec, std::span<const Bytes> words) const;
  Denial check_databases(const commands::CommandSpec& spec, std::span<const Bytes> words,
                         unsigned database) const;

  Result<> apply(Bytes rule, const Grammar& grammar);
  void bar_equivalents(const commands::Registry& registry);
  bool change_whole(Bytes rule);
  Result<> add_keys(Bytes rule);
  Result<> set_databases(Bytes list);
  Result<> add_channels(Bytes pattern);
  Result<> change_command(Bytes name, bool allow, const Grammar& grammar);
  Result<> allow_argument(Bytes name, const Grammar& grammar);
  Result<> change_category(Bytes name, bool allow, const Grammar& grammar);
  void set_command(const commands::Registry& registry, std::uint32_t id, bool allow);
  void note(Bytes name, bool allow);
  void set_all_commands(bool allow);

  bool all_keys_ = false;
  bool all_channels_;
  CommandSet commands_;  // as the rules say
  CommandSet allowed_;   // without the equivalents of forbidden commands
  std::vector<KeyPattern> keys_;
  std::vector<Pattern> channels_;
  std::optional<std::set<std::int64_t>> databases_;  // nullopt allows all
  // For rules such as "+select|0": the first arguments that are allowed for a forbidden command.
  std::map<std::uint32_t, std::set<std::string>> first_arguments_;  // in lower case
  std::vector<std::string> command_rules_;  // the rules that follow "+@all" or "-@all"
};

}  // namespace banyan::users
