#include "programs/proxy/pinning/pinned_commands.h"

#include <algorithm>

namespace banyan::proxy {
namespace {

bool is_any_of(const client::CommandFacts& facts, std::initializer_list<Bytes> names) {
  return std::ranges::find(names, facts.name) != names.end();
}

}  // namespace

KeyNames find_key_names(const client::CommandFacts* facts) {
  if (facts == nullptr) return KeyNames::none;
  if (is_any_of(*facts, {"blpop", "brpop", "bzpopmax", "bzpopmin"}) ||
      facts->name.ends_with("mpop"))
    return KeyNames::first;
  if (facts->name.starts_with("xread")) return KeyNames::streams;
  if (facts->name == "keys") return KeyNames::all;
  return facts->name == "scan" ? KeyNames::page : KeyNames::none;
}

bool ignores_prefixes(const client::CommandFacts& facts) {
  return is_any_of(facts, {"clusterscan", "dbsize", "fcall", "fcall_ro", "flushall", "flushdb",
                           "migrate", "randomkey", "swapdb", "trimslots"}) ||
         client::is_search(facts) ||
         (facts.name.starts_with("ft.") && !facts.name.starts_with("ft.sug"));
}

bool names_channels(const client::CommandFacts& facts) {
  return is_any_of(facts, {"spublish", "ssubscribe", "sunsubscribe"});
}

}  // namespace banyan::proxy
