// Membership: what a node remembers of its group across a restart, whatever the age of its data.
//
// Vocabulary   The *members* are the node's replicas and primaries. A node is in a *group* if it is
//              watched (safekeeping.h).
// Invariants   A member or a group is forgotten only after the node has run for kRemembered without
//              seeing it, or to make room for a later member.
// Threads      None.
// Failure      Lines that cannot be read are ignored, since later versions may add some.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

class Membership {
 public:
  static constexpr Duration kRemembered = 60min;
  static constexpr std::size_t kMembersMax = 64;

  static Membership parse(Bytes text, Instant now);
  std::string text() const;  // empty if the node is in no group

  // `replid` is the node's present replication id.
  void see_group(Bytes replid, Instant now);
  void see_member(const Address& address, Instant now);
  void tick(Instant now);

  bool has_group() const { return !replid_.empty(); }
  const std::string& replid() const { return replid_; }  // it has the lineage of the group
  std::vector<Address> members() const;
  std::size_t count_seen_since(Instant since) const;

 private:
  struct Member {
    Address address;
    Instant seen_at;
  };

  std::string replid_;
  Instant group_seen_at_{};
  std::vector<Member> members_;
};

}  // namespace banyan::replication
