#include "scripts/declared_keys.h"

#include <algorithm>
#include <map>
#include <set>

#include "commands/keys.h"
#include "commands/lone_commands.h"
#include "scripts/tokens.h"

namespace banyan::scripts {
namespace {

class KeyAnalysis {
 public:
  KeyAnalysis(const commands::Registry& registry, std::vector<Token> tokens)
      : registry_(registry), tokens_(std::move(tokens)) {}

  bool is_plain() {
    find_assignments();
    find_variables();
    for (std::size_t i = 0; i < tokens_.size(); ++i)
      if (tokens_[i].kind == Token::Kind::name && !is_plain_name(i)) return false;
    return true;
  }

 private:
  // Returns an empty sign token if `i` is past the end.
  const Token& at(std::size_t i) const {
    static constexpr Token kEnd{Token::Kind::sign, ""};
    return i < tokens_.size() ? tokens_[i] : kEnd;
  }
  bool is_name(std::size_t i) const { return at(i).kind == Token::Kind::name; }

  // Counts an assignment for each of the comma-separated names from `i` on, and returns their end.
  std::size_t assign_names(std::size_t i) {
    for (; is_name(i); i += 2) {
      ++assignments_[at(i).text];
      if (!at(i + 1).is_sign(",")) return i + 1;
    }
    return i;
  }

  // Counts for each name how often it is assigned, by any construct of Lua.
  void find_assignments() {
    for (std::size_t i = 0; i < tokens_.size(); ++i) {
      if (at(i).is_name("local") && !at(i + 1).is_name("function")) {
        const std::size_t end = assign_names(i + 1);
        i = at(end).is_sign("=") ? end : end - 1;
      } else if (at(i).is_name("for")) {
        i = assign_names(i + 1);
      } else if (at(i).is_name("function")) {
        if (is_name(i + 1)) ++assignments_[at(++i).text];
        while (i < tokens_.size() && !at(i).is_sign("(")) ++i;
        i = assign_names(i + 1);
      } else if (at(i).is_sign("=")) {
        for (std::size_t before = i; before > 0 && is_name(before - 1); before -= 2) {
          ++assignments_[at(before - 1).text];
          if (before < 2 || !at(before - 2).is_sign(",")) break;
        }
      }
    }
  }

  // Finds `local key = KEYS[1]` and `local call = redis.call`, where the expression ends there.
  void find_variables() {
    for (std::size_t i = 0; i < tokens_.size(); ++i) {
      if (is_loop_over_keys(i) && assignments_[at(i + 3).text] == 1) keys_.insert(at(i + 3).text);
      if (!at(i).is_name("local") || !at(i + 2).is_sign("=")) continue;
      const Bytes name = at(i + 1).text;
      if (assignments_[name] != 1) continue;
      if (const std::size_t end = end_of_key(i + 3); end != 0 && ends_expression(end))
        keys_.insert(name);
      if (is_server(i + 3) && at(i + 4).is_sign(".") && is_call(i + 5) && ends_expression(i + 6))
        callers_.insert(name);
    }
  }

  // for i, key in ipairs(KEYS)
  bool is_loop_over_keys(std::size_t i) const {
    return at(i).is_name("for") && at(i + 2).is_sign(",") && at(i + 4).is_name("in") &&
           at(i + 5).is_name("ipairs") && at(i + 6).is_sign("(") && at(i + 7).is_name("KEYS") &&
           at(i + 8).is_sign(")");
  }

  bool is_server(std::size_t i) const { return at(i).is_name("redis") || at(i).is_name("server"); }
  bool is_call(std::size_t i) const { return at(i).is_name("call") || at(i).is_name("pcall"); }
  bool ends_expression(std::size_t i) const {
    constexpr Bytes kOperators[] = {"and", "or"};
    if (is_name(i)) return std::ranges::find(kOperators, at(i).text) == std::end(kOperators);
    return i >= tokens_.size() || at(i).is_sign(";");
  }

  // Returns the end of KEYS[...] or of a variable that holds a key, or 0 if neither is at `i`.
  std::size_t end_of_key(std::size_t i) const {
    if (is_name(i) && keys_.contains(at(i).text)) return i + 1;
    if (!at(i).is_name("KEYS") || !at(i + 1).is_sign("[")) return 0;
    return end_of_brackets(i + 1);
  }

  // Returns the position after the bracket that closes the one at `i`.
  std::size_t end_of_brackets(std::size_t i) const {
    int depth = 0;
    for (; i < tokens_.size(); ++i) {
      if (at(i).is_sign("(") || at(i).is_sign("[") || at(i).is_sign("{")) ++depth;
      if (at(i).is_sign(")") || at(i).is_sign("]") || at(i).is_sign("}")) --depth;
      if (depth == 0) return i + 1;
    }
    return i;
  }

  bool is_plain_name(std::size_t i) const {
    const Bytes name = at(i).text;
    const bool is_field = i > 0 && (at(i - 1).is_sign(".") || at(i - 1).is_sign(":"));
    if (is_field) return true;  // fields of `redis` and `KEYS` are checked with those names
    constexpr Bytes kOpaque[] = {"_G", "loadstring", "load", "rawset", "setmetatable"};
    if (std::ranges::find(kOpaque, name) != std::end(kOpaque)) return false;
    if (name == "KEYS") return is_plain_use_of_keys(i);
    if (callers_.contains(name))
      return at(i + 1).is_sign("=") || (at(i + 1).is_sign("(") && is_plain_call(i + 1));
    if (!is_server(i)) return true;
    if (!at(i + 1).is_sign(".") || !is_name(i + 2)) return false;
    if (!is_call(i + 2)) return !at(i + 3).is_sign("=");
    if (at(i + 3).is_sign("(")) return is_plain_call(i + 3);
    return i >= 2 && at(i - 1).is_sign("=") && callers_.contains(at(i - 2).text);
  }

