// ZooKeeper: a session with the servers of a ZooKeeper, in its binary protocol.
//
// How it works  One server is used until it fails; then the next one continues the session, or
//               begins another if that has ended.
// Vocabulary    An *ephemeral* node goes with the session that has made it.
// Threads       The loop's.
// Failure       What the server refuses is a Code in the reply. Errc::closed: nothing was sent;
//               other errors: it may have been carried out.
// Callbacks     Never run inside a call.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/env.h"

namespace banyan::dashboard {

class ZooKeeper final : private StreamHandler {
 public:
  enum class Code : std::int32_t { ok = 0, no_node = -101, bad_version = -103, node_exists = -110 };
  struct Reply {
    Code code = Code::ok;
    std::string data = {};
    std::int32_t version = 0;  // of the data
    std::int64_t owner = 0;    // the session of an ephemeral node
    std::vector<std::string> children = {};
  };
  using OnReply = std::move_only_function<void(Result<Reply> reply)>;

  // Requires: `servers` is not empty.
  ZooKeeper(Loop& loop, std::vector<Address> servers);
  ~ZooKeeper();

  void create(const std::string& path, Bytes data, bool is_ephemeral, OnReply on_reply);
  void get(const std::string& path, OnReply on_reply);
  void exists(const std::string& path, OnReply on_reply);  // without the data
  void set(const std::string& path, Bytes data, std::int32_t version, OnReply on_reply);
  void remove(const std::string& path, std::int32_t version, OnReply on_reply);
  void list(const std::string& path, OnReply on_reply);

  std::int64_t session() const { return session_; }  // 0: there is none
  Instant ends_at() const { return ends_at_; }       // not before, as the servers count
  const std::string& trouble() const { return trouble_; }

 private:
  enum class Type : std::int32_t {
    create = 1,
    remove = 2,
    exists = 3,
    get = 4,
    set = 5,
    list = 8,
    ping = 11,
  };
  struct Waiting {
    Type type;
    Instant sent;
    OnReply on_reply;
  };

  void connect();
  void disconnect(const std::string& why);
  void greet();
  void tick();
  void ask(Type type, const std::string& body, OnReply on_reply);
  void send();
  void take(Bytes frame);
  void take_greeting(Bytes frame);
  void on_connected() override { greet(); }
  void on_connect_failed(const Error& cause) override { disconnect(cause.describe()); }
  void on_writable() override { send(); }
  void on_readable() override;

  Loop& loop_;
  const std::vector<Address> servers_;
  std::size_t current_ = 0;
  std::unique_ptr<Stream> stream_;
  bool is_open_ = false;  // the session is confirmed on this connection
  std::string output_, input_, trouble_ = "ZooKeeper has not answered yet";
  std::deque<Waiting> waiting_;
  std::int64_t session_ = 0;
  std::string password_ = std::string(16, '\0');
  Duration timeout_{};
  Instant ends_at_{}, heard_{}, greeted_{};
  std::int32_t last_number_ = 0;
  std::int64_t last_change_ = 0;  // that was seen: a server that lags behind it is no use
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard
