// Link: a connection that logs in to its server. Requests wait until the login has completed.
//
// Invariants   on_ended() is called at most once, and no other callback follows it.
// Threads      Only the event loop's thread.
// Failure      on_ended() reports failures. Errc::custom means that the server has refused the
//              login, so a retry would not help.
// Callbacks    They never run inside a call to this class. Each of them may destroy the link.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/request.h"

namespace banyan::client {

using Words = std::vector<std::string>;

// Parses "127.0.0.1:6381", "::1:6381" or ":6381". An empty host stands for the host of `from`.
std::optional<Address> parse_endpoint(Bytes text, const Address& from);

struct Login {
  std::string user, password, client_name;
  std::int64_t database = 0;
  int protocol = 2;
  bool asks_for_zone = false;
  bool is_encrypted = false;
  bool has_empty_password = false;  // the empty password is sent like any other
  Duration connect_timeout = 2s;
  ReplyBound reply_bound{};
  // The name by which servers recognise a tool (base/tools.h). Unlike `client_name`, which takes
  // precedence, it needs no permission, and a server may refuse it.
  std::string tool_name = {};

  // Returns the commands that a new connection sends first.
  std::vector<Words> greeting() const;
};

class Link final : private ConnectionHandler {
 public:
  class Owner {
   public:
    virtual void on_open(Link& link) = 0;
    virtual void on_ended(Link& link, const Error& cause) = 0;
    virtual void on_push(Link&, const resp::Value&) {}
    // Called when a link that was open is destroyed, for any reason. Unlike the other callbacks, it
    // can run inside a call.
    virtual void on_gone() {}

   protected:
    ~Owner() = default;
  };

  // The commands in `more` are sent after the greeting.
  Link(Loop& loop, const Address& to, const Login& login, Owner& owner,
       std::vector<Words> more = {});
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  void send(Request& request);
  // Withdraws a request that still waits for the login. Returns false if it has been sent.
  bool withdraw(const Request& request);
  // Sends a command whose replies arrive as pushes. Requires is_open().
  void send_quietly(const Words& words);
  // For an owner that manages its own requests instead of using a Router. Requires is_open().
  void send_raw(Bytes commands, std::size_t replies, RawRequest& request) {
    connection_->send_raw(commands, replies, request);
  }
  std::vector<Connection::Unanswered> take_raw() { return connection_->take_unanswered(); }
  // The server has lost its scripts, so each is loaded again before its next use.
  void forget_scripts() { scripts_.clear(); }
  void flush() { connection_->flush(); }

  bool is_open() const { return is_open_; }
  bool was_open() const { return was_open_; }
  // Returns whether the server has ended the connection without having sent anything.
  bool is_hung_up() const { return is_hung_up_; }
  // Returns whether nothing has arrived for `length`, although the server should have responded.
  bool is_silent(Duration length) const;
  bool is_owed_replies() const { return connection_->awaited() > 0; }
  // The server's CLIENT ID, once a resumable command has been sent. It is 0 if it is not known.
  std::int64_t client_id() const { return client_id_.value_or(0); }
  // The server's run ID, once a command with a cursor has been answered. Empty if it is not known.
  Bytes run_id() const { return run_id_ ? Bytes(*run_id_) : Bytes(); }
  const std::string& zone() const { return zone_; }  // as reported; may be empty
  Stream* stream() { return connection_->stream(); }

  // The number of requests whose reply is still awaited.
  std::size_t live = 0;

  struct Lost {
    Request* request;
    bool was_sent;
  };
  // Removes and returns all unanswered requests, in order. Call this when the link has ended or is
  // being abandoned.
  std::vector<Lost> take_requests();

 private:
  void on_connected() override;
  void on_failed(const Error& cause) override { end(cause); }
  void on_closed(const Error& cause) override {
    is_hung_up_ = !connection_->has_received();
    end(cause);
  }
  void on_push(const resp::Value& value) override { owner_.on_push(*this, value); }
  void on_greeted(const std::string& name, const resp::Value& reply);
  void limit_connecting(Duration timeout);
  void open();
  void give_tool_name();
  void end(const Error& cause);
  void set_mode(bool reads_replica);
  void set_caching(Caching caching);
  void load(const Script* script);
  void ask_for_id();
  void ask_for_run_id();
  void ask_for_receipt(Bytes command);

  Loop& loop_;
  Owner& owner_;
  std::vector<Words> greeting_;
  Words naming_;                // the command that gives the name of a tool, if there is one
  std::size_t unanswered_ = 0;  // greeting commands without a reply yet
  std::vector<Request*> waiting_;
  bool is_open_ = false, was_open_ = false, is_hung_up_ = false;
  bool reads_replica_ = false;  // READONLY is in effect, so replies may come from a replica
  bool refuses_receipts_ = false;
  std::string zone_;
  std::set<std::uint64_t> scripts_;        // the scripts that this connection has loaded
  std::optional<std::int64_t> client_id_;  // nullopt until it is requested
  std::optional<std::string> run_id_;      // nullopt until it is requested
  TimerId deadline_ = TimerId::none;       // for connecting and for the greeting
  std::unique_ptr<Connection> connection_;
};

}  // namespace banyan::client
