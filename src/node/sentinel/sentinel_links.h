// SentinelLinks: the connections behind a Sentinel's links.
//
// Vocabulary   A link is one attempt to reach a peer; the next has the same id and a new
//              connection.
// Invariants   After disconnect() a link reports no more events.
// Threads      The main loop's.
// Failure      Closed: the peer cannot be reached, has closed the link, or sends invalid replies.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "client/transport/connection.h"
#include "protocols/sentinel/types.h"

namespace banyan::node {

class SentinelLinks {
 public:
  using OnEvent = std::function<void(const sentinel::Event&)>;
  SentinelLinks(Loop& loop, OnEvent on_event) : loop_(loop), on_event_(std::move(on_event)) {}

  void connect(const sentinel::Connect& action, const ConnectOptions& options);
  void disconnect(sentinel::LinkId id) { links_.erase(id); }
  void send(const sentinel::Send& action);
  // For the links that are being opened or wait for a reply.
  std::vector<sentinel::Unacknowledged> unacknowledged();

 private:
  struct Link final : client::ConnectionHandler {
    Link(SentinelLinks& links, sentinel::LinkId link, const Address& to,
         const ConnectOptions& options);
    void on_connected() override {
      const Address local = connection.local();
      owner.on_event_(sentinel::Connected{id, local.host, local.port});
    }
    void on_failed(const Error& cause) override {
      owner.close({.link = id,
                   .is_refused = cause.text() == "Connection refused",
                   .error = cause.describe()});
    }
    void on_closed(const Error& cause) override {
      owner.close({.link = id,
                   .is_orderly = cause.code() == Errc::closed,
                   .is_invalid = cause.code() == Errc::corrupt,
                   .error = cause.describe()});
    }
    // The core knows what it has asked.
    void on_push(const resp::Value& value) override { on_reply(value); }
    void on_reply(resp::Value value) { owner.on_event_(sentinel::Replied{id, std::move(value)}); }

    SentinelLinks& owner;
    const sentinel::LinkId id;
    client::Connection connection;
  };

  void close(const sentinel::Closed& event);

  Loop& loop_;
  OnEvent on_event_;
  std::map<sentinel::LinkId, std::unique_ptr<Link>> links_;
};

}  // namespace banyan::node
