// ConfigReader: redis.conf syntax, from files and texts, into Settings.
//
// Vocabulary   A line is empty, a comment (#) or a directive: a name and words. A later directive
//              replaces an earlier one of the same setting; `save` and `user` lines add up.
// Failure      The error's text is complete: what main prints before it exits, in Redis's form,
//              with file and line. After an error the settings are half read: throw them away.
// Limits       Includes nest at most 100 deep, and at most 10000 files are read: a file that
//              includes itself, by whatever name, is an error and not a hang.
// Threads      None.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/env.h"
#include "config/setting.h"

namespace banyan::config {

// Where a setting got its value: "line 3 of /etc/redis.conf".
using Places = std::map<std::string_view, std::string>;

// How often CONFIG SET has named each setting.
using SetCounts = std::map<std::string_view, std::uint64_t>;

class ConfigReader {
 public:
  // `into` holds the defaults, or what was read before. Relative names of included files count from
  // `directory`, or from the `dir` line before them, where Redis has gone when it reads them.
  ConfigReader(Files& files, Settings& into, bool sentinel_mode, std::string directory = {})
      : files_(files),
        into_(into),
        sentinel_mode_(sentinel_mode),
        directory_(std::move(directory)) {}

  // Ignores the lines that load or configure modules, which are errors otherwise.
  void skip_modules() { skips_modules_ = true; }
  Result<> read_file(const std::string& path);
  // `name` is what errors call the text: a path, "the command line".
  Result<> read_text(Bytes text, const std::string& name);
  // Passes over the lines that have errors, to learn what a file says that may have been edited.
  void read_despite_errors(Bytes text, const std::string& name);
  // Call once, after the last text: what must fit together. Adds warnings for the log.
  Result<> finish(std::vector<std::string>& warnings);
  // Of the settings that were read, by first name.
  const Places& places() const { return places_; }
  // The words of all lines of each setting, valid or not, by first name.
  const std::map<std::string, std::string>& words_of_settings() const { return words_; }

 private:
  struct Place {
    const std::string& name;
    std::size_t line;
    Bytes text;

    std::string describe() const;
  };
  static std::unexpected<Error> fail_at(const Place& place, std::string_view reason);
  Result<std::string> open(const std::string& path);
  Result<> read_opened(Bytes text, const std::string& path);
  Result<> read_line(const Place& place);
  Result<> read_second_time(const Place& place, std::string_view reason);
  Result<> include(const std::string& pattern, const Place& place);
  void enter_directory(std::string& directory);
  // These give the reason alone.
  Result<> run(std::vector<std::string> words, const Place& place);
  Result<> run_setting(const Setting& setting, std::vector<std::string>& words, const Place& place);
  Result<> run_module_arguments(const std::vector<std::string>& words, const Place& place);
  Result<> run_other(const std::string& name, const std::vector<std::string>& words,
                     const Place& place);

  Files& files_;
  Settings& into_;
  const bool sentinel_mode_;
  bool skips_modules_ = false, skips_errors_ = false;
  LoadState state_;
  std::string directory_;   // absolute; empty: names are taken as they are
  bool has_moved_ = false;  // by a `dir` line
  std::vector<std::string> warnings_;
  Places places_;
  std::map<std::string, std::string> words_;
  std::vector<std::string> open_;  // files being read, outermost first
  std::size_t files_read_ = 0;
};

// The defaults a node starts from; Sentinel has its own port and no protected mode.
Settings default_settings(bool sentinel_mode);

// Directives that no longer mean anything and may stand in old files.
bool is_obsolete(Bytes name);

}  // namespace banyan::config
