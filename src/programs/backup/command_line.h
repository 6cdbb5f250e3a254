// The command lines of banyan-backup and banyan-restore.
//
// Threads   Pure functions.
// Failure   The error tells the user what is wrong.
#pragma once

#include "base/tls_options.h"
#include "client/deployment.h"
#include "options/table.h"
#include "programs/backup/recording/schedule.h"
#include "programs/backup/restoring/extraction.h"
#include "programs/backup/store/s3_login.h"

namespace banyan::backup {

enum class Action : std::uint8_t { none, create, run, request, list, verify, prune, restore };

struct CommandLine {
  options::Request request = options::Request::run;
  Action action = Action::none;
  std::string destination{}, key_file{};
  bool allows_unencrypted = false;
  S3Settings s3{};

  // The source of a backup, or the target of a restore.
  std::optional<client::Deployment> servers{};
  std::string servers_name{};  // their URL without the login
  TlsOptions tls{};
  bool checks_tls_names = true;

  std::optional<Schedule> schedule{};
  std::optional<std::int64_t> keep_ms{};
  std::string keep_text{};       // as the user wrote it
  std::string options_digest{};  // if the options come from a file; see options/digest.h
  bool is_new_source = false;
  std::int64_t segment_seconds = 2;
  std::optional<Address> metrics{};

  bool prints_json = false, replays = false;

  std::string directory{}, file_name{};
  std::optional<UnixMs> until{};
  bool accepts_earlier = false;  // than `until`
  bool insists_on_latest = false, allows_eviction = false;
  ExtractionOptions extraction{};
  bool replaces = false, keeps_existing = false, is_dry = false;
};

// These return the declarations from which the help texts and the man pages are made.
options::Program describe_program();
options::Program describe_restore();

// Returns Action::none if the word names none.
Action action_named(Bytes word);
// `words` are those after the name of the action.
Result<CommandLine> parse_command_line(Action action, options::Words words, UnixMs now);

}  // namespace banyan::backup
