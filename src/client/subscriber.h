// Subscriber: a permanent subscription to channels of one server. When the connection ends, it
// reconnects and subscribes to all channels again.
//
// Vocabulary   A *gap* is a time in which messages may have been missed.
// Invariants   A gap is reported when all channels are subscribed again. Data that is read after
//              the gap is therefore not older than the messages that follow.
//              A full memory can refuse a new subscription, but never ends one that has existed
//              (base/resubscription.h).
// Threads      Only the event loop's thread.
// Failure      None. It retries until it is destroyed, and error() returns why there is no
//              connection.
// Callbacks    They never run inside a call to this class, and must not destroy the Subscriber.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "client/link.h"

namespace banyan::client {

struct Message {
  enum class Kind : std::uint8_t { message, gap };
  Kind kind = Kind::message;
  std::string channel, text;
  std::string pattern;      // the pattern that matched, or empty if subscribed by name
  bool is_sharded = false;  // the message is from SSUBSCRIBE
};

class Subscriber final : private Link::Owner {
 public:
  enum class Way : std::uint8_t { channel, pattern, shard };
  using Where = std::function<std::optional<Address>()>;  // nullopt if it is not known now
  using OnMessage = std::function<void(const Message&)>;

  Subscriber(Loop& loop, const Login& login, Where where, OnMessage on_message);
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  // From now on, the Subscriber moves when `where` names another server, unless its current server
  // is still acceptable. This is needed because a replaced primary may be frozen or partitioned,
  // and never close the connection. A quiet connection is also tested with PING, and replaced if
  // the server stays silent.
  using IsAcceptable = std::function<bool(const Address&)>;
  void follow(IsAcceptable is_acceptable);

  // The callback runs whenever is_complete() becomes true.
  void set_on_complete(std::function<void()> on_complete) { on_complete_ = std::move(on_complete); }
  // The callback runs whenever an attempt to connect has made is_unreachable() true.
  void set_on_unreachable(std::function<void()> call) { on_unreachable_ = std::move(call); }
  // If this callback is set, a channel that the user may not access is dropped, and reported with
  // the server's error. Otherwise it is retried indefinitely, together with all other channels.
  using OnRefused =
      std::function<void(const std::pair<Way, std::string>& channel, const std::string& error)>;
  void set_on_refused(OnRefused on_refused) { on_refused_ = std::move(on_refused); }

  // `is_restored`: another process or connection has had the subscription until now.
  void add(Way way, const std::string& name, bool is_restored = false);
  void remove(Way way, const std::string& name);
  // Returns whether the connection is open and the server has confirmed every subscription.
  bool is_complete() const { return link_ != nullptr && link_->is_open() && unconfirmed_.empty(); }
  // The last attempt to connect has failed, and not because the server refused the login.
  bool is_unreachable() const { return is_unreachable_; }
  const std::string& error() const { return error_; }
  // Drops the connection and reconnects. Call this when the current server is no longer the right
  // one.
  void reconnect();

 private:
  using Channel = std::pair<Way, std::string>;

  void on_open(Link& link) override;
  void on_ended(Link& link, const Error& cause) override;
  void on_push(Link& link, const resp::Value& value) override;
  void connect();
  void try_later();
  void check_server();
  void test_connection();
  void send_command(const char* verb, const Channel& channel);
  void confirm();
  void on_error(const std::string& text);

  Loop& loop_;
  const Login login_;
  Where where_;
  OnMessage on_message_;
  std::function<void()> on_complete_, on_unreachable_;
  OnRefused on_refused_;
  IsAcceptable is_acceptable_;
  std::set<Channel> channels_;
  std::set<Channel> new_channels_;  // those that no server has confirmed yet
  std::unique_ptr<Link> link_;
  Address address_;                  // the address of `link_`
  std::optional<Address> moved_to_;  // where MOVED has redirected a sharded channel
  std::optional<Address> named_;     // what `where_` returned when `link_` was made
  TimerId retry_ = TimerId::none, check_timer_ = TimerId::none;
  std::deque<Channel> unconfirmed_;  // in the order in which they were sent
  Instant heard_{};                  // when `link_` was opened or last received something
  bool is_pinged_ = false;           // a PING is outstanding
  bool needs_exemption_ = false;     // the next connection asks for that of a resubscriber
  bool has_gap_ = false;
  bool is_unreachable_ = false;
  std::string error_;
};

}  // namespace banyan::client
