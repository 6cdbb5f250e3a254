// Handshake: what a replica and its primary say from the first PING until the primary has answered
// PSYNC. The commands have the same order as in Redis, because primaries and monitoring tools
// expect it. The handshake changes neither the data nor their position: it returns a *result*, on
// which ReplicaLink acts.
//
// Threads   None.
// Failure   A reply that ends the attempt is logged as the last action, and the result is Failed.
#pragma once

#include "protocols/replication/link_events.h"
#include "protocols/replication/safekeeping.h"

namespace banyan::replication {

class Handshake {
 public:
  // What the link knows when a reply arrives.
  struct Context {
    const LinkSettings& settings;  // the present ones, which may be newer than session()
    const Address& primary;
    const std::optional<Position>& position;
    bool may_resume;  // there is a position, and no write of the primary has failed
    const Safekeeping& safekeeping;
    Instant now;
  };

  // ---- Results.
  struct GoesOn {};
  struct Failed {
    std::string cause{};  // the primary's error, if it has sent one
  };
  // The reply to PSYNC ... FAILOVER ends this connection.
  struct HandOverEnded {
    bool is_refused = false;  // otherwise an earlier request had already succeeded
  };
  struct Resume {
    std::string replid;  // empty if the primary has named none
  };
  struct Copy {
    std::vector<Position> theirs;  // the ends of the primary's histories, the present one first
    bool is_ordered = false;       // an administrator has chosen these data
    std::string refusal{};         // not empty: the primary lacks PSYNC, and has replied this
  };
  using Result = std::variant<GoesOn, Failed, HandOverEnded, Resume, Copy>;

  // Begins an attempt. Its replies are matched to these settings.
  void prepare(LinkSettings settings) { session_ = std::move(settings); }
  void begin(link::Actions& out);  // when the connection is made
  Result on_reply(const std::string& line, const Context& node, link::Actions& out);
  // Whether PSYNC is to make the other node a primary.
  void set_hands_over(bool hands_over) {
    hand_over_ = hands_over ? HandOver::wanted : HandOver::no;
  }
  // The connection has ended while the reply to PSYNC was due.
  void on_unanswered();

  const LinkSettings& session() const { return session_; }
  LinkState step() const { return step_; }  // from ping_sent to psync_sent
  // The kind of primary, as far as its replies show it.
  enum class Product : std::uint8_t { banyan, redis, valkey, unknown };
  Product product() const { return product_; }

 private:
  Result on_ping_reply(const std::string& line, const Context& node, link::Actions& out);
  void note_product(Bytes reply);
  void send_step(LinkState step, const Context& node, link::Actions& out) const;
  void take_step(LinkState step, const Context& node, link::Actions& out);
  Result on_psync_reply(const std::string& line, const Context& node, link::Actions& out);

  LinkSettings session_;
  LinkState step_ = LinkState::ping_sent;
  Product product_ = Product::unknown;
  HandOver hand_over_ = HandOver::no;  // never more than `asked`
};

}  // namespace banyan::replication
