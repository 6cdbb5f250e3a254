// What a server reports about its search indexes.
#include "base/amounts.h"
#include "operations/rules.h"

namespace banyan::operations {
namespace {

// Returns the first of the listed indexes for which `holds` is true, or null.
template <class Holds>
const Facts::Index* first_index(const Facts& facts, const Holds& holds) {
  const auto found = std::ranges::find_if(facts.indexes, holds);
  return found == facts.indexes.end() ? nullptr : &*found;
}

void judge_open_slot(const Scene& scene, const std::string& address, const Facts& facts,
                     Findings& to) {
  if (!facts.open_slot) return;
  to.push_back(
      {Level::bad,
       Code::slot_open,
       address,
       fmt::format("Searches fail while {} moves slot {} key by key.", address, *facts.open_slot),
       "",
       {"If no program continues that move, this finishes it.",
        {scene.platform.cli(address) + " --cluster fix " + address}}});
}

void judge_builds(const Scene& scene, const std::string& address, const Facts& facts,
                  Findings& to) {
  if (const auto* index = first_index(facts, [](auto& it) { return it.state == "failed"; }))
    to.push_back(
        {Level::bad, Code::index_failed, address,
         fmt::format("The index {} does not fit into the memory of {}.", index->name, address),
         "Its searches fail there. The server builds it again when it has room.",
         advise(scene, address,
                "Raise its maxmemory or memory-budget, delete keys, or drop the index.")});
  if (const auto* index = first_index(facts, [](auto& it) { return it.state == "building"; }))
    to.push_back({facts.is_indexing ? Level::warn : Level::fine, Code::index_building, address,
                  fmt::format("{} is building the index {}, and has done {} %.", address,
                              index->name, index->percent),
                  facts.is_indexing ? "Its searches wait for that." : ""});
}

}  // namespace

void judge_indexes(const Scene& scene, const std::string& address, const Node& node, Findings& to) {
  constexpr std::int64_t kNotableBytes = 64L << 20;
  const Facts& facts = node.facts;
  if (facts.index_count == 0) return;
  judge_builds(scene, address, facts, to);
  if (facts.is_replica) return;
  judge_open_slot(scene, address, facts, to);
  if (const auto* index = first_index(facts, [](auto& it) { return it.failures != 0; }))
    to.push_back({Level::fine,
                  Code::index_rejects_keys,
                  address,
                  fmt::format("The index {} on {} has refused a key {}.", index->name, address,
                              counted(index->failures, "time")),
                  "A value does not suit the type of its field, so searches miss that key.",
                  {"FT.INFO names the last key and the reason."}});
  if (facts.index_memory > std::max(facts.memory / 2, kNotableBytes) && !facts.indexes.empty())
    to.push_back({Level::fine, Code::indexes_large, address,
                  fmt::format("Indexes take {} of the {} that {} uses.",
                              memory_text(facts.index_memory), memory_text(facts.memory), address),
                  fmt::format("The largest is {}.",
                              std::ranges::max(facts.indexes, {}, &Facts::Index::memory).name)});
}

}  // namespace banyan::operations
