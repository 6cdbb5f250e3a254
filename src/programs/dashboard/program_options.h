// The options that let the dashboard run banyan-backup, banyan-restore and banyan-deploy. All paths
// and commands that those programs are given come from here, and none from a request.
//
// Threads   None; pure functions.
// Failure   The error tells the user what is wrong.
#pragma once

#include <string>
#include <vector>

#include "base/tls_options.h"
#include "options/table.h"

namespace banyan::dashboard {

struct ProgramOptions {
  std::string backups = {};                     // a folder or s3://bucket/prefix; empty: none
  std::vector<std::string> backup_words = {};   // options for banyan-backup and banyan-restore
  std::vector<std::string> restore_words = {};  // further options for banyan-restore
  std::string description = {};                 // a file; empty: none
  std::vector<std::string> deploy_words = {};   // options for banyan-deploy
  std::vector<std::string> restart_words = {};  // further options for its command restart
};

options::Section backup_options(ProgramOptions& into);
options::Section deploy_options(ProgramOptions& into);
// Makes a restore reach the servers with the dashboard's certificates.
void hand_over_tls(ProgramOptions& into, const TlsOptions& tls, bool checks_names);
Result<> check_program_options(const ProgramOptions& given);

}  // namespace banyan::dashboard
