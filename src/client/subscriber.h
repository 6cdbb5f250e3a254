// Subscriber: channels of one server that are listened to, for good: when the connection ends, a
// new one is made and everything subscribed again.
//
// Vocabulary   A *gap* is a time in which messages may have been missed.
// Invariants   A gap is told when all channels are subscribed again: what is read after it is not
//              older than the messages that follow.
// Threads      The loop's.
// Failure      None: it tries until it is destroyed. error() says why there is no connection.
// Callbacks    Never inside a call. Must not destroy the Subscriber.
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
  std::string pattern;      // by which it came; empty: by the channel's name
  bool is_sharded = false;  // of SSUBSCRIBE
};

class Subscriber final : private Link::Owner {
 public:
  enum class Way : std::uint8_t { channel, pattern, shard };
  using Where = std::function<std::optional<Address>()>;  // nullopt: not known now
  using OnMessage = std::function<void(const Message&)>;

  Subscriber(Loop& loop, const Login& login, Where where, OnMessage on_message);
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  // From now on it goes along when `where` names another server, unless its own one will do: a
  // replaced primary may be frozen or cut off, and never end the connection. A quiet connection
  // is also tested with PING, and replaced if the server stays silent.
  using WillDo = std::function<bool(const Address&)>;
  void follow(WillDo will_do);

  // Is called whenever is_complete() has become true.
  void set_on_complete(std::function<void()> on_complete) { on_complete_ = std::move(on_complete); }
  // Is called whenever an attempt to connect has made is_unreachable() true.
  void set_on_unreachable(std::function<void()> call) { on_unreachable_ = std::move(call); }
  // Set: a channel that this user may not have is given up, and told with the server's words. Not
  // set: it is tried again and again, with all others.
  using OnRefused =
      std::function<void(const std::pair<Way, std::string>& channel, const std::string& error)>;
  void set_on_refused(OnRefused on_refused) { on_refused_ = std::move(on_refused); }

  void add(Way way, const std::string& name);
  void remove(Way way, const std::string& name);
  // All that was added has been confirmed, and the connection stands.
  bool is_complete() const { return link_ != nullptr && link_->is_open() && unconfirmed_.empty(); }
  // The last attempt to connect has failed, and not because the server refused the login.
  bool is_unreachable() const { return is_unreachable_; }
  const std::string& error() const { return error_; }
  // The server that is listened to is no longer the right one.
  void start_anew();

 private:
  using Channel = std::pair<Way, std::string>;

  void on_open(Link& link) override;
  void on_ended(Link& link, const Error& cause) override;
  void on_push(Link& link, const resp::Value& value) override;
  void connect();
  void try_later();
  void look();
  void test_connection();
  void say(const char* verb, const Channel& channel);
  void confirm();

  Loop& loop_;
  const Login login_;
  Where where_;
  OnMessage on_message_;
  std::function<void()> on_complete_, on_unreachable_;
  OnRefused on_refused_;
  WillDo will_do_;
  std::set<Channel> channels_;
  std::unique_ptr<Link> link_;
  Address address_;                  // of `link_`
  std::optional<Address> moved_to_;  // where the server has said that a sharded channel is
  std::optional<Address> named_;     // by `where_`, when `link_` was made
  TimerId retry_ = TimerId::none, look_ = TimerId::none;
  std::deque<Channel> unconfirmed_;  // in the order in which they were sent
  Instant heard_{};                  // when `link_` was opened, or last brought something
  bool is_pinged_ = false;           // and the reply is still to come
  bool has_gap_ = false;
  bool is_unreachable_ = false;
  std::string error_;
};

}  // namespace banyan::client
