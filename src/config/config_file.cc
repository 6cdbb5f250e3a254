#include "config/config_file.h"

#include <fmt/core.h>
#include <algorithm>

#include "base/text_file.h"
#include "base/version.h"
#include "config/include_paths.h"
#include "config/typed_line.h"
#include "config/words.h"
#include "resp/modules.h"

namespace banyan::config {
namespace {

constexpr std::size_t kIncludeDepthMax = 100;
constexpr std::size_t kFilesMax = 10000;

std::string fatal(std::string_view details) {
  return fmt::format("*** FATAL CONFIG FILE ERROR (Redis {}) ***\n{}", kRedisVersion, details);
}

bool is_include(const std::vector<std::string>& words) {
  return words.size() == 2 && equals_ignoring_case(words.front(), "include");
}

// The modules that come with Redis 8 name their settings without a dot.
bool is_for_module(Bytes name) {
  constexpr Bytes kPrefixes[] = {"bf-", "cf-", "json-", "search-", "ts-", "vset-"};
  return name == "loadmodule" || name.contains('.') ||
         std::ranges::any_of(kPrefixes, [name](Bytes prefix) { return name.starts_with(prefix); });
}

std::string cannot_open(const std::string& path, const Error& error) {
  return fmt::format("Fatal error, can't open config file '{}': {}", path, error.describe());
}

}  // namespace

std::string ConfigReader::Place::describe() const {
  return fmt::format("line {} of {}", line, name);
}

std::unexpected<Error> ConfigReader::fail_at(const Place& place, std::string_view reason) {
  return fail(fatal(fmt::format("Reading the configuration file, at {}\n>>> '{}'\n{}",
                                place.describe(), place.text, reason)));
}

Settings default_settings(bool sentinel_mode) {
  Settings settings;
  if (sentinel_mode) {
    settings.network.port = 26379;
    settings.network.protected_mode = false;
  }
  return settings;
}

bool is_obsolete(Bytes name) {
  constexpr Bytes kNames[] = {"list-max-ziplist-entries", "list-max-ziplist-value",
                              "lua-replicate-commands", "lua-legacy-results", "replicas-have-json"};
  return std::ranges::any_of(kNames, [&](Bytes old) { return equals_ignoring_case(name, old); });
}

// To ignore these two settings while they are on would change what the server does.
static Result<> check_obsolete(Bytes name, Bytes value) {
  if (equals_ignoring_case(value, "no")) return {};
  if (name == "replicas-have-json")
    return fail(
        "This setting has been removed. Add 'json' to 'replicas-have-modules', and remove this "
        "line");
  if (name == "lua-legacy-results")
    return fail(
        "This setting has been removed. Correct the scripts as the changelog describes, and remove "
        "this line");
  return {};
}

Result<std::string> ConfigReader::open(const std::string& path) {
  bool has_bare_returns = false;
  Result<std::string> text = read_text_file(files_, path, &has_bare_returns);
  if (has_bare_returns)
    warnings_.push_back(
        fmt::format("The lines of {} end in carriage returns. Banyan reads them as separate lines, "
                    "but Redis would read the file as a single line",
                    path));
  return text;
}

Result<> ConfigReader::read_file(const std::string& path) {
  const auto text = open(path);
  if (!text) return fail(cannot_open(path, text.error()));
  return read_opened(*text, path);
}

Result<> ConfigReader::read_opened(Bytes text, const std::string& path) {
  ++files_read_;
  open_.push_back(path);
  TRY_DO(read_text(text, path));
  open_.pop_back();
  return {};
}

Result<> ConfigReader::read_text(Bytes text, const std::string& name) {
  // The command line replaces the sites and homes that the files name.
  if (open_.empty()) state_.active_peer_seen = state_.active_home_seen = false;
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::size_t end = text.find('\n');
    if (Result<> read = read_line({name, line, trim(text.substr(0, end))}); !read && !skips_errors_)
      return read;
    text.remove_prefix(end == Bytes::npos ? text.size() : end + 1);
  }
  return {};
}

