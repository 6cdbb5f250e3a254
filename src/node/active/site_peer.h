// SitePeer: represents another site. It asks that site's nodes which primaries own the slots that
// this node serves, and keeps a link to each of them. It thereby follows failovers and slot moves
// in the other site.
//
// Threads   The main worker's thread, inside the gate.
// Failure   While a link is missing, it asks one node after another, both those in active-peer and
//           those that earlier replies have listed. It does not wait for a silent node before it
//           asks the next, because all addresses of a site may have changed.
#pragma once

#include <list>
#include <map>

#include "base/link_error.h"
#include "node/active/site_link.h"

namespace banyan::node {

class SitePeer {
 public:
  // If `addresses` is empty, the site's writes arrive through other sites.
  SitePeer(SiteContext& context, SiteFeeds& feeds, std::string name, std::vector<Address> addresses)
      : context_(context),
        feeds_(feeds),
        name_(std::move(name)),
        addresses_(std::move(addresses)) {}

  const std::string& name() const { return name_; }
  const std::vector<Address>& addresses() const { return addresses_; }
  std::list<SiteLink>& links() { return links_; }
  const std::list<SiteLink>& links() const { return links_; }
  SiteLink::State state() const;
  bool is_linked() const { return !addresses_.empty() && state() > SiteLink::State::down; }
  bool is_given_up() const { return context_.data.site().given_up().contains(name_); }
  bool is_awaited() const { return !addresses_.empty() && !is_given_up(); }
  bool is_awaited_and_linked() const { return is_awaited() && is_linked(); }
  // See SiteLink. A site that is loading its data counts as sending.
  bool is_sending() const;
  bool has_nothing_more() const;
  // True if the site refuses this node, but goes on receiving its writes.
  bool refuses_one_way() const;
  UnixMs clock() const { return context_.data.peers().clock(name_, context_.served); }
  const char* state_name() const;
  const FailingLink& failing() const { return failing_; }  // its error is unset while all is well
  std::int64_t skew_ms() const { return links_.empty() ? 0 : links_.front().skew_ms(); }
  unsigned protocol() const;  // the lowest version of its links; 0 if one is down
  // Returns the age of the oldest write that this site has and the other one lacks.
  std::int64_t lag_ms();
  std::uint64_t unsent_bytes();

  void tick();
  void watch();  // replaces tick() on a node that is not the primary
  // Updates the links. It must be called when the slots that this node serves have changed.
  void make_links();

 private:
  void ask_for_nodes();
  void take_nodes(const Address& from, const resp::Value& reply);
  void report_state();
  bool note_failure(SiteLink::State worst);

  SiteContext& context_;
  SiteFeeds& feeds_;
  const std::string name_;
  const std::vector<Address> addresses_;
  std::vector<SiteNode> nodes_;                                      // of the last reply
  std::map<std::pair<std::string, std::uint16_t>, Instant> listed_;  // when last, by address
  std::list<SiteLink> links_;

  std::list<SiteConnection> asked_;  // at most one for each address
  Address failed_;                   // where failure_ came from
  std::size_t turn_ = 0;
  Instant asks_at_{};
  std::string failure_;
  bool is_refused_ = false;
  Instant unrefused_at_ = context_.now();  // the last tick at which state() was not `refused`

  std::optional<SiteLink::State> reported_state_;
  bool is_skew_reported_ = false;
  FailingLink failing_{"site", "", name_, {}};
};

}  // namespace banyan::node
