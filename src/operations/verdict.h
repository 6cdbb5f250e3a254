// Verdict: what the judge (judge.h) says about a whole deployment.
//
// Threads   None; values.
#pragma once

#include "operations/finding.h"
#include "operations/survey.h"

namespace banyan::operations {

struct Verdict {
  Level level = Level::fine;  // never `unknown`
  std::string headline = {};
  std::vector<Finding> findings = {};  // the worst first
  std::vector<Incident> incidents = {};
  bool is_searching = false;  // the survey does not know enough yet

  const Finding* find(std::initializer_list<Code> codes) const;  // null if there is none
};

// Stands for the backup program among the nodes of a finding.
inline constexpr const char* kBackupProgram = "backups";

// Likewise for the users of a group, if a finding is about a login or a permission.
inline std::string users_of(const Group& group) { return "the users of " + group.name; }

// What the clients of a group cannot do, as far as that is known.
enum class Outage : std::uint8_t { none, writes, new_clients, all };
Outage outage_of(const Survey& survey, const Group& group);

}  // namespace banyan::operations
