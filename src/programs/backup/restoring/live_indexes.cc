#include "programs/backup/restoring/live_indexes.h"

#include <thread>

namespace banyan::backup {
namespace {

Result<Servers::Answers> send_everywhere(Servers& servers, unsigned database,
                                         const search::Words& words) {
  Servers::Request request{.key = {database, ""}, .may_repeat = true};
  request.commands.add(words);
  return servers.send_to_each_primary(request);
}

// A new index must find the keys that the target has already.
search::Definition with_scan(search::Definition definition) {
  definition.skips_scan = false;
  return definition;
}

search::Words creation_of(const std::string& name, const search::Definition& definition) {
  search::Words words = with_scan(definition).words();
  words.insert(words.begin(), {"FT.CREATE", name});
  return words;
}

bool refuses_temporary(const Servers::Answer& answer) {
  return answer.error().contains("TEMPORARY is not supported");
}

// Only a server of Banyan tells its definitions. For other targets the catalog is empty.
Result<search::Catalog> read_catalog(Servers& servers, unsigned database) {
  TRY(const Servers::Answers answers, send_everywhere(servers, database, {"FT._CATALOG"}));
  search::Catalog all;
  for (const Servers::Answer& answer : answers)
    if (answer.error().empty())
      all.merge(search::Catalog::decode(answer.replies->front().text).value_or(search::Catalog()));
  return all;
}

std::vector<search::Words> plan_commands(const TargetCheck::SavedIndexes& saved,
                                         const search::Catalog& theirs, bool replaces) {
  std::vector<search::Words> commands, aliases;
  for (const auto& [name, entry] : saved.catalog.entries()) {
    if (entry.target && saved.catalog.find_index(name) != nullptr)
      aliases.push_back({replaces ? "FT.ALIASUPDATE" : "FT.ALIASADD", name, *entry.target});
    if (entry.definition == nullptr || (saved.existing.contains(name) && !replaces)) continue;
    const search::Catalog::Entry* const present = theirs.find(name);
    if (present != nullptr && present->definition != nullptr &&
        with_scan(*present->definition) == with_scan(*entry.definition))
      continue;
    // If the name is an alias, FT.DROPINDEX would drop the index behind it.
    if (saved.existing.contains(name))
      for (const char* const command : {"FT.ALIASDEL", "FT.DROPINDEX"})
        commands.push_back({command, name});
    commands.push_back(creation_of(name, *entry.definition));
    for (const auto& [alias, its] : theirs.entries())
      if (its.target == name && saved.catalog.find_index(alias) == nullptr)
        aliases.push_back({"FT.ALIASUPDATE", alias, name});
  }
  commands.insert(commands.end(), aliases.begin(), aliases.end());
  for (search::Words& words : saved.catalog.word_lists().as_commands(false))
    if (words[0] == "FT.DICTADD" || replaces || !saved.existing.contains(words[1]))
      commands.push_back(std::move(words));
  return commands;
}

// The reply to FT.INFO is a list of names and values.
const resp::Value& member_of(const resp::Value& pairs, Bytes name) {
  static const resp::Value none;
  for (std::size_t i = 0; i + 1 < pairs.items.size(); i += 2)
    if (pairs.items[i].text == name) return pairs.items[i + 1];
  return none;
}

// An index that the target has refused was reported then.
Result<bool> is_built(Servers& servers, unsigned database, const std::string& name) {
  TRY(const Servers::Answers answers, send_everywhere(servers, database, {"FT.INFO", name}));
  bool is_complete = true;
  for (const Servers::Answer& answer : answers) {
    TRY_IN(const changes::Replies& replies, answer.replies, "ask about the index " + name);
    const resp::Value& info = replies.front();
    constexpr Bytes kAbsent[] = {"nknown index", "no such index", "not found", "unknown command"};
    if (info.is_error() &&
        std::ranges::none_of(kAbsent, [&](Bytes phrase) { return info.text.contains(phrase); }))
      return fail(fmt::format("cannot tell whether the index {} is complete: {}", name, info.text));
    if (member_of(member_of(info, "Index Errors"), "background indexing status")
            .text.starts_with("OOM"))
      return fail(fmt::format(
          "the keys are restored, but the index {} does not fit into the memory of the target",
          name));
    const resp::Value& indexing = member_of(info, "indexing");
    is_complete &= indexing.integer == 0 && indexing.text != "1";
  }
  return is_complete;
}

}  // namespace

// The public commands are used, because an entry of the catalog would lose against a later drop of
// its index. In a cluster, one primary passes each command on, and the others find it done.
Result<search::Words> define_indexes(Servers& servers, const TargetCheck::SavedIndexes& saved,
                                     bool replaces, const Judge& judge, Console& console) {
  TRY(const search::Catalog theirs, read_catalog(servers, saved.database));
  search::Words kept;
  for (const auto& [name, entry] : theirs.entries())
    if (const search::Catalog::Entry* const ours = saved.catalog.find(name);
        !replaces && entry.target && ours != nullptr && ours->target &&
        ours->target != entry.target)
      kept.push_back(name);
  for (const search::Words& words : plan_commands(saved, theirs, replaces)) {
    TRY(Servers::Answers answers, send_everywhere(servers, saved.database, words));
    if (words[0] == "FT.CREATE" && std::ranges::any_of(answers, refuses_temporary)) {
      console.say(fmt::format(
          "The target cannot have TEMPORARY indexes, so {} and its keys stay until you drop it.",
          words[1]));
      search::Definition lasting = *saved.catalog.find(words[1])->definition;
      lasting.idle_seconds_max = 0;
      TRY(answers, send_everywhere(servers, saved.database, creation_of(words[1], lasting)));
    }
    const Bytes done = words[0] == "FT.DROPINDEX"  ? "Unknown index name"
                       : words[0] == "FT.ALIASDEL" ? "does not exist"
                                                   : "already exists";
    const auto failed = std::ranges::find_if(answers, [&](const Servers::Answer& answer) {
      return !answer.error().empty() && !answer.error().ends_with(done);
    });
    if (failed != answers.end()) TRY_DO(judge(words[1], *failed));
  }
  return kept;
}

Result<> await_indexes(Servers& servers, const TargetCheck::SavedIndexes& saved, Console& console) {
  for (const auto& [name, entry] : saved.catalog.entries())
    for (int attempt = 1; entry.definition != nullptr; ++attempt) {
      TRY(const bool is_complete, is_built(servers, saved.database, name));
      if (is_complete) break;
      if (console.is_stopping) return fail(fmt::format("the index {} is not complete yet", name));
      if (attempt % 100 == 10) console.say(fmt::format("Waiting for the index {}.", name));
      std::this_thread::sleep_for(100ms);
    }
  return {};
}

}  // namespace banyan::backup