void ConfigReader::read_despite_errors(Bytes text, const std::string& name) {
  skips_errors_ = true;
  (void)read_opened(text, name);
}

Result<> ConfigReader::read_line(const Place& place) {
  if (place.text.empty()) return {};
  if (place.text.starts_with('#')) {
    if (place.text.find('\r') != Bytes::npos)
      warnings_.push_back(
          place.describe() +
          ": a carriage return does not end a comment, so the rest of this line is ignored");
    return {};
  }
  const auto words = split_words(place.text);
  if (!words) return read_second_time(place, "Unbalanced quotes in configuration line");
  if (words->empty()) return {};
  if (is_include(*words)) return include((*words)[1], place);
  if (const auto result = run(*words, place); !result)
    return read_second_time(place, result.error().text());
  if (words->size() > 1 && (*words)[1].starts_with('='))
    warnings_.push_back(fmt::format(
        "{}: the value of '{}' begins with an equals sign, which is treated as part of the value",
        place.describe(), words->front()));
  if (const std::string odd = oddities(place.text); !odd.empty())
    warnings_.push_back(
        fmt::format("{}: '{}' contains {}; check whether plain ASCII characters were intended",
                    place.describe(), words->front(), odd));
  return {};
}

// Redis refuses this line, for `reason`.
Result<> ConfigReader::read_second_time(const Place& place, std::string_view reason) {
  const auto typed = read_as_typed(place.text);
  if (!typed) return fail_at(place, reason);
  if (typed->words.empty() || typed->words[0].starts_with('#')) return {};
  if (is_include(typed->words)) return include(typed->words[1], place);
  if (!run(typed->words, place))
    return fail_at(place, fmt::format("{} (the line contains {})", reason, typed->cause));
  warnings_.push_back(
      fmt::format("{}: the line for '{}' contains {}; Banyan has corrected this while reading it, "
                  "but Redis would refuse the line",
                  place.describe(), typed->words.front(), typed->cause));
  return {};
}

Result<> ConfigReader::include(const std::string& pattern, const Place& place) {
  const std::string name = directory_.empty() ? pattern : absolute_path(directory_, pattern);
  std::vector<std::string> paths = {name};
  if (is_pattern(name)) paths = expand_pattern(files_, name, kFilesMax);
  if (paths.empty())
    warnings_.push_back(
        fmt::format("{}: no file matches the include pattern '{}'", place.describe(), name));
  for (const std::string& path : paths) {
    if (std::ranges::find(open_, path) != open_.end())
      return fail_at(place, fmt::format("'{}' includes itself", path));
    if (open_.size() >= kIncludeDepthMax)
      return fail_at(place, fmt::format("Includes are nested more than {} deep", kIncludeDepthMax));
    if (files_read_ >= kFilesMax)
      return fail_at(place, fmt::format("More than {} files are included", kFilesMax));
    const auto text = open(path);
    if (!text) return fail_at(place, cannot_open(path, text.error()));
    TRY_DO(read_opened(*text, path));
  }
  return {};
}

Result<> ConfigReader::run(std::vector<std::string> words, const Place& place) {
  const std::string name = lower(words.front());
  words.erase(words.begin());
  if (const Setting* setting = find_setting(name)) return run_setting(*setting, words, place);
  if (is_obsolete(name) && words.size() == 1) return check_obsolete(name, words[0]);
  return run_other(name, words, place);
}

// `save "900 1"` and `--save "900 1"`: one word with all values inside is as good as several.
Result<> ConfigReader::run_setting(const Setting& setting, std::vector<std::string>& words,
                                   const Place& place) {
  std::string& seen = words_[std::string(setting.name)];
  for (const std::string& word : words) seen += quote_if_needed(word) + ' ';
  seen += '\n';
  if (setting.has(Flag::several_words) && words.size() == 1 && !words[0].empty()) {
    auto inner = split_words(words[0]);
    if (!inner) return fail("Unbalanced quotes in configuration line");
    words = *std::move(inner);
  }
  places_[setting.name] = place.describe();
  TRY_DO(assign(setting, into_, words, &state_));
  if (setting.name == "dir") enter_directory(into_.persistence.directory);
  return {};
}

