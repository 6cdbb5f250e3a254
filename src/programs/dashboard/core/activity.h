// Activity: the timed events of a deployment, such as outages, new primaries and nodes that stopped
// answering, came back or joined, and what users have deleted or overwritten.
//
// Invariants   The state that is found at startup produces no events. There are at most kEntriesMax
//              entries, with the newest last. No text names a key, because every role may read it.
// Threads      None.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "operations/judge.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

class Activity {
 public:
  static constexpr std::size_t kEntriesMax = 1000;

  struct Entry {
    std::uint64_t number;
    UnixMs time;
    std::string text;
    // These belong to the action of a user.
    std::string user = {};
    UnixMs restore_time = 0;   // a time before it changed any data; 0: it does not change data
    std::string pattern = {};  // matches the keys that it concerned; empty if they are not known
  };

  // The next look() adds the entry, and gives it its number.
  void report(Entry entry) { reported_.push_back(std::move(entry)); }

  // Compares the survey with what it was before. Returns how many entries are new.
  std::size_t look(const Survey& survey, const Verdict& verdict, UnixMs now);
  const std::deque<Entry>& entries() const { return entries_; }
  // Inserts the stored entries that are older than the first entry, and renumbers all entries.
  void restore(std::deque<Entry> older);

  struct Lead {
    std::string primary = {}, former = {};
    UnixMs changed = 0;  // when the group last got another primary; 0: not since the start
    UnixMs silent = 0;   // how long the former primary had not answered by then
  };
  Lead lead_of(std::size_t group) const;

 private:
  struct Before {
    Node::State state;
    UnixMs since;
    std::string run_id;
  };

  // A planned handover can look like an outage for one round of polls.
  static constexpr UnixMs kOutageMin = 2'000;
  struct Downtime {
    UnixMs began, changed;               // `changed`: when it got this headline
    std::string headline, entered = {};  // `entered`: the headline of its last entry
  };

  void look_at_verdict(const Verdict& verdict, UnixMs now);
  void add(Entry entry);
  void add(UnixMs time, std::string text) { add({0, time, std::move(text)}); }
  void look_at_node(const std::string& address, const Node& node, UnixMs now);
  void look_at_group(std::size_t number, const Group& group, const Survey& survey, UnixMs now);

  std::deque<Entry> entries_;
  std::vector<Entry> reported_;
  std::uint64_t last_number_ = 0;
  std::map<std::string, Before> nodes_;
  std::map<std::size_t, Lead> leads_;
  std::optional<Downtime> outage_;
  bool has_served_ = false;
};

}  // namespace banyan::dashboard
