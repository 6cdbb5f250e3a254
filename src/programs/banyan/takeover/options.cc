#include "programs/banyan/takeover/options.h"

namespace banyan::takeover {

const char* const kUsage =
    "Usage: banyan takeover [--back] REDIS.conf [--to FILE.conf] [--data FOLDER] [--yes]\n"
    "\n"
    "Puts Banyan in the place of the Redis that runs here with REDIS.conf: with its settings, its\n"
    "data and its port. Redis goes on as a replica, and --back puts it in its place again.\n"
    "Without --yes it only says what it would do.\n"
    "\n"
    "  --to FILE.conf   the configuration to write (/etc/banyan/banyan.conf)\n"
    "  --data FOLDER    where Banyan keeps its data (/var/lib/banyan)\n";

Result<Options> parse_options(std::span<const std::string> words) {
  Options options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const bool has_value = i + 1 < words.size();
    if (word == "--yes") {
      options.is_certain = true;
    } else if (word == "--back") {
      options.goes_back = true;
    } else if (word == "-h" || word == "--help") {
      options.wants_help = true;
    } else if (word == "--to" && has_value) {
      options.file = words[++i];
    } else if (word == "--data" && has_value) {
      options.directory = words[++i];
    } else if (word.starts_with('-') || !options.redis_file.empty()) {
      return fail("'" + word + "' is not understood here.\n\n" + kUsage);
    } else {
      options.redis_file = word;
    }
  }
  if (options.redis_file.empty() && !options.wants_help)
    return fail("Which Redis? Name its configuration file.\n\n" + std::string(kUsage));
  return options;
}

}  // namespace banyan::takeover
