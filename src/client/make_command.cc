#include "client/make_command.h"

#include <fmt/core.h>

#include <algorithm>

#include "resp/foreign_commands.h"
#include "resp/request_writer.h"

namespace banyan::client {
namespace {

// Each server iterates in its own order, so every page must come from the same server.
bool has_cursor(const CommandFacts& facts) { return facts.name.ends_with("scan"); }

// Returns whether all keys that start with `beginning` have the same place.
bool decides_place(const Deployment& deployment, Bytes beginning) {
  if (deployment.slots == 0)
    return deployment.placement == nullptr || deployment.placement->decides(beginning);
  using Kind = topology::Tag::Kind;
  const bool is_codis = deployment.slots == kCodisSlots;
  const topology::Tag tag{.kind = is_codis ? Kind::pair_or_none : Kind::pair};
  return tag.part_of(beginning).size() < beginning.size();
}

// Returns whether all keys that match a SORT pattern are in `place`. Cluster nodes check this
// themselves.
bool is_in_place(const Router& router, Bytes pattern, Place place) {
  const Bytes beginning = pattern.substr(0, pattern.find('*'));
  return router.is_cluster() ||
         (decides_place(router.deployment(), beginning) && router.place_of(beginning) == place);
}

// A cursor stays on the server that has opened it, so all commands for an index go to one primary.
// Reading a cursor twice would skip rows.
void route_search(const Router& router, const CommandFacts& facts, std::span<const Bytes> words,
                  Command& command) {
  const bool is_cursor = facts.name.starts_with("ft.cursor");
  const std::size_t index = is_cursor ? 2 : 1;
  if (!router.has_one_group() && words.size() > index)
    command.place = router.place_of(words[index]);
  if (facts.name.starts_with("ft.") && facts.name != "ft.search") command.from = ReadFrom::primary;
  command.is_readonly &= !is_cursor;
}

}  // namespace

bool asks_one_group_for_subscribers(const Router& router, const CommandFacts& facts) {
  return router.deployment().slots != 0 && facts.name.starts_with("pubsub|");
}

Command make_command(Router& router, const CommandFacts* facts, std::span<const Bytes> words,
                     const CallOptions& options) {
  Command command{.bytes = router.take_buffer(),
                  .from = options.from,
                  .as_of = options.as_of,
                  .caching = options.caching,
                  .sender = options.sender,
                  .timeout = options.timeout};
  if (options.encoded.empty())
    resp::append_command(command.bytes, words);
  else
    command.bytes += options.encoded;
  if (router.has_one_group()) command.place = 0;
  if (facts != nullptr) {
    const std::size_t key = find_first_key(*facts, words);
    if (key != 0 && !router.has_one_group())
      command.place = router.place_of(words[key]);
    else if (facts->name == "publish" && !router.has_one_group() && words.size() > 2)
      command.place = router.place_of_message(words[1], words[2]);
    else if (asks_one_group_for_subscribers(router, *facts))
      command.place = router.place_of_channel({});
    command.is_readonly = facts->is_readonly || (key == 0 && is_harmless(*facts));
    command.may_write = may_write(facts);
    command.runs_script = runs_script(*facts);
    // A command that kills a script must not be queued after that script on the same connection.
    command.blocks =
        will_block(*facts, words) || facts->name == "script|kill" || facts->name == "function|kill";
    if (is_search(*facts)) route_search(router, *facts, words, command);
  } else if (words.size() > 1 && !router.has_one_group()) {
    command.place = router.place_of(words[1]);  // see find_place_of_unknown()
  } else if (words.size() == 1) {
    command.is_readonly = equals_ignoring_case(words[0], "command");  // not in the table
  }
  command.blocks |= options.is_alone;
  if (command.from != ReadFrom::primary &&
      (facts == nullptr || !facts->is_readonly || has_cursor(*facts)))
    command.from = ReadFrom::primary;
  return command;
}

Command make_command(Router& router, std::span<const Bytes> words, const CallOptions& options) {
  return make_command(router, find_command(words), words, options);
}

Result<Place> find_place(const Router& router, const CommandFacts& facts,
                         std::span<const Bytes> words) {
  if (router.has_one_group()) return Place{0};
  if (!has_right_arity(facts, words.size())) return kAnywhere;  // any server refuses it
  // Only cluster nodes forward messages to each other.
  if (facts.name == "publish" && !router.is_cluster()) return router.place_of_channel(words[1]);
  std::vector<std::size_t> keys, patterns;
  find_keys(facts, words, keys);
  find_patterns(facts, words, patterns);
  const Place place = keys.empty() ? kAnywhere : router.place_of(words[keys[0]]);
  if (std::ranges::all_of(keys, [&](auto key) { return router.place_of(words[key]) == place; }) &&
      std::ranges::all_of(patterns, [&](auto at) { return is_in_place(router, words[at], place); }))
    return place;
  return fail(Errc::custom,
              router.deployment().has_prefixes()
                  ? "CROSSSLOT The prefixes of these keys are routed to different servers"
                  : "CROSSSLOT Keys in request don't hash to the same slot");
}

Result<Place> find_place_of_unknown(const Router& router, std::span<const Bytes> words) {
  if (router.has_one_group()) return Place{0};
  if (words.size() < 2) return kAnywhere;
  if ((router.is_cluster() && !router.deployment().has_prefixes()) ||
      resp::has_its_key_first(lower(words[0])))
    return router.place_of(words[1]);
  const Bytes name = words[0].substr(0, 128);
  if (is_container(name))
    return fail(
        fmt::format("unknown subcommand '{}'. Try {} HELP.", words[1].substr(0, 128), upper(name)));
  if (name.contains('.'))
    return fail(
        fmt::format("unknown command '{}': the positions of its keys are not known, so it cannot "
                    "be routed to one of several servers",
                    name));
  std::string arguments;
  for (std::size_t i = 1; i < words.size() && arguments.size() < 128; ++i)
    arguments += fmt::format("'{}' ", words[i].substr(0, 128 - arguments.size()));
  return fail(fmt::format("unknown command '{}', with args beginning with: {}", name, arguments));
}

}  // namespace banyan::client
