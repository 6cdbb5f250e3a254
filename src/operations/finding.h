// Finding: one thing that the judge (judge.h) says about a deployment. An Incident is a finding
// together with the findings that it has caused.
//
// Threads   None; values.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operations/caller.h"
#include "operations/codes.h"

namespace banyan::operations {

// `fine` marks a remark on a choice that the operator may have made on purpose, and `bad` an
// outage.
enum class Level : std::uint8_t { fine, unknown, warn, bad };

// What an operation destroys. The user confirms it by typing the count.
struct Destruction {
  std::int64_t count;
  std::string what;  // such as "keys that are overwritten"
};

// What to do about a finding. It never contains a password or its hash.
struct Remedy {
  std::string advice = {};              // sentences
  std::vector<std::string> lines = {};  // for a shell
  std::vector<Order> orders = {};       // what the lines send, unless they do anything else
  std::optional<Destruction> loss = {};

  // If there are lines, the advice becomes a comment, so that the whole text can be pasted.
  std::string text() const;
};

struct Finding {
  Level level;
  Code code;
  std::string subject;  // a node, a machine, a zone, a site or a group; empty: the whole deployment
  std::string text;     // a sentence
  std::string evidence = {};  // sentences
  Remedy remedy = {};
  // The nodes that it is about, or whose failure would explain it. Empty stands for the subject.
  std::set<std::string> nodes = {};

  std::string sentences() const { return evidence.empty() ? text : text + " " + evidence; }
};

// Stands for the proxies among the nodes of a finding about the loss of all of them.
inline constexpr const char* kAllProxies = "proxies";

struct Incident {
  Level level;                     // the worst of its findings
  std::vector<Finding> findings;   // the cause, and then its consequences
  std::vector<bool> shows_remedy;  // for each finding; the remedy of the cause covers the others

  const Finding& cause() const { return findings.front(); }
};

// Returns the incidents, the worst first. Remarks belong to none.
std::vector<Incident> incidents_of(const std::vector<Finding>& findings);

// The finding as text: one line, and indented ones with the remedy. It has no final line end.
std::string lines_of(const Finding& finding);
// Likewise. Each consequence is an item that begins with `indent` and a dash.
std::string lines_of(const Incident& incident, Bytes indent = "");

}  // namespace banyan::operations
