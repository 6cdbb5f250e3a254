// Report: what one node says, beyond INFO, about the other nodes and about its own configuration.
// Every program that judges a deployment asks these questions, so that all have the same evidence.
//
// Invariants   A part that was not asked for, or that the node has refused, is empty.
// Threads      None; values.
#pragma once

#include <set>

#include "client/link.h"
#include "operations/answers.h"

namespace banyan::operations {

// What one Sentinel says about one group.
struct Watch {
  Watched primary = {};
  std::vector<Watched> replicas = {}, sentinels = {};
  std::string quorum_error = {};  // of SENTINEL CKQUORUM

  std::vector<Watched> all() const;
};

// Commands that are sent together, at most once in `interval`.
struct Inquiry {
  std::vector<client::Words> questions;
  Duration interval = 0s;
};

struct Report {
  std::string refusal = {};  // an error reply to a question about the other nodes
  std::vector<ClusterNode> known = {};
  std::map<std::string, Watch, std::less<>> watches = {};  // by group
  std::map<std::string, std::string, std::less<>> settings = {};
  std::map<std::string, std::string, std::less<>> users = {};  // the lines of ACL LIST, by name
  std::map<std::string, std::string, std::less<>> roles = {};  // likewise
  std::vector<std::string> lacking_commands = {};  // of those that Sentinels need for a failover
  bool has_indexes = false;                        // or has had some

  // Replaces the part that the question is about. It ignores other questions.
  void take(const client::Words& question, const resp::Value& reply);
  Bytes setting(Bytes name) const;
};

// The first inquiry asks about the other nodes, and the survey cannot do without it. A node may
// refuse the others.
std::vector<Inquiry> sentinel_inquiries(const std::set<std::string>& groups);
std::vector<Inquiry> server_inquiries(bool asks_about_cluster, bool has_sentinels);

}  // namespace banyan::operations
