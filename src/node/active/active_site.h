// ActiveSite: this node's part in one of several sites that all accept writes (active-site). As a
// primary, the node exchanges writes with the other sites. As a replica, it learns from the
// replication stream what its primary knows about them, and resumes from there if it is promoted.
//
// Threads   The main worker's thread, inside the gate, or any worker that is alone on the node.
// Failure   Clients wait for another site only after a start or a promotion (catch_up.h).
#pragma once

#include "node/active/catch_up.h"
#include "node/active/expiry_horizon.h"
#include "node/active/key_uses.h"
#include "node/active/repair_pace.h"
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

// The first of these homes that matches a key is its home. Longer patterns come first, and the
// order of the settings is ignored, because it may differ between sites.
std::vector<config::ActiveSite::Home> homes_in_order(const config::ActiveSite& settings);

class ActiveSite {
 public:
  explicit ActiveSite(Node& node) : node_(node), acknowledgements_(node) {}

  void prepare();  // call after the workers exist, before the data are loaded
  // Call this at the same point. Otherwise the journal stays in memory.
  void use_pages(MakePages make);
  void start();  // call after the data are loaded
  void on_role();
  void on_settings();
  bool on_turn();  // returns true if more work is ready
  void tick();

  bool is_on() const { return context_ != nullptr; }  // true if active-site is set
  bool leads() const { return leads_; }
  std::shared_ptr<active::SavedSite> state_for_snapshot();  // null unless is_on()

  // ---- For the driver of a cluster.
  void set_nodes(std::function<std::vector<SiteNode>()> nodes) { nodes_ = std::move(nodes); }
  void set_slots(SiteSlots slots, bool is_primary);
  Result<> check_export();  // fails if export_slots() would take too long
  std::string export_slots(const active::Slots& slots);
  // The caller is alone on the node.
  Result<> import_slots(Bytes state, const active::Slots& slots);
  // Call this before the keys of these slots are deleted.
  void forget_slots(const active::Slots& slots);

  // ---- For commands (active_operation.cc).
  std::string info();
  // Returns true if, as far as this node knows, every site has all writes of the others.
  bool is_in_step();
  SiteData& data() { return context_->data; }
  std::list<SitePeer>& peers() { return peers_; }
  // Tracks how much of our log the other sites have, and the clients that are waiting for them.
  Acknowledgements& acknowledgements() { return acknowledgements_; }
  // Another site has all present writes to the keys once it has reached the needed offset of our
  // log.
  struct Delivery {
    log::Offset needed, reached;
  };
  Result<Delivery> delivery_to(const std::string& site, unsigned database,
                               std::span<const std::string> keys);
  // `site` may be empty if there is only one other site.
  void verify(const DeferredReply& client, Bytes site);
  Result<> give_up(Bytes site);
  // An empty `site` removes the home.
  Result<> move_home(const std::string& pattern, const std::string& site);
  // Fails if clients should use another site because this one is refused (catch_up.h).
  Result<> judge_refusals() { return leads_ ? catch_up_->judge_refusals(peers_) : Result<>(); }

  // ---- For a shutdown (active_operation.cc). The first is called when writes have been paused.
  void mark_last_writes();
  bool do_sites_lag();  // true if a site that can still receive those writes lacks some
  void report_lagging_sites();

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
  void apply_wait(const dispatch::SiteWait& wait);
  bool is_alone() const;
  void follow_clocks();
  void advance_kept();
  active::Peers::Limit journal_limit();
  bool maintain();
  void acknowledge();
  bool lacks_last_writes(const SitePeer& peer);

  Result<std::string> describe_nodes(std::span<const std::string> words);
  Result<std::string> begin_feed(std::uint64_t client, std::span<const std::string> words);
  void send_copy(const DeferredReply& client, std::span<const std::string> words);
  active::Plan plan_for(const std::string& site, const active::Standing& asking);
  bool is_turn_of(const std::string& site, const active::Progress& has);
  active::Slots send_piece(const DeferredReply& client, const active::Slots& slots,
                           const active::Standing& asking);
  Result<active::Standing> admit(std::span<const std::string> words);
  void note_protocols();

  Node& node_;
  std::unique_ptr<SiteContext> context_;
  std::optional<SiteFeeds> feeds_;
  std::optional<SlotSenders> senders_;
  std::optional<KeyUses> uses_;
  std::optional<CatchUp> catch_up_;
  std::optional<ExpiryHorizon> horizon_;  // of a primary
  struct Copier {
    active::Progress has;
    Instant until;
  };
  std::map<std::string, Copier> copiers_;  // the sites that have recently asked for a copy
  std::list<SitePeer> peers_;
  // While this node is not the primary, its peers are kept in this list. They have no links, but
  // track the nodes of their sites, so that this node can find them after a promotion.
  std::list<SitePeer> watched_peers_;
  std::set<std::string> unconfirmed_;  // sites that may have a different list of sites
  std::optional<SiteCheck> check_;
  RepairPace repair_pace_;
  Acknowledgements acknowledgements_;
  std::function<std::vector<SiteNode>()> nodes_;
  SiteSlots slots_{active::Slots::all(), active::Slots::all(), {}};

  bool has_started_ = false, leads_ = false, is_maintaining_ = false;
  bool has_met_all_ = false;  // as a primary, this node has once had the writes of all sites
  bool is_reading_ = false;   // a replica has more of its log to read
  std::uint64_t generation_ = 0, acknowledged_version_ = 0;
  active::HomeMoves applied_moves_;
  active::Progress last_writes_;  // what this site had when a shutdown began
  // The site's progress at each log offset that not all replicas have acknowledged yet.
  std::deque<std::pair<log::Offset, active::Progress>> unkept_;
};

}  // namespace banyan::node
