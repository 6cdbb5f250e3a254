// The remedies that several rules of the judge share, or that take some working out.
//
// Invariants   A remedy sends commands only to nodes that answer. If it can cost data, its advice
//              says so, and says on which condition it is right.
// Threads      None; pure functions.
#pragma once

#include "operations/platform.h"

namespace banyan::operations {

// What the rules are given.
struct Scene {
  const Survey& survey;
  Platform platform{survey};

  const Node& node(const std::string& address) const { return survey.nodes().at(address); }
  // The addresses of the group's servers that answer, and for which `holds` is true.
  template <class Predicate>
  std::vector<std::string> servers_where(const Group& group, Predicate holds) const {
    std::vector<std::string> found;
    for (const std::string& address : group.nodes)
      if (node(address).is_up() && holds(node(address))) found.push_back(address);
    return found;
  }
  // The group's servers and Sentinels, whether they answer or not.
  std::set<std::string> members_of(const Group& group) const;
  // The group's servers, and the dead ones that may have belonged to it. A primary that was
  // replaced before it was first asked is in no group that has keys.
  std::set<std::string> copies_of(const Group& group) const;
  std::vector<std::string> sentinels_of(const Group& group) const;  // those that answer
};

// Of the nodes and proxies that do not answer.
Remedy start_again(const Scene& scene, const std::vector<std::string>& addresses, bool is_machine);
// For a decision that no command carries out. The line shows the log, which has the details.
Remedy advise(const Scene& scene, const std::string& address, std::string decision);
Remedy end_script(const Scene& scene, const std::string& address);
// For a server that claims to be a primary beside that of the group.
Remedy demote(const Scene& scene, const Group& group, const std::string& address);
// For a replica that has a Facts::copy_error.
Remedy resume_copying(const Scene& scene, const std::string& address);
// For a group whose primary is down, or has lost the majority of its voters.
Remedy replace_primary(const Scene& scene, const Group& group);
// For the error with which a server refuses commands.
Remedy end_refusal(const Scene& scene, const std::string& address, Bytes refusal);
// For a server that says what takes its memory (memory_remedies.cc). The first function returns a
// sentence, or an empty text. The second has no remedy if the data fill maxmemory.
std::string memory_evidence(const Facts& facts);
std::optional<Remedy> free_memory(const Scene& scene, const std::string& address);
// Returns sentences about the room, the misses and their latency, for a server with values on disk.
std::string disk_evidence(const Facts& facts);
Remedy free_connections(const Scene& scene, const std::string& address);
Remedy allow_promotion(const Scene& scene, const Group& group);
// Lowers min-replicas-to-write to what the group has after one more failure.
Remedy need_fewer_replicas(const Scene& scene, const Group& group);
Remedy lower_quorum(const Scene& scene, const Group& group);
Remedy copy_users(const Scene& scene, const std::string& from, const std::string& to,
                  const std::vector<std::string>& names);
// Gives a server or a Sentinel the login with which the other servers of the group log in.
Remedy copy_login(const Scene& scene, const Group& group, const std::string& to);
Remedy restart_backups(const Scene& scene);

// The number of primaries that have slots, and of those among them that answer.
struct Owners {
  std::size_t all = 0, up = 0;
  bool are_majority() const { return up * 2 > all; }
};
Owners count_owners(const Survey& survey);
// Whether the group has voters, of which half or more do not answer.
bool lacks_voters(const Scene& scene, const Group& group);

}  // namespace banyan::operations
