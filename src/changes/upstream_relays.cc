#include "changes/upstream_relays.h"

#include <algorithm>

#include "changes/key_json.h"

namespace banyan::changes {
namespace {

constexpr std::size_t kRunsMax = 16;

std::vector<std::string> runs_in(Bytes record) {
  const std::optional<Progress> progress = parse_progress(record);
  if (!progress || !progress->writer.contains('.')) return {};
  std::vector<std::string> runs = {progress->writer.substr(0, progress->writer.rfind('.'))};
  for (const ShardProgress& shard : progress->shards) add_runs(runs, shard.after);
  return runs;
}

}  // namespace

// A relay ends each of its transactions with its progress.
std::vector<std::string> runs_behind(const Change& change) {
  if (change.commands.empty()) return {};
  const std::span<const Bytes> words = change.commands.back().words;
  if (words.size() != 3 || !words[1].starts_with(kProgressPrefix) ||
      !equals_ignoring_case(words[0], "set")) [[likely]]
    return {};
  return runs_in(words[2]);
}

std::vector<std::string> runs_behind(const persist::RdbKey& key) {
  if (!key.key.starts_with(kProgressPrefix)) [[likely]]
    return {};
  const Result<persist::OwnedEntry> entry = load_entry(key);
  if (!entry || *entry == nullptr || (*entry)->type() != values::Type::string) return {};
  IntegerText room;
  return runs_in((*entry)->text(room));
}

void add_runs(std::vector<std::string>& runs, const std::vector<std::string>& newer) {
  for (const std::string& run : newer) {
    const auto known = std::ranges::find(runs, id_of_relay(run), id_of_relay);
    if (known != runs.end())
      *known = run;
    else if (runs.size() < kRunsMax)
      runs.push_back(run);
  }
}

}  // namespace banyan::changes
