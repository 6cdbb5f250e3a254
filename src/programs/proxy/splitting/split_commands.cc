#include "programs/proxy/splitting/split_commands.h"

#include <algorithm>

#include "programs/proxy/splitting/split_pop.h"
#include "programs/proxy/splitting/split_rename.h"
#include "programs/proxy/splitting/split_sets.h"
#include "programs/proxy/splitting/split_stream_read.h"

namespace banyan::proxy {
namespace {

struct SplitCommand {
  std::string_view name;
  void (*run)(Client&, const Request&, std::span<const std::size_t> keys);
};

constexpr SplitCommand kTable[] = {
    {"blmpop", run_split_blocking_pop},
    {"blpop", run_split_blocking_pop},
    {"brpop", run_split_blocking_pop},
    {"bzmpop", run_split_blocking_pop},
    {"bzpopmax", run_split_blocking_pop},
    {"bzpopmin", run_split_blocking_pop},
    {"copy", run_split_rename},
    {"lmpop", run_split_pop},
    {"rename", run_split_rename},
    {"renamenx", run_split_rename},
    {"sdiff", run_split_sets},
    {"sdiffcard", run_split_sets},
    {"sinter", run_split_sets},
    {"sintercard", run_split_sets},
    {"sunion", run_split_sets},
    {"sunioncard", run_split_sets},
    {"xread", run_split_stream_read},
    {"zdiff", run_split_sets},
    {"zinter", run_split_sets},
    {"zintercard", run_split_sets},
    {"zmpop", run_split_pop},
    {"zunion", run_split_sets},
};

}  // namespace

Splitting try_to_split(Client& client, const Request& request) {
  const client::CommandFacts& facts = *request.facts;
  const SplitCommand* const command = std::ranges::find(kTable, facts.name, &SplitCommand::name);
  if (command == std::end(kTable) || !has_right_arity(facts, request.words.size()))
    return Splitting::declined;
  std::vector<std::size_t> keys;
  find_keys(facts, request.words, keys);
  if (keys.empty()) return Splitting::declined;
  if (keys.size() == 1) return Splitting::needless;
  const client::Router& router = client.login().router();
  const client::Place first = router.place_of(request.words[keys[0]]);
  const auto is_with_first = [&](auto key) { return router.place_of(request.words[key]) == first; };
  if (std::all_of(keys.begin() + 1, keys.end(), is_with_first)) return Splitting::needless;
  if (!client.replies().is_empty()) return Splitting::postponed;
  command->run(client, request, keys);
  return Splitting::started;
}

}  // namespace banyan::proxy
