// The servers and Sentinels of a deployment, and their places on plain machines.
//
// The placement of the servers is recorded, because no formula can keep the places for both two and
// three copies and also turn one into the other only by adding servers.
//
// Vocabulary   A *member* is a server or a Sentinel. It is *wanted* if the description has it. The
//              other members are *leavers*, which an earlier description had.
// Threads      None; values.
#pragma once

#include "deploy/description.h"

namespace banyan::deploy {

// Where a program finds its files.
struct Paths {
  std::string directory = {}, log_file = {};  // without a log file, it logs to standard output
  std::string acl_file = {}, password_file = {};
};

struct Member {
  std::string name = {};  // for people: "10.0.0.1:7000", or the name of its pod
  std::string host = {};  // the name that other members use for it, also after a restart
  int port = 0;
  bool is_sentinel = false;
  int shard = 0;
  std::string machine = {}, zone = {};
  bool is_wanted = true;

  // What the platform knows of its process.
  std::string reach = {};    // the address to connect to; empty if it has none now
  bool is_outdated = false;  // it has to be restarted
  std::string trouble = {};  // why its process does not run, if that is known
  Paths paths = {};          // if they are to be compared with those that it uses

  std::string address() const;  // host and port
};

// Returns the servers by shard, and then the Sentinels. The copies of a shard are on different
// machines, and in different zones as far as there are any. Adding a shard moves no other, and
// other `copies` only add or only remove servers of the description's `placement`.
std::vector<Member> place_members(const Description& description);
Member member_at(const Description& description, const std::string& host, int port,
                 bool is_sentinel);
// Returns `count` machines, spread over the zones.
std::vector<Machine> spread_over(const std::vector<Machine>& machines, int count);

bool is_ip_address(Bytes host);
// The sentences that refuse another name for a machine of a group.
std::string renaming_refusal(Bytes before, Bytes now);

}  // namespace banyan::deploy
