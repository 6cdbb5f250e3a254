// BusLinks: the sockets of the cluster bus, both the outgoing and the accepted ones.
//
// Vocabulary   An *inbound* link (protocols/cluster/events.h) was opened by the other node; it gets
//              its number here. A *frame* is one message as bytes. A *stranger* is a peer that has
//              not yet sent a message of a known node.
// Invariants   After disconnect() a link reports no more events. Each link buffers at most one
//              frame, and one of at most kStrangerFrameMax bytes for a stranger.
// Threads      The main loop's, but for figures().
// Failure      Closed: the peer cannot be reached, has closed the link, or sends something other
//              than frames. A frame with invalid content is ignored. On an inbound link both
//              are logged, at most once a minute; on another they are reported as Unreadable.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/env.h"
#include "node/logger.h"
#include "protocols/cluster/events.h"

namespace banyan::node {

class BusLinks {
 public:
  static constexpr std::size_t kMessageTypes = 11;
  struct Link final : StreamHandler {
    Link(BusLinks& links, cluster::LinkId link) : owner(links), id(link) {}
    void on_connected() override { owner.on_connected(*this); }
    void on_readable() override { owner.receive(*this); }
    void on_writable() override { flush(); }
    void on_connect_failed(const Error& cause) override {
      owner.close({.link = id,
                   .is_refused = cause.text() == "Connection refused",
                   .error = cause.describe()});
    }
    void flush();

    BusLinks& owner;
    const cluster::LinkId id;
    std::unique_ptr<Stream> stream{};
    cluster::NodeId peer{};  // none: a stranger
    bool unpacks = false;    // it has said so on this link
    UnixMs created = 0;
    std::string input{}, unsent{};
    std::string peer_host{}, local_host{};  // known from the first message on
  };
  using OnEvent = std::function<void(const cluster::Event&)>;
  using IsKnown = std::function<bool(const cluster::NodeId&)>;

  BusLinks(Loop& loop, Logger& logger, OnEvent on_event, IsKnown is_known)
      : loop_(loop),
        logger_(logger),
        on_event_(std::move(on_event)),
        is_known_(std::move(is_known)) {}

  void accept(std::unique_ptr<Stream> stream);
  void connect(const cluster::Connect& action, const ConnectOptions& options);
  void disconnect(cluster::LinkId id) { links_.erase(id); }
  void send(const cluster::Send& action);
  // While on, messages stay unsent.
  void hold_back(bool on);
  void close_all() { links_.clear(); }
  // Closes the link and reports it, as if the peer had closed it.
  void close(const cluster::Closed& event);
  // Closes inbound links of strangers that send nothing, and links with more than `unsent_max`
  // unsent bytes (0: no limit).
  void close_useless(std::size_t unsent_max);

  const std::map<cluster::LinkId, std::unique_ptr<Link>>& all() const { return links_; }
  // As counted by the last close_useless(). Any thread.
  struct Figures {
    std::atomic<std::size_t> links = 0, bytes = 0;
  };
  const Figures& figures() const { return figures_; }
  struct Counts {
    std::array<std::uint64_t, kMessageTypes> sent{}, received{};
    std::uint64_t over_limit = 0;  // links closed for what was unsent
  };
  Counts& counts() { return counts_; }
  // For tests: ignores messages of this type.
  void ignore(std::optional<cluster::MessageType> type) { ignored_ = type; }

 private:
  static constexpr std::size_t kStrangerFrameMax = 256 * 1024;

  void on_connected(Link& link);
  void receive(Link& link);
  // False if there is no complete frame, or no link any more.
  bool take_frame(Link& link);
  void report_rejected(const Link& link, Bytes why);  // may destroy the link

  Loop& loop_;
  Logger& logger_;
  OnEvent on_event_;
  IsKnown is_known_;
  std::map<cluster::LinkId, std::unique_ptr<Link>> links_;
  std::uint64_t last_inbound_ = 0;
  Instant next_review_{}, next_report_{};
  Counts counts_;
  Figures figures_;
  std::optional<cluster::MessageType> ignored_;
  bool holds_back_ = false;
};

}  // namespace banyan::node
