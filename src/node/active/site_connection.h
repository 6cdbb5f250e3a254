// SiteConnection: a connection to a node of another site, for ACTIVE PEER.
//
// Threads   The main worker's thread. Replies are delivered inside the gate.
// Failure   has_failed() returns true if the connection was refused or closed, or if a request has
//           had no reply for some seconds.
#pragma once

#include "client/transport/connection.h"
#include "data/store/transfer_memory.h"
#include "node/node.h"

namespace banyan::node {

class SiteConnection final : private client::ConnectionHandler {
 public:
  SiteConnection(Node& node, const Address& to);

  // `on_reply` must not destroy this connection. An error reply is not passed to it, but makes the
  // connection fail. Whoever keeps a reply must charge its memory.
  using OnReply = std::function<void(resp::Value)>;
  void ask(std::initializer_list<Bytes> words, const OnReply& on_reply, std::size_t times = 1);
  const Address& address() const { return address_; }
  std::size_t awaited() const { return connection_.awaited(); }

  void refuse(std::string cause) { failure_ = std::move(cause), is_refused_ = true; }
  bool has_failed();
  const std::string& failure() const { return failure_; }
  // True if the failure has a cause that will not go away by itself.
  bool is_refused() const { return is_refused_; }

 private:
  void on_failed(const Error& cause) override { end(cause.describe()); }
  void on_closed(const Error& cause) override;
  void around_read(const std::function<void()>& read) override;
  void end(std::string failure);
  void send(std::span<const Bytes> words, const OnReply& on_reply, std::size_t times);

  Node& node_;
  const Address address_;
  store::Charge incomplete_;  // for the reply that is arriving
  client::Connection connection_;
  Instant asked_at_{};
  std::string failure_;
  bool is_refused_ = false;
};

}  // namespace banyan::node
