// Session: a client of the proxy. Cuts what it sends into requests, hands them to the Router of its
// pool, and writes the replies in the order of the requests.
//
// Vocabulary   A request that goes *alone* starts when all earlier ones are answered, and holds up
//              the later ones: what waits at a server, and what changes the session.
// Invariants   One reply for each request, in their order. A session without requests holds no
//              buffers. It takes at most 64 requests or 64 KiB a turn, and none with 1,024 requests
//              or 1 MiB under way, or 256 KiB of replies that the client does not take.
// Threads      The loop's.
// Failure      Errors of servers and of the way to them are replies. A protocol error ends it.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "base/env.h"
#include "client/command_facts.h"
#include "client/run_command.h"
#include "programs/proxy/core/backends.h"
#include "programs/proxy/core/channels.h"
#include "programs/proxy/core/client_facts.h"
#include "programs/proxy/core/guard.h"
#include "programs/proxy/core/held_input.h"
#include "programs/proxy/core/pending_reply.h"
#include "resp/request_parser.h"

namespace banyan::proxy {

class Worker;
class Transaction;

class Session final : private StreamHandler, public ChannelClient, private client::Tracker {
 public:
  using Words = std::span<const Bytes>;
  struct OwnEntry;

  Session(Worker& worker, Backends& pool, std::unique_ptr<Stream> stream, std::uint64_t id);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // At the end of a turn: with input that has waited, and with replies that have come.
  void go_on();
  void send();
  void close();
  bool is_open() const { return stream_ != nullptr; }

  // ---- When its pool gets other servers (Backends::change): before, after, and until it is there.
  bool is_of(const Backends& pool) const { return &pool_ == &pool; }
  std::set<Channels::Channel> leave_servers();
  void join_servers(std::int64_t database_before, std::set<Channels::Channel> channels);
  void follow_pool();

  // ---- When another process takes its place (session_handover.cc).
  bool may_leave() const;
  bool is_encrypted() const { return is_open() && stream_->is_encrypted(); }
  bool has_to_wait() const { return is_stopped_; }  // with a request
  std::string describe_for_successor() const;
  std::unique_ptr<Stream> leave();
  void resume(Words words);

  void settle(PendingReply& reply, Bytes bytes);
  const ClientFacts& facts() const { return facts_; }
  std::string address() const;
  std::string local_address() const;
  std::string describe() const;  // as a line of CLIENT LIST
  Bytes user() const;
  // Other users count from now on; `by` is the client that wants it so.
  void follow_users(const users::Users& users, std::uint64_t by);
  bool is_subscriber() const { return !channels_.empty(); }
  void end_later() override;
  bool unblock(bool is_error);  // false: it does not wait at a server
  void deliver(const client::Message& message) override;
  void forget_channels(std::span<const Channels::Channel> forgotten) override;

  std::size_t index = 0;      // among the worker's
  bool is_scheduled = false;  // for go_on()
  bool has_replies = false;   // for send()

 private:
  enum class ReplyMode : std::uint8_t { on, off, skip };
  // Of a request; `raw` is how it came, or empty.
  struct Request {
    Words words;
    Bytes raw;
    const client::CommandFacts* facts;
  };
  using OwnCommand = void (Session::*)(const Request&);
  static const OwnEntry* find_own(Bytes name);

  // ---- Bytes (session_io.cc).
  void on_readable() override;
  void on_writable() override { send(); }
  bool may_read() const;
  void end_input(bool is_broken);
  bool is_blocked() const { return first_ != nullptr && first_->ticket.request != nullptr; }
  void take(Bytes& input);
  bool may_take() const;
  bool may_move() const;
  void stop(bool comes_again);
  void listen(bool on);
  void refuse(const std::string& protocol_error);
  PendingReply& enqueue(std::size_t request_bytes);
  PendingReply& begin(std::size_t request_bytes);
  PendingReply& begin_call(const Request& request, std::size_t request_bytes);  // for a server
  void release_first();
  void append(Bytes reply);
  std::size_t unsent() const { return output_.size() - sent_ + settled_bytes_; }
  void note_unsent();

  // ---- Requests (session_io.cc). False: not yet, and it is parsed again later.
  bool run(const Request& request);
  bool run_other(const Request& request);
  std::string find_obstacle(const Request& request, const OwnEntry* own) const;
  void update_way();
  bool is_way_free() const;
  void forward(const Request& request);
  bool answer_from_memory(const Request& request);
  void forward_alone(const Request& request);
  Duration request_timeout() const;
  client::CallOptions options(const Request& request) const;
  // Until it is answered, and a replica has it, the client reads from the primary.
  void follow_write(PendingReply& reply, const client::CommandFacts* facts);
  void end_write();

  // ---- Requests that are timed or guarded (watched_requests.cc).
  bool admit(const Request& request);
  void watch(PendingReply& reply, const Request& request);
  bool look_at(PendingReply& reply, Bytes bytes);

