// What banyan-deploy reads before it does anything: the description, and the folder of passwords.
//
// Vocabulary   The folder has a file for each user. Its first line is the password that programs
//              use, and all its lines are accepted. The folder also keeps the generated name of a
//              group. Its *record* lists the users, the unchangeable keys, the machines and the
//              placement of the last `apply`.
// Invariants   A password file is never changed, and none is generated for a user of the record.
//              Only `render` creates the folder, and not for files that it has rendered before. So
//              neither a lost file nor a mistyped path replaces the passwords of a deployment.
// Threads      None.
// Failure      The error names the file.
#pragma once

#include "base/env.h"
#include "deploy/accounts.h"
#include "programs/deploy/command_line.h"

namespace banyan::deploy {

struct Sources {
  Description description;
  std::string folder = {};
  std::string internal_password = {};
  HashesByUser hashes = {};
  std::string record = {};  // empty if the deployment has not been set up

  int recorded_sentinel_port() const;  // 0 if the record has none
  std::string record_path() const { return folder + "/_applied"; }
};

Result<Sources> read_sources(Env& env, const CommandLine& told);
Result<> write_record(Files& files, const Sources& sources);

}  // namespace banyan::deploy
