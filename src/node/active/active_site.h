// ActiveSite: this node as a part of one of several sites that all take writes (active-site). As a
// primary it exchanges writes with the other sites. As a replica it reads in its primary's stream
// what that one knows of them, and goes on from there when it is promoted.
//
// Threads   The main worker's, inside the gate; or any worker's that is alone on the node.
// Failure   Clients never wait for another site.
#pragma once

#include "node/active/key_uses.h"
#include "node/active/site_check.h"
#include "node/active/slot_senders.h"
#include "node/log/acknowledgements.h"

namespace banyan::node {

// The slots of a cluster node.
struct SiteSlots {
  active::Slots owned, served;
  active::Slots importing;
  friend bool operator==(const SiteSlots&, const SiteSlots&) = default;
};

class ActiveSite {
 public:
  explicit ActiveSite(Node& node) : node_(node), acknowledgements_(node) {}

  void prepare();                  // when the workers exist, before data are loaded
  void use_pages(MakePages make);  // then too; otherwise the journal stays in memory
  void start();                    // when they are loaded
  void on_role();
  void on_settings();
  bool on_turn();  // true if there is more to do at once
  void tick();

  bool is_on() const { return context_ != nullptr; }  // active-site is set
  bool leads() const { return leads_; }
  std::shared_ptr<active::SavedSite> state_for_snapshot();  // null unless is_on()

  // ---- For the driver of a cluster.
  void set_nodes(std::function<std::vector<SiteNode>()> nodes) { nodes_ = std::move(nodes); }
  void set_slots(SiteSlots slots, bool is_primary);
  Result<> check_export();  // fails if export_slots() would take too long
  std::string export_slots(const active::Slots& slots);
  Result<> import_slots(Bytes state, const active::Slots& slots);  // alone on the node
  void forget_slots(const active::Slots& slots);  // their keys are about to be deleted

  // ---- For commands (active_operation.cc).
  std::string info();
  // All sites have all writes of each other, as far as this one knows.
  bool is_in_step();
  SiteData& data() { return context_->data; }
  std::list<SitePeer>& peers() { return peers_; }
  // What the other sites have of our log, and the clients that wait for it.
  Acknowledgements& acknowledgements() { return acknowledgements_; }
  void verify(const DeferredReply& client, Bytes site);  // `site`: empty if there is only one
  Result<> give_up(Bytes site);
  Result<> move_home(const std::string& pattern, const std::string& site);  // empty: no home
  // ACTIVE PEER (active_requests.cc).
  void serve(const DeferredReply& client, std::span<const std::string> words);

 private:
  void set_leading(bool leads);
  void read_log();
  void make_peers();
  void apply_site_number();
  void on_names_of(const std::string& site, bool are_the_same);
  void write_slots();
  void apply_homes();
  bool is_alone() const;
  void advance_kept();
  active::Peers::Limit journal_limit();
  bool maintain();
  void acknowledge();

  Result<std::string> tell_nodes(std::span<const std::string> words);
  Result<std::string> begin_feed(std::uint64_t client, std::span<const std::string> words);
  void send_copy(const DeferredReply& client, std::span<const std::string> words);
  std::vector<std::string> make_copy(std::uint64_t client, const active::Slots& slots,
                                     Bytes digests);
  Result<active::Standing> admit(std::span<const std::string> words);
  void welcome(const std::string& site);

  Node& node_;
  std::unique_ptr<SiteContext> context_;
  std::optional<SiteFeeds> feeds_;
  std::optional<SlotSenders> senders_;
  std::optional<KeyUses> uses_;
  std::list<SitePeer> peers_;
  // While this node does not lead, the peers are here. They have no links, but keep track of the
  // nodes of their sites, so that it finds them after a promotion.
  std::list<SitePeer> watched_peers_;
  std::set<std::string> unconfirmed_;  // the sites that may have another list of sites
  std::optional<SiteCheck> check_;
  Acknowledgements acknowledgements_;
  std::function<std::vector<SiteNode>()> nodes_;
  SiteSlots slots_{active::Slots::all(), active::Slots::all(), {}};

  bool has_started_ = false, leads_ = false, is_maintaining_ = false;
  bool is_reading_ = false;  // a replica has more of its log to read
  std::uint64_t generation_ = 0, acknowledged_version_ = 0;
  active::HomeMoves applied_moves_;
  // What the site had at offsets that not all replicas have acknowledged.
  std::deque<std::pair<log::Offset, active::Progress>> unkept_;
};

}  // namespace banyan::node