  // ---- What the proxy answers itself (own_commands.cc).
  void reply(Bytes encoded);
  void reply_ok() { reply("+OK\r\n"); }
  void reply_error(Bytes text);
  void reply_arity(Bytes name);
  void reply_bulk(Bytes text);
  void reply_null();
  void reply_help(std::span<const char* const> lines);
  void ping(const Request& request);
  void echo(const Request& request);
  void quit(const Request& request);
  void info(const Request& request);
  void refuse_cluster(const Request& request);
  void refuse_here(const Request& request);
  void slowlog(const Request& request);  // slowlog_command.cc
  void proxy(const Request& request);    // proxy_command.cc

  // ---- Which server connections it uses (access_commands.cc).
  class Entrance;
  void hello(const Request& request);
  void auth(const Request& request);
  void select(const Request& request);
  void reset(const Request& request);
  std::string log_in(Bytes user, Bytes password, Access& access);
  void change_access(const Access& access, std::string text, bool is_login);
  void enter(const Access& access);
  std::string hello_text(int protocol) const;

  // ---- Users of a file, and those of the servers (acl_commands.cc).
  class Permit;
  void run_if_permitted(OwnCommand own, const Request& request);
  bool needs_login() const;
  bool log_in_as(Bytes name, Bytes password);
  void acl(const Request& request);
  void load_users();

  // ---- Transactions (transaction_commands.cc), scripts (script_commands.cc).
  class Block;
  class Watch;
  class ScriptCall;
  void multi(const Request& request);
  void queue(const Request& request);
  void exec(const Request& request);
  void discard(const Request& request);
  void watch(const Request& request);
  void unwatch(const Request& request);
  bool is_watching() const { return watch_ != client::SessionId::none; }
  void forget_watch();
  void eval(const Request& request);
  void evalsha(const Request& request);
  void script(const Request& request);

  // ---- Channels (channel_commands.cc).
  void subscribe(const Request& request);
  void unsubscribe(const Request& request);
  void forget_channels();
  std::size_t count_channels(Channels::Way way) const;
  void add_channel_reply(std::string& out, Bytes verb, const std::string* channel,
                         Channels::Way way) const;

  // ---- Client-side caching (tracking_commands.cc).
  void track(Words words);
  void cache_next(Words words);
  void on_changed(const resp::Value& invalidation) override;
  void on_forgotten() override;
  void push_invalidation(Bytes push);

  // ---- What is known of clients (client_commands.cc).
  void client(const Request& request);
  void reply_bad_name(Bytes what);
  void set_client_fact(Words words);
  void set_reply_mode(Bytes mode);
  void set_durability(Words words);
  void read_after(const Request& request);
  void list_clients(Words words);
  void kill_clients(Words words);
  void unblock_client(Words words);

  Worker& worker_;
  Backends& pool_;
  std::unique_ptr<Stream> stream_;  // null: it has ended
  Backend* backend_;
  Access access_;
  ClientFacts facts_;

  resp::RequestParser parser_;
  HeldInput held_;  // input that is no whole request, or has to wait
  std::string output_;
  std::size_t sent_ = 0;  // of output_
  PendingReply* first_ = nullptr;
  PendingReply* last_ = nullptr;
  std::size_t pending_ = 0, pending_bytes_ = 0;
  std::size_t settled_bytes_ = 0;  // of replies that wait for earlier ones
  std::uint64_t detours_ = 0;      // of the Router, when the first of them began
  std::size_t writes_ = 0;         // under way, for a client that reads its own
  Instant written_at_{};           // the last of them was answered before this moment

  std::unique_ptr<Transaction> transaction_;  // between MULTI and EXEC
  std::unique_ptr<Guard> guard_;              // null: nothing is limited
  client::SessionId watch_ = client::SessionId::none;
  client::Place watch_place_ = client::kAnywhere;
  bool begins_watch_ = false;    // WATCH is under way
  bool has_lost_watch_ = false;  // with its server connection: EXEC fails
  std::set<Channels::Channel> channels_;

  bool is_logged_in_;
  bool is_plain_ = false;    // nothing stands between its requests and the Router
  bool is_watched_ = false;  // its requests are timed, or guarded
  bool is_alone_ = false;    // a request that holds up the others is under way
  bool is_stopped_ = false;  // input waits for something else than more input
  bool is_listening_ = true, has_input_ended_ = false, is_output_full_ = false;
  bool is_admitted_ = false;  // the guard has let the request in that comes next
  bool ends_ = false;         // when all is sent
  bool is_overdue_ = false;   // too much is held for the client: it ends
  ReplyMode replies_ = ReplyMode::on;
  client::Caching caching_ = client::Caching::as_usual;  // of the next command, or transaction
};

}  // namespace banyan::proxy
