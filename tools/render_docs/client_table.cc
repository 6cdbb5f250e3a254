#include "client_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "commands/option_keys.h"

namespace banyan {
namespace {

using commands::CommandSpec;
using commands::Flag;
using commands::KeySpec;

void add_keyword(std::string& out, const KeySpec& key) {
  // MIGRATE looks for KEYS from its end; it has options from here on.
  const int from = key.index < 0 ? 6 : key.index;
  if (key.keyword == "STORE") {
    out += fmt::format(", .options_from = {}", from);
    return;
  }
  out += fmt::format(", .keyword = \"{}\"", key.keyword);
  if (from != 1) out += fmt::format(", .keyword_from = {}", from);
  if (key.last != 0) out += fmt::format(", .last_key = {}", key.last);
}

void add_keys(std::string& out, const KeySpec& key) {
  if (key.begin == KeySpec::Begin::keyword) {
    add_keyword(out, key);
  } else if (key.begin == KeySpec::Begin::index && key.find == KeySpec::Find::count) {
    out += fmt::format(", .first_key = {}, .count_at = {}", key.index + key.first_at,
                       key.index + key.count_at);
    if (key.step != 1) out += fmt::format(", .step = {}", key.step);
  } else if (key.begin == KeySpec::Begin::index) {
    out += fmt::format(", .first_key = {}", key.index);
    if (key.step != 1) out += fmt::format(", .step = {}", key.step);
  }
  if (key.find == KeySpec::Find::range && key.begin != KeySpec::Begin::keyword && key.last != 0)
    out += fmt::format(", .last_key = {}", key.last);
  if (key.limit > 1) out += fmt::format(", .share = {}", key.limit);
}

void add_more_keys(std::string& out, const KeySpec& key) {
  if (key.begin == KeySpec::Begin::keyword) return add_keyword(out, key);
  if (key.begin != KeySpec::Begin::index) return;
  if (key.find == KeySpec::Find::count)
    out += fmt::format(", .more = {{.first = {}, .count_at = {}}}", key.index + key.first_at,
                       key.index + key.count_at);
  else
    out += fmt::format(", .more = {{.first = {}, .last = {}}}", key.index, key.last);
}

// Where the tips of Redis, which are also ours, name no way, but one server is not enough.
std::string_view find_spread(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kWays[] = {
      {"acl|load", "all_ok"},
      {"bgrewriteaof", "all_ok"},
      {"bgsave", "all_ok"},
      {"client|pause", "all_ok"},
      {"client|unpause", "all_ok"},
      {"hotkeys|get", "list"},
      {"hotkeys|reset", "all_ok"},
      {"hotkeys|start", "all_ok"},
      {"hotkeys|stop", "all_ok"},
      {"lastsave", "least"},
      {"pubsub|channels", "names"},
      {"pubsub|numpat", "sum"},
      {"pubsub|numsub", "counts"},
      {"pubsub|shardnumsub", "counts"},
      {"pubsub|shardchannels", "names"},
      {"randomkey", "one"},
      {"save", "all_ok"},
      {"swapdb", "all_ok"}};
  const auto* const found =
      std::ranges::find(kWays, name, &std::pair<std::string_view, std::string_view>::first);
  return found == std::end(kWays) ? std::string_view() : found->second;
}

void add_spread(std::string& out, std::string_view name, std::string_view tips) {
  if (const std::string_view gather = find_spread(name); !gather.empty()) {
    out += fmt::format(", .spread = Spread::everywhere, .gather = Gather::{}", gather);
    return;
  }
  const auto has = [tips](std::string_view tip) { return tips.find(tip) != tips.npos; };
  if (has("response_policy:special") || has("request_policy:special")) return;
  // JSON.MGET lacks the tip, because other clients would not repeat its path in each part.
  if (has("request_policy:multi_shard") || name == "json.mget") {
    out += ", .spread = Spread::keys";
  } else if (has("request_policy:all_")) {
    out += ", .spread = Spread::everywhere";
  } else {
    return;
  }
  if (has("agg_sum")) {
    out += ", .gather = Gather::sum";
  } else if (has("agg_min") || name == "msetex") {  // whose reply is 1, not OK
    out += ", .gather = Gather::least";
  } else if (has("all_succeeded")) {
    out += ", .gather = Gather::all_ok";
  } else if (has("one_succeeded")) {
    out += ", .gather = Gather::any_ok";
  } else if (has("agg_logical_and")) {
    out += ", .gather = Gather::all_true";
  } else if (has("request_policy:all_")) {
    out += ", .gather = Gather::list";
  }
}

bool changes_connection(std::string_view name) {
  constexpr std::string_view kNames[] = {"asking",
                                         "auth",
                                         "client|caching",
                                         "client|capa",
                                         "client|durability",
                                         "client|no-evict",
                                         "client|no-touch",
                                         "client|reply",
                                         "client|setinfo",
                                         "client|setname",
                                         "client|tracking",
                                         "cluster|syncslots",
                                         "discard",
                                         "exec",
                                         "hello",
                                         "himport|discard",
                                         "himport|discardall",
                                         "himport|prepare",
                                         "himport|set",
                                         "monitor",
                                         "multi",
                                         "psubscribe",
                                         "psync",
                                         "punsubscribe",
                                         "quit",
                                         "readonly",
                                         "readwrite",
                                         "replconf",
                                         "reset",
                                         "script|debug",
                                         "select",
                                         "ssubscribe",
                                         "subscribe",
                                         "sunsubscribe",
                                         "sync",
                                         "unsubscribe",
                                         "unwatch",
                                         "watch"};
  return std::ranges::find(kNames, name) != std::end(kNames);
}

void add_facts(std::string& out, const CommandSpec& spec) {
  out += fmt::format("{{.name = \"{}\"", spec.name);
  if (has(spec.flags, Flag::readonly)) out += ", .is_readonly = true";
  if (has(spec.flags, Flag::blocking)) out += ", .blocks = true";
  if (changes_connection(spec.name)) out += ", .changes_connection = true";
  if (spec.subcommands.empty()) {
    add_keys(out, spec.keys[0]);
    add_more_keys(out, spec.keys[1]);
    if (spec.reads_any_key == commands::sorts_by_any_key) out += ", .options_from = 2";
  } else {
    out += ", .first_key = CommandFacts::kContainer";
  }
  out += fmt::format(", .arity = {}", spec.arity.value);
  add_spread(out, spec.name, spec.tips);
  out += "},\n";
  for (const CommandSpec& sub : spec.subcommands) add_facts(out, sub);
}

}  // namespace

std::string render_client_table(const commands::Registry& registry) {
  std::string out = "// Generated by ./dev docs from the command tables.\n";
  for (const CommandSpec* spec : registry.commands()) add_facts(out, *spec);
  return out;
}

}  // namespace banyan
