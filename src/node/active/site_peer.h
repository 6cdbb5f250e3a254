// SitePeer: another site. Asks its nodes which primaries have the slots that this node serves, and
// keeps a link to each. So it follows failovers there, and slots that move.
//
// Threads   The main worker's, inside the gate.
// Failure   While a link is missing it asks the next node: those of active-peer, and those that
//           they have named.
#pragma once

#include <list>

#include "node/active/site_link.h"

namespace banyan::node {

class SitePeer {
 public:
  // Without addresses, its writes come through other sites.
  SitePeer(SiteContext& context, SiteFeeds& feeds, std::string name, std::vector<Address> addresses)
      : context_(context),
        feeds_(feeds),
        name_(std::move(name)),
        addresses_(std::move(addresses)) {}

  const std::string& name() const { return name_; }
  const std::vector<Address>& addresses() const { return addresses_; }
  std::list<SiteLink>& links() { return links_; }
  SiteLink::State state() const;
  const char* state_name() const;
  std::int64_t skew_ms() const { return links_.empty() ? 0 : links_.front().skew_ms(); }
  unsigned protocol() const;  // the oldest of its links; 0 if one is down
  // How old the oldest write is that this site has and the other one lacks.
  std::int64_t lag_ms();
  std::uint64_t unsent_bytes();

  void tick();
  void watch();  // in place of tick(), on a node that does not lead
  // This node serves other slots.
  void make_links();

 private:
  void ask_for_nodes();
  void take_nodes(const resp::Value& reply);
  void tell_state();

  SiteContext& context_;
  SiteFeeds& feeds_;
  const std::string name_;
  const std::vector<Address> addresses_;
  std::vector<SiteNode> nodes_;
  std::list<SiteLink> links_;
  std::uint64_t first_lacked_ = 0;  // the section that lag_ms() has found last

  std::optional<SiteConnection> connection_;
  Address asked_;
  std::size_t turn_ = 0;
  Instant asks_at_{};
  std::string failure_;
  bool is_refused_ = false;

  std::optional<SiteLink::State> told_;
  bool is_skew_told_ = false;
};

}  // namespace banyan::node
