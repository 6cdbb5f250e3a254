#include "programs/proxy/pinning/key_prefix.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "client/run_command.h"
#include "programs/proxy/pinning/script_preamble.h"
#include "resp/foreign_commands.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kDigestsMax = 10'000;
// A server may have a script whose text the proxy lacks. It must not run without the preamble.
constexpr Bytes kNoScript = "0000000000000000000000000000000000000000";

// Removes the first line of an aggregate and returns it. Any other reply is taken whole.
std::string take_header(Bytes& reply) {
  const bool has_elements = reply[0] == '*' || reply[0] == '~' || reply[0] == '%';
  std::string header(has_elements ? reply.substr(0, reply.find('\n') + 1) : reply);
  reply.remove_prefix(header.size());
  return header;
}

}  // namespace

bool KeyPrefix::is_tag(Bytes text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (to_lower(c) >= 'a' && to_lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
  });
}

std::string KeyPrefix::refusal(Bytes command) {
  return fmt::format("ERR {} is not available to a client that the proxy pins to a slot",
                     upper(command));
}

KeyPrefix::KeyPrefix(const std::string& tag)
    : text_('{' + tag + '}'), preamble_(make_script_preamble(text_)) {
  CHECK(is_tag(tag));
}

Result<client::Words> KeyPrefix::add_to(std::span<const Bytes> request,
                                        const client::CommandFacts* known, ScriptStore& scripts) {
  client::Words words(request.begin(), request.end());
  if (known == nullptr) {
    if (words.size() > 1 && resp::has_its_key_first(lower(words[0])))
      words[1].insert(0, text_);
    else if (words[0].contains('.'))  // the command of a module, whose keys are not known
      return fail(Errc::custom, refusal(words[0].substr(0, 128)));
    return words;
  }
  const client::CommandFacts& facts = *known;
  if (ignores_prefixes(facts)) return fail(Errc::custom, refusal(facts.name));
  if ((facts.name == "subscribe" || facts.name == "psubscribe") &&
      std::ranges::any_of(request, [](Bytes word) { return word.starts_with("__key"); }))
    return fail(
        Errc::custom,
        "ERR keyspace notifications are not available to a client that the proxy pins to a slot");
  if (!has_right_arity(facts, words.size()) || names_channels(facts)) return words;
  std::vector<std::size_t> keys;
  find_patterns(facts, request, keys);
  find_keys(facts, request, keys);
  if (facts.name == "keys") keys.push_back(1);
  for (const std::size_t key : keys) words[key] = text_ + std::string(request[key]);
  if (facts.name == "scan") add_to_scan(words);
  if (facts.name.starts_with("eval")) add_to_script(facts, words, scripts);
  for (std::size_t i = 2; facts.name == "script|exists" && i < words.size(); ++i)
    if (scripts.find_script(words[i]) == nullptr) words[i] = kNoScript;
  return words;
}

// Of several MATCH options, the last one counts.
void KeyPrefix::add_to_scan(client::Words& words) const {
  words.insert(words.begin() + 2, {"MATCH", "*"});
  for (std::size_t i = 2; i + 1 < words.size(); i += 2)
    if (equals_ignoring_case(words[i], "match")) words[i + 1].insert(0, text_);
}

void KeyPrefix::add_to_script(const client::CommandFacts& facts, client::Words& words,
                              ScriptStore& scripts) {
  if (facts.name.starts_with("evalsha")) {
    words[1] = digest_with_preamble(words[1], scripts);
  } else {
    scripts.remember_script(words[1]);
    words[1] = with_preamble(words[1]);
  }
  // Two keys that do not exist route the script to its slot, and the preamble hides them. While the
  // slot is split between two nodes, these keys make both nodes refuse the script. That is
  // necessary because a script may use keys that it has not declared.
  const auto count = parse_int(words[2]);
  if (!count || *count < 0 || *count > std::ssize(words) - 3) return;
  words[2] = std::to_string(*count + 2);
  words.insert(words.begin() + 3 + *count, {text_ + "banyan:pin:1", text_ + "banyan:pin:2"});
}

std::string KeyPrefix::digest_with_preamble(Bytes digest, ScriptStore& scripts) {
  const client::Script* const script = scripts.find_script(digest);
  if (script == nullptr) return std::string(kNoScript);
  if (digests_.size() == kDigestsMax) digests_.clear();
  std::string& known = digests_[script->id];
  if (scripts.find_script(known) == nullptr) {
    const std::string text = with_preamble(script->text);
    scripts.remember_script(text);
    known = scripts.script_digest(text);
  }
  return known;
}

std::string KeyPrefix::with_preamble(Bytes script) const {
  std::string text(script);
  if (!script.starts_with("#!")) return preamble_ + text;
  if (const std::size_t end = text.find('\n'); end != Bytes::npos) text.insert(end + 1, preamble_);
  return text;
}

void KeyPrefix::append_name(std::string& out, Bytes bulk) const {
  const Bytes name = bulk.substr(bulk.find('\n') + 1);
  if (bulk[0] == '$' && name.starts_with(text_))
    out += fmt::format("${}\r\n{}", name.size() - text_.size() - 2, name.substr(text_.size()));
  else
    out += bulk;
}

std::string KeyPrefix::remove_from(Bytes reply, KeyNames names) const {
  if (names == KeyNames::none) return std::string(reply);
  const bool is_map = reply[0] == '%';
  std::string out = take_header(reply);
  for (std::size_t i = 0; !reply.empty(); ++i) {
    const Bytes element = client::take_reply(reply);
    if (names == KeyNames::all || (names == KeyNames::first && i == 0) || (is_map && i % 2 == 0))
      append_name(out, element);
    else if (names == KeyNames::page)
      out += remove_from(element, KeyNames::all);
    else if (names == KeyNames::streams && !is_map)
      out += remove_from(element, KeyNames::first);
    else
      out += element;
  }
  return out;
}

std::string KeyPrefix::remove_from_each(Bytes reply, std::span<const KeyNames> names) const {
  std::string out = take_header(reply);
  for (std::size_t i = 0; !reply.empty(); ++i)
    out += remove_from(client::take_reply(reply), i < names.size() ? names[i] : KeyNames::none);
  return out;
}

}  // namespace banyan::proxy