// A second relative `dir` counts from the first.
void ConfigReader::enter_directory(std::string& directory) {
  if (directory_.empty()) return;
  directory_ = absolute_path(directory_, directory);
  if (has_moved_) directory = directory_;
  has_moved_ = true;
}

// RedisTimeSeries takes its settings as arguments too, under older names.
Result<> ConfigReader::run_module_arguments(const std::vector<std::string>& words,
                                            const Place& place) {
  const bool is_time_series = lower(words[0]).contains("timeseries");
  bool has_others = false;
  for (std::size_t i = 1; i < words.size(); ++i) {
    std::string name = "ts-" + lower(words[i]);
    std::ranges::replace(name, '_', '-');
    const Setting* const setting = find_setting(name == "ts-chunk-type" ? "ts-encoding" : name);
    if (!is_time_series || setting == nullptr) {
      has_others = true;
      continue;
    }
    if (++i == words.size()) return fail(fmt::format("{} needs a value", words[i - 1]));
    std::vector<std::string> value{words[i]};
    TRY_DO(run_setting(*setting, value, place));
  }
  if (has_others)
    warnings_.push_back(fmt::format("The module {} is built in, and ignores {} arguments.",
                                    words[0], is_time_series ? "some of its" : "its"));
  return {};
}

Result<> ConfigReader::run_other(const std::string& name, const std::vector<std::string>& words,
                                 const Place& place) {
  const RawLine raw{.words = words, .file = place.name, .line = place.line};
  if ((name == "user" || name == "role") && !words.empty()) {
    if (std::ranges::find(words, "#") != words.end()) return fail("'#' is not a valid ACL rule");
    (name == "user" ? into_.security.users : into_.security.roles).push_back(raw);
    return {};
  }
  if (name == "rename-command" && words.size() == 2) {
    into_.security.renamed_commands.push_back(
        {.from = words[0], .to = words[1], .place = place.describe()});
    return {};
  }
  if (name == "sentinel") {
    if (words.empty()) return {};  // `--sentinel` on the command line
    if (!sentinel_mode_) return fail("sentinel directive while not in sentinel mode");
    into_.sentinel.push_back(raw);
    return {};
  }
  if (skips_modules_ && is_for_module(name)) return {};
  if (name == "loadmodule" && !words.empty()) {
    if (!resp::is_file_of_built_in_module(words[0]))
      return fail("Modules are not supported, remove this line");
    return run_module_arguments(words, place);
  }
  if (resp::is_setting_of_built_in_module(name) && words.size() == 1) {
    warnings_.push_back(
        fmt::format("The setting {} has no effect, because its module is built in.", name));
    return {};
  }
  if (name.find('.') != std::string::npos) {
    if (words.empty()) return fail("Module config specified without value");
    return fail("Modules are not supported, remove this setting of a module");
  }
  return fail("Bad directive or wrong number of arguments");
}

Result<> ConfigReader::finish(std::vector<std::string>& warnings) {
  warnings.insert(warnings.end(), warnings_.begin(), warnings_.end());
  const bool is_cluster = into_.cluster.enabled;
  if (is_cluster && !into_.replication.primary_host.empty())
    return fail(fatal(places_["replicaof"] + ": replicaof directive not allowed in cluster mode"));
  if (is_cluster && into_.limits.databases != into_.cluster.databases) {
    if (places_.contains("databases"))
      warnings.push_back(
          fmt::format("The setting databases {} is ignored in cluster mode, where "
                      "cluster-databases sets the number to {}.",
                      into_.limits.databases, into_.cluster.databases));
    into_.limits.databases = into_.cluster.databases;
  }
  into_.process.hz = std::clamp(into_.process.hz, kHzMin, kHzMax);
  return {};
}

}  // namespace banyan::config