  bool is_plain_use_of_keys(std::size_t i) const {
    if (at(i + 1).is_sign("[")) return !is_target(i, end_of_brackets(i + 1));
    if (i > 0 && at(i - 1).is_sign("#")) return true;
    return i > 1 && at(i - 1).is_sign("(") && at(i + 1).is_sign(")") &&
           (at(i - 2).is_name("unpack") || at(i - 2).is_name("ipairs"));
  }
  // Detects `KEYS[1] = ...` and `KEYS[1], x = ...`. Outside of brackets, a comma may be part of a
  // list of assignment targets.
  bool is_target(std::size_t begin, std::size_t end) const {
    if (at(end).is_sign("=")) return true;
    if (!at(end).is_sign(",")) return false;
    int depth = 0;
    for (std::size_t i = begin; i > 0; --i) {
      if (at(i - 1).is_sign(")") || at(i - 1).is_sign("}") || at(i - 1).is_sign("]")) ++depth;
      if (at(i - 1).is_sign("(") || at(i - 1).is_sign("{") || at(i - 1).is_sign("[")) {
        if (depth == 0) return false;
        --depth;
      }
    }
    return true;
  }

  struct Argument {
    std::size_t begin, end;
  };
  std::vector<Argument> arguments_of(std::size_t open) const {
    std::vector<Argument> arguments;
    const std::size_t close = end_of_brackets(open) - 1;
    for (std::size_t begin = open + 1, i = begin; i <= close;) {
      if (i == close || at(i).is_sign(",")) {
        arguments.push_back({begin, i});
        begin = ++i;
      } else {
        const bool opens = at(i).is_sign("(") || at(i).is_sign("[") || at(i).is_sign("{");
        i = opens ? end_of_brackets(i) : i + 1;
      }
    }
    return arguments;
  }

  bool is_key(const Argument& argument) const { return end_of_key(argument.begin) == argument.end; }
  // A function call can return several values and has many forms. Only a single token or name[...]
  // is therefore known to be one value.
  bool may_be_several(const Argument& argument) const {
    if (argument.end == argument.begin + 1) return at(argument.begin).is_sign("...");
    return !is_name(argument.begin) || !at(argument.begin + 1).is_sign("[") ||
           end_of_brackets(argument.begin + 1) != argument.end;
  }

  // Checks a redis.call(...) whose opening parenthesis is at `open`.
  bool is_plain_call(std::size_t open) const {
    const std::vector<Argument> arguments = arguments_of(open);
    std::vector<Bytes> words;
    for (const Argument& argument : arguments) {
      const bool is_literal =
          argument.end == argument.begin + 1 && (at(argument.begin).kind == Token::Kind::string ||
                                                 at(argument.begin).kind == Token::Kind::number);
      words.push_back(is_literal ? at(argument.begin).text : Bytes());
    }
    if (words.empty() || words[0].empty()) return false;
    const commands::Found found = registry_.resolve(words);
    if (found.spec == nullptr) return true;  // the server will refuse it
    if (found.spec->run == nullptr) return false;
    if (commands::runs_alone(*found.spec) || found.spec->reads_any_key != nullptr) return false;
    if (found.spec->group == commands::Group::time_series)
      return false;  // rules lead to other keys
    // WAIT needs state that only the main worker has.
    if (has(found.spec->flags, commands::Flag::blocking) &&
        found.spec->keys[0].begin == commands::KeySpec::Begin::none)
      return false;
    if (found.only_key != 0)
      return found.only_key < arguments.size() && is_key(arguments[found.only_key]);
    if (may_be_several(arguments.back())) return false;
    // A computed argument could be a keyword that is followed by a key, such as STORE or STREAMS.
    const bool has_keywords =
        found.spec->more_keys != nullptr ||
        std::ranges::any_of(found.spec->keys, [](const commands::KeySpec& key) {
          return key.begin == commands::KeySpec::Begin::keyword;
        });
    for (std::size_t i = 0; i < words.size() && has_keywords; ++i)
      if (words[i].empty() && !is_key(arguments[i])) return false;
    std::vector<commands::KeyPosition> positions;
    return commands::find_keys(*found.spec, words, positions) &&
           std::ranges::all_of(positions, [&](const commands::KeyPosition& position) {
             return is_key(arguments[position.word]);
           });
  }

  const commands::Registry& registry_;
  const std::vector<Token> tokens_;
  std::map<Bytes, int> assignments_;
  std::set<Bytes> keys_;     // variables that hold a key
  std::set<Bytes> callers_;  // variables that hold redis.call
};

}  // namespace

bool uses_only_declared_keys(const commands::Registry& registry, Bytes code) {
  constexpr std::size_t kReadMax = 64 * 1024;  // analysing a longer script would take too long
  if (code.size() > kReadMax) return false;
  auto tokens = read_tokens(code);
  return tokens && KeyAnalysis(registry, *std::move(tokens)).is_plain();
}

}  // namespace banyan::scripts
