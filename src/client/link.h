// Link: a connection on which its client is logged in. Requests that come earlier wait.
//
// Invariants   on_ended() comes at most once, and nothing after it.
// Threads      The loop's.
// Failure      on_ended(). Errc::custom: the server refuses the login: trying again is of no use.
// Callbacks    Never run inside a call of this class. Each of them may destroy the link.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/request.h"

namespace banyan::client {

using Words = std::vector<std::string>;

// "127.0.0.1:6381", "::1:6381", ":6381" for the host that says it.
std::optional<Address> parse_endpoint(Bytes text, const Address& from);

struct Login {
  std::string user, password, client_name;
  std::int64_t database = 0;
  int protocol = 2;
  bool asks_for_zone = false;
  bool is_encrypted = false;
  bool has_empty_password = false;  // it is sent like any other
  Duration connect_timeout = 2s;
  ReplyBound reply_bound{};

  // What a new connection says first.
  std::vector<Words> greeting() const;
};

class Link final : private ConnectionHandler {
 public:
  class Owner {
   public:
    virtual void on_open(Link& link) = 0;
    virtual void on_ended(Link& link, const Error& cause) = 0;
    virtual void on_push(Link&, const resp::Value&) {}
    // An open link is gone, for whatever reason; also inside a call.
    virtual void on_gone() {}

   protected:
    ~Owner() = default;
  };

  // `more` is said after the greeting.
  Link(Loop& loop, const Address& to, const Login& login, Owner& owner,
       std::vector<Words> more = {});
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  void send(Request& request);
  // Takes one back that still waits for the login. False: it has been sent.
  bool withdraw(const Request& request);
  // For commands that are answered by pushes. Requires: is_open().
  void send_quietly(const Words& words);
  // For an owner that has its own requests in place of a Router's. Requires: is_open().
  void send_raw(Bytes commands, std::size_t replies, RawRequest& request) {
    connection_->send_raw(commands, replies, request);
  }
  std::vector<Connection::Unanswered> take_raw() { return connection_->take_unanswered(); }
  // The server has lost its scripts, so each is loaded again before its next use.
  void forget_scripts() { scripts_.clear(); }
  void flush() { connection_->flush(); }

  bool is_open() const { return is_open_; }
  bool was_open() const { return was_open_; }
  // Nothing has come for so long, though something is owed.
  bool is_silent(Duration length) const;
  bool is_owed_replies() const { return connection_->awaited() > 0; }
  // The server's CLIENT ID, once a patient command has been sent. It is 0 if it is not known.
  std::int64_t client_id() const { return client_id_.value_or(0); }
  // The server's run ID, once a command with a cursor has been answered. Empty if it is not known.
  Bytes run_id() const { return run_id_ ? Bytes(*run_id_) : Bytes(); }
  const std::string& zone() const { return zone_; }  // as the server says; may be empty
  Stream* stream() { return connection_->stream(); }

  // Requests whose answer is waited for.
  std::size_t live = 0;

  struct Lost {
    Request* request;
    bool was_sent;
  };
  // All that have no answer, in their order, when the link has ended or is given up.
  std::vector<Lost> take_requests();

 private:
  void on_connected() override;
  void on_failed(const Error& cause) override { end(cause); }
  void on_closed(const Error& cause) override { end(cause); }
  void on_push(const resp::Value& value) override { owner_.on_push(*this, value); }
  void on_greeted(const std::string& name, const resp::Value& reply);
  void limit_connecting(Duration timeout);
  void open();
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
  std::size_t unanswered_ = 0;  // of the greeting
  std::vector<Request*> waiting_;
  bool is_open_ = false, was_open_ = false;
  bool reads_replica_ = false;  // the server's replies may be those of a replica: READONLY
  bool refuses_receipts_ = false;
  std::string zone_;
  std::set<std::uint64_t> scripts_;        // that this connection has loaded
  std::optional<std::int64_t> client_id_;  // none until it is asked for
  std::optional<std::string> run_id_;      // the same
  TimerId deadline_ = TimerId::none;       // of connecting and the greeting
  std::unique_ptr<Connection> connection_;
};

}  // namespace banyan::client
