#include "programs/banyan/takeover/included_files.h"

#include <algorithm>

#include "base/text_file.h"
#include "config/config_file.h"
#include "config/table.h"
#include "config/words.h"

namespace banyan::takeover {

namespace {

struct FileLine {
  std::string text;
  std::string name;   // of the directive; for a setting, its main name
  std::string first;  // the first word after the name
};

std::vector<FileLine> lines_in(Bytes text) {
  std::vector<FileLine> lines;
  while (!text.empty()) {
    const Bytes line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    FileLine& added = lines.emplace_back(std::string(line), "", "");
    const auto words = config::split_words(line);
    if (!words || words->size() < 2) continue;
    const config::Setting* const setting = config::find_setting(words->front());
    added.name = setting == nullptr ? lower(words->front()) : std::string(setting->name);
    added.first = (*words)[1];
  }
  return lines;
}

std::string text_of(const std::vector<FileLine>& lines) {
  std::string text;
  for (const FileLine& line : lines) text += line.text + '\n';
  return text;
}

// At the end of the file a setting overrides every included one, even after later rewrites.
void put_last(std::vector<FileLine>& lines, const config::Setting& setting,
              const std::string& value) {
  const std::string name(setting.name);
  const auto add = [&](const std::string& words) {
    lines.push_back({.text = name + ' ' + words, .name = name, .first = ""});
  };
  std::erase_if(lines, [&](const FileLine& line) { return line.name == name; });
  if (name == "replicaof") return add(value.empty() ? "no one" : value);
  if (name == "save" && !value.empty()) add("\"\"");  // `save` lines accumulate
  const bool is_bare = setting.has(config::Flag::several_words) && !value.empty();
  add(is_bare ? value : config::quote_if_needed(value));
}

}  // namespace

Result<std::vector<std::string>> correct_rewritten_file(Files& files, const std::string& path,
                                                        const doctor::Fields& running,
                                                        Bytes before) {
  TRY(const std::string text, read_whole_file(files, path));
  std::vector<FileLine> lines = lines_in(text);
  std::vector<std::string> users;
  if (std::ranges::count(lines, "include", &FileLine::name) == 0) return users;
  std::vector<FileLine> includes = lines;  // also `dir`, to which their paths may be relative
  std::erase_if(includes,
                [](const FileLine& line) { return line.name != "include" && line.name != "dir"; });
  config::Settings included = config::default_settings(false);
  config::ConfigReader reader(files, included, false);
  reader.skip_modules();
  TRY_DO(reader.read_text(text_of(includes), path));
  for (const auto& [name, place] : reader.places()) {
    const config::Setting* const setting = config::find_setting(name);
    const auto value = running.find(std::string(name));
    if (setting == nullptr || value == running.end() || name == "dir" ||
        (setting->has(config::Flag::immutable) && name != "replicaof"))
      continue;
    if (config::to_text(*setting, included) != value->second)
      put_last(lines, *setting, value->second);
  }
  for (const config::RawLine& user : included.security.users) users.push_back(user.words.front());
  const std::vector<FileLine> earlier = lines_in(before);
  std::erase_if(lines, [&](const FileLine& line) {
    return (line.name == "user" && std::ranges::count(users, line.first) > 0) ||
           (line.name == "loadmodule" &&
            std::ranges::count(earlier, line.first, &FileLine::first) == 0);
  });
  if (const std::string corrected = text_of(lines); corrected != text)
    TRY_DO(write_whole_file(files, path, corrected));
  return users;
}

}  // namespace banyan::takeover
