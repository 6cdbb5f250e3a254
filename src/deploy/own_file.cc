// How the own file of a member is made from its described file and from what it has saved.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "base/take_until.h"
#include "base/text_file.h"
#include "config/setting.h"
#include "deploy/configuration.h"
#include "deploy/memory_limit.h"
#include "deploy/settings.h"
#include "users/secrets.h"

namespace banyan::deploy {
namespace {

constexpr Bytes kMadeFrom = "# Made from the described file with the digest ";
constexpr Bytes kListSetting = "described-settings";

using Names = std::set<std::string, std::less<>>;

// Returns the first name of the line's setting, or for example "sentinel myid".
std::string name_of_line(Bytes line) {
  const std::string word = lower(take_until(line, ' '));
  if (word == "sentinel") return word + " " + lower(take_until(line, ' '));
  const config::Setting* const setting = config::find_setting(word);
  return setting == nullptr ? word : std::string(setting->name);
}

template <class Predicate>
std::string lines_where(Bytes text, Predicate has_name) {
  std::string lines;
  while (!text.empty())
    if (const Bytes line = trim(take_until(text, '\n'));
        !line.empty() && has_name(name_of_line(line)))
      lines.append(line).append("\n");
  return lines;
}

Names listed_in(const SettingValues& values) {
  Names names;
  for (Bytes rest = value_in(values, kListSetting); !rest.empty();)
    names.emplace(take_until(rest, ','));
  return names;
}

// The own file keeps each line that neither this description nor the previous one determines. A
// tighter memory limit is left to the core, which measures the data before it sets that. A server
// that has no voters keeps its durability, because it could not start in quorum mode.
std::string merge_files(Bytes described, Bytes own) {
  const SettingValues before = values_of(settings_in(own)),
                      next = values_of(settings_in(described));
  const bool keeps_limit = limit_of(next, 0).is_tighter_than(limit_of(before, 0));
  const bool lacks_voters = next.contains("repl-voters") && !before.contains("repl-voters");
  const auto is_kept = [&](Bytes name) {
    return name == "repl-voters" || (lacks_voters && name == "repl-ack-mode") ||
           (keeps_limit && is_limit_setting(name));
  };
  Names replaced = listed_in(before), listed = listed_in(next);
  for (const std::string& name : replaced)
    if (is_kept(name)) listed.insert(name);
  std::string text = lines_where(described, [&](const std::string& name) {
    replaced.insert(name);
    return !is_kept(name) && name != kListSetting;
  });
  if (!listed.empty()) text += fmt::format("{} {}\n", kListSetting, fmt::join(listed, ","));
  return text + lines_where(own, [&](const std::string& name) {
           return is_kept(name) || !(replaced.contains(name) || name.starts_with('#') ||
                                     name == kListSetting || name == "sentinel sentinel-pass");
         });
}

}  // namespace

Result<> prepare_own_file(Files& files, const std::string& described_path,
                          const std::string& own_path) {
  TRY(const std::string described, read_text_file(files, described_path));
  const std::string stamp = fmt::format("{}{}\n", kMadeFrom, users::sha256_hex(described));
  if (!files.exists(own_path)) return write_whole_file(files, own_path, stamp + described);
  TRY(const std::string own, read_text_file(files, own_path));
  if (own.contains(stamp)) return {};
  if (!own.contains(kMadeFrom))
    return fail(own_path + " was not generated from a description, so it is not replaced");
  return write_whole_file(files, own_path, stamp + merge_files(described, own));
}

}  // namespace banyan::deploy
