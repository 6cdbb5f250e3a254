#include "config/command_line.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/check.h"
#include "base/version.h"
#include "config/file_merge.h"
#include "config/include_paths.h"
#include "config/password_files.h"
#include "config/server_options.h"
#include "config/words.h"
#include "options/parse.h"
#include "options/passwords.h"

namespace banyan::config {
namespace {

bool names_sentinel(Bytes program) {
  const std::size_t slash = program.rfind('/');
  if (slash != Bytes::npos) program.remove_prefix(slash + 1);
  return program.find("-sentinel") != Bytes::npos;
}

// Adds a line to the configuration text. The name is copied as it is, because it may include the
// values: "--port 6380".
Result<> add_setting(CommandLine& told, Bytes name, options::Words values) {
  if (!told.options.empty()) told.options += '\n';
  if (!name.empty()) told.options.append(name.substr(2)).append(" ");
  for (const std::string& value : values) told.options += in_quotes(value) + ' ';
  return {};
}

options::Setter add_given_setting(CommandLine& told) {
  return
      [&told](const options::Given& given) { return add_setting(told, given.name, given.values); };
}

options::Section sentinel_options(CommandLine& told) {
  return {.title = "Sentinel",
          .options = {{.name = "--sentinel",
                       .help = "Run as a Sentinel. This is the same as calling the program by the "
                               "name banyan-sentinel.",
                       .set = add_given_setting(told)}}};
}

options::Section source_options(CommandLine& told) {
  return {.title = "Settings",
          .options = {
              {.value = "FILE.conf",
               .help = "The configuration file, such as /etc/redis.conf. It must be the first "
                       "argument.",
               .set = options::store(told.config_file)},
              {.name = options::kAnySetting,
               .more = "VALUE",
               .help = "Any setting of redis.conf, with its values.",
               .set = add_given_setting(told)},
              {.name = "--save",
               .help = "Without a value, turn automatic snapshots off.",
               .set =
                   [&told](const options::Given& given) {
                     const std::string no_snapshots;
                     return add_setting(told, given.name, {&no_snapshots, 1});
                   }},
              {.name = "-",
               .help = "Read settings from standard input. It must be the first or the last "
                       "argument.",
               .set = options::assign(told.read_stdin, true)},
          }};
}

options::Program declare_server(CommandLine& told) {
  using Mode = CommandLine::Mode;
  return {
      .name = "banyan-server",
      .alias = "banyan-sentinel",
      .summary = "in-memory data store that speaks Redis's protocols",
      .version = fmt::format("{} redis={} bits={}", options::version_of("server"), kRedisVersion,
                             sizeof(void*) * 8),
      .forms = {"banyan-server [FILE.conf] [--SETTING VALUE...]... [-]",
                "banyan-server FILE.conf --sentinel [--SETTING VALUE...]...",
                "banyan-sentinel FILE.conf [--SETTING VALUE...]..."},
      .description =
          "banyan-server runs one node. It reads the configuration file first, then standard "
          "input if the argument - is given, and then the settings on the command line. The "
          "man page banyan.conf(5) describes all settings, and banyan-commands(7) describes "
          "the commands that clients can send.\nbanyan-sentinel watches a primary and its "
          "replicas together with other Sentinels, and replaces the primary when it fails. It "
          "records what it learns in its configuration file.",
      .table = {source_options(told),
                sentinel_options(told),
                {.title = "Options that must be the first argument",
                 .options = {options::help_option(options::assign(told.mode, Mode::help)),
                             options::version_option(options::assign(told.mode, Mode::version)),
                             {.name = "--check-system",
                              .help =
                                  "Not supported; exits with status 1. Use banyan doctor instead.",
                              .set = options::assign(told.mode, Mode::check_system),
                              .takes_rest = true}}}},
      .examples = {"banyan-server /etc/redis.conf --port 6380 --loglevel verbose"}};
}

// Returns the position in `line` of the first word after which a password may follow. The word
// need not be the first, since a name is taken for a value when the value before it is missing.
std::size_t find_sensitive_word(Bytes line) {
  const std::string text = lower(line);
  if (text.starts_with("user ")) return 0;
  std::size_t first = text.find("pass");  // also in Sentinel's lines and in misspelt names
  for (const std::span<const Setting> group : all_settings())
    for (const Setting& setting : group)
      if (setting.has(Flag::sensitive)) first = std::min(first, text.find(setting.name));
  return first;
}

// An error quotes the line of `lines` that is wrong. This removes any password from the quotation.
Error without_password(const Error& error, Bytes lines) {
  std::string text(error.text());
  while (!lines.empty()) {
    const std::size_t end = std::min(lines.find('\n'), lines.size());
    const Bytes line = trim(lines.substr(0, end));
    lines.remove_prefix(std::min(end + 1, lines.size()));
    const std::size_t cut = line.find_first_of(" \t=", find_sensitive_word(line));
    const std::size_t quoted = text.find(fmt::format("'{}'\n", line));
    if (cut != Bytes::npos && quoted != std::string::npos)
      text.replace(quoted + 1 + cut + 1, line.size() - cut - 1, options::kHidden);
  }
  return {error.code(), std::move(text)};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_server); }

CommandLine parse_command_line(std::span<const std::string> arguments) {
  CommandLine told;
  if (arguments.empty()) return told;
  told.program = arguments[0];
  // As in Redis, the option counts wherever it is, even as the value of a setting.
  told.sentinel =
      names_sentinel(told.program) || options::mentions(sentinel_options(told), arguments);
  const Result<> read = options::parse_like_redis(declare_server(told).table, arguments.subspan(1));
  CHECK(read.has_value());  // the table has an entry for every word, and no setter can fail
  return told;
}

Result<Loaded> load(Files& files, const CommandLine& command_line, ReadStdin read_stdin) {
  Loaded loaded;
  loaded.settings = default_settings(command_line.sentinel);
  loaded.sentinel = command_line.sentinel;
  loaded.program = command_line.program;
  loaded.directory = files.working_directory().value_or("");
  ConfigReader reader(files, loaded.settings, command_line.sentinel, loaded.directory);
  if (command_line.skips_modules) reader.skip_modules();
  if (!command_line.config_file.empty()) {
    TRY(const std::string directory, files.working_directory());
    loaded.config_file = absolute_path(directory, command_line.config_file);
    TRY_DO(reader.read_file(loaded.config_file));
    loaded.in_file = items_of_file(reader, loaded.settings);
  }
  if (command_line.read_stdin) {
    TRY(const std::string text, read_stdin());
    TRY_DO(reader.read_text(text, "standard input"));
  }
  if (const Result<> read = reader.read_text(command_line.options, "the command line"); !read)
    return std::unexpected(without_password(read.error(), command_line.options));
  TRY_DO(reader.finish(loaded.warnings));
  TRY_DO(load_password_files(files, loaded.directory, loaded.settings));
  loaded.places = reader.places();
  return loaded;
}

Result<> check_effects(Loaded& loaded) {
  for (const std::span<const Setting> group : all_settings()) {
    for (const Setting& setting : group) {
      if (setting.effect == Effect::full || is_default(setting, loaded.settings)) continue;
      const std::string text =
          loaded.places[setting.name] + ": " + gap_text(setting, loaded.settings);
      if (setting.effect == Effect::refused) return fail(text);
      loaded.warnings.push_back(text);
    }
  }
  return {};
}

}  // namespace banyan::config
