// ZooKeeper: a session with the servers of a ZooKeeper, in its binary protocol.
//
// How it works  One server is used until it fails. The next one then continues the session, or
//               begins a new one if the session has expired. With a user, each connection begins
//               with digest authentication. ZooKeeper accepts any password, and then denies access
//               to nodes.
// Vocabulary    An *ephemeral* node is deleted when the session that created it ends.
// Threads       The event loop's thread.
// Failure       A refusal by the server is returned as a Code in the reply. Errc::closed: nothing
//               was sent; other errors: it may have been carried out. No text contains the
//               password.
// Callbacks     Never run inside a call.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/env.h"
#include "programs/dashboard/store/store_place.h"
#include "programs/dashboard/store/zookeeper_wire.h"

namespace banyan::dashboard {

class ZooKeeper final : private StreamHandler {
 public:
  using Code = zookeeper::Code;
  using Reply = zookeeper::Reply;
  using OnReply = std::move_only_function<void(Result<Reply> reply)>;

  // With a user, that user has all rights on a new node, and everybody else has `rights_of_others`.
  // Without a user, everybody has all rights.
  static constexpr std::int32_t kMayRead = 1, kMayCreate = 4, kAllRights = 31;
  struct Node {
    std::string path, data = {};
    bool is_ephemeral = false;
    std::int32_t rights_of_others = 0;
  };

  ZooKeeper(Loop& loop, StorePlace place);
  ~ZooKeeper();

  void create(const Node& node, OnReply on_reply);
  // Creates missing parents first, with the same rights. The topmost one is shared by deployments
  // with different users, so everybody may list it and create nodes in it.
  void create_with_parents(const Node& node, OnReply on_reply);
  void get(const std::string& path, OnReply on_reply);
  void exists(const std::string& path, OnReply on_reply);  // without the data
  void set(const std::string& path, Bytes data, std::int32_t version, OnReply on_reply);
  void remove(const std::string& path, std::int32_t version, OnReply on_reply);
  void list(const std::string& path, OnReply on_reply);

  std::int64_t session() const { return session_; }  // 0: there is none
  Instant ends_at() const { return ends_at_; }       // the earliest expiry of the session
  // Returns why a request has failed. Call it in the callback. `action` is a text such as "read
  // /banyan/shop".
  std::string describe(const Result<Reply>& reply, Bytes action) const;
  std::string name_server(Bytes cause) const;  // prefixes the current server's address
  // Whether a server has answered or failed yet. Until then, a request fails without a cause.
  bool has_tried() const { return is_open_ || !failures_.empty(); }

 private:
  using Type = zookeeper::Type;
  struct Waiting {
    Type type;
    std::int32_t number;
    std::size_t size;
    Instant sent;
    OnReply on_reply;
  };

  void connect();
  void disconnect(const std::string& why);
  void on_broken();
  void forget_session();
  void greet();
  void log_in();
  void tick();
  void ask(Type type, const std::string& body, OnReply on_reply);
  void send();
  void take(Bytes frame);
  void take_greeting(Bytes frame);
  void on_connected() override { greet(); }
  void on_connect_failed(const Error& cause) override { disconnect(cause.describe()); }
  void on_writable() override { send(); }
  void on_readable() override;
  std::string trouble() const;

  Loop& loop_;
  const StorePlace place_;
  std::size_t current_ = 0;
  std::unique_ptr<Stream> stream_;
  bool is_open_ = false;  // the session is confirmed on this connection
  std::string output_, input_;
  std::map<std::size_t, std::string> failures_;  // by server, since the last reply
  std::deque<Waiting> waiting_;
  std::int64_t session_ = 0;
  std::string session_password_;
  Duration timeout_{};
  Instant ends_at_{}, heard_{}, greeted_{}, served_{};
  std::int32_t last_number_ = 0;
  std::int64_t last_change_ = 0;  // the last zxid seen; a server must have reached it
  TimerId timer_ = TimerId::none;
};

// Whether the server has answered, and with this code.
inline bool has_code(const Result<ZooKeeper::Reply>& reply, ZooKeeper::Code code) {
  return reply && reply->code == code;
}

}  // namespace banyan::dashboard
