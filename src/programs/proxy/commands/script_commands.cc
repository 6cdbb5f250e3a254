#include "programs/proxy/commands/script_commands.h"

#include <array>
#include <memory>

#include "programs/proxy/core/forwarding.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// An EVALSHA that sends the script to the server if the server lacks it.
class ScriptCall final : public client::Answer {
 public:
  ScriptCall(PendingReply& pending, client::Router& router, client::Command command,
             SharedScript script)
      : pending_(pending),
        router_(router),
        command_(std::move(command)),
        script_(std::move(script)) {}

  void start() { router_.start(client::Command(command_), *this); }

  const client::Script* script() const override { return script_.get(); }
  void on_reply(Bytes reply) override {
    // A script that has run may itself return a NOSCRIPT error, with a different text.
    const bool is_missing =
        script_ != nullptr && reply.starts_with("-NOSCRIPT No matching script.");
    if (is_missing && pending_.is_awaited() && pending_.queue->is_last(pending_))
      return send_text();
    const std::unique_ptr<ScriptCall> self(this);
    pending_.on_reply(reply);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<ScriptCall> self(this);
    pending_.on_failure(failure);
  }

 private:
  // EVAL also works for a user who may not run SCRIPT LOAD.
  void send_text() {
    pending_.queue->hold_up_later_requests();
    const SharedScript script = std::exchange(script_, nullptr);
    const std::string request = std::exchange(command_.bytes, {});
    std::vector<Bytes> words;
    resp::RequestParser parser;
    (void)parser.parse(request, {.authenticated = true}, words);
    CHECK(words.size() >= 2);
    words[0] = equals_ignoring_case(words[0], "evalsha") ? "EVAL" : "EVAL_RO";
    words[1] = script->text;
    resp::append_command(command_.bytes, words);
    start();
  }

  PendingReply& pending_;
  client::Router& router_;
  client::Command command_;
  SharedScript script_;  // null once its text has been sent
};

// SCRIPT EXISTS. A script that the proxy knows and a server lacks is loaded, and exists if that
// succeeds: the proxy also remembers texts that do not compile.
class ExistsCall final : public client::Answer {
 public:
  ExistsCall(const Call& call, PendingReply& pending)
      : pending_(pending),
        router_(call.client.login().router()),
        scripts_(call.client.worker().scripts()),
        options_{.timeout = request_timeout(call.client.login()), .is_alone = true} {
    for (const Bytes digest : call.words().subspan(2))
      digests_.emplace_back(scripts_.find(digest) != nullptr ? digest : Bytes());
  }

  void on_reply(Bytes reply) override {
    if (reply_.empty()) {
      reply_ = reply;
      if (!reply.starts_with('*') || reply.size() != offset_of(digests_.size())) return end();
    } else if (reply.starts_with('$')) {
      reply_.replace(offset_of(next_ - 1), kYes.size(), kYes);
    }
    while (next_ < digests_.size() && pending_.is_awaited()) {
      const std::size_t index = next_++;
      if (reply_.compare(offset_of(index), kYes.size(), kYes) == 0) continue;
      // A SCRIPT FLUSH may have come since.
      if (const SharedScript script = scripts_.find(digests_[index])) {
        const std::array<Bytes, 3> load = {"SCRIPT", "LOAD", script->text};
        client::run_command(router_, load, options_, *this);
        return;
      }
    }
    end();
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<ExistsCall> self(this);
    pending_.on_failure(failure);
  }

 private:
  static constexpr Bytes kYes = ":1\r\n";

  std::size_t offset_of(std::size_t index) const {
    return reply_.find('\n') + 1 + index * kYes.size();
  }
  void end() {
    const std::unique_ptr<ExistsCall> self(this);
    pending_.on_reply(reply_);
  }

  PendingReply& pending_;
  client::Router& router_;
  const Scripts& scripts_;
  const client::CallOptions options_;  // for SCRIPT LOAD
  std::vector<std::string> digests_;   // empty where the proxy does not know the script
  std::size_t next_ = 0;               // an index into `digests_`
  std::string reply_;
};

void run_script_exists(const Call& call) {
  Client& client = call.client;
  const Request& request = call.request;
  PendingReply& pending = begin_server_call(client, request, request.raw.size());
  client::run_command(client.login().router(), request.facts, request.words,
                      call_options(client, request), *new ExistsCall(call, pending));
}

}  // namespace

void run_evalsha(const Call& call) {
  Client& client = call.client;
  const Request& request = call.request;
  client::Router& router = client.login().router();
  SharedScript script =
      request.words.size() < 3 ? nullptr : client.worker().scripts().find(request.words[1]);
  if (script == nullptr || !find_place(router, *request.facts, request.words))
    return forward(client, request);
  client::Command command =
      client::make_command(router, request.facts, request.words, call_options(client, request));
  PendingReply& pending = begin_server_call(client, request, request.raw.size());
  follow_write(client, pending, request.facts);
  (new ScriptCall(pending, router, std::move(command), std::move(script)))->start();
}

void run_eval(const Call& call) {
  if (call.words().size() > 1) call.client.worker().remember_script(call.words()[1]);
  forward(call.client, call.request);
}

void note_queued_script(const Call& call, Transaction& transaction) {
  const Words words = call.words();
  if (words.size() < 3) return;
  WorkerContext& worker = call.client.worker();
  const auto is = [&](Bytes name) { return equals_ignoring_case(words[0], name); };
  if (is("evalsha") || is("evalsha_ro")) {
    if (const SharedScript script = worker.scripts().find(words[1]))
      transaction.load_first(script->text);
  } else if (is("eval") || is("eval_ro")) {
    worker.remember_script(words[1]);
  } else if (is("script") && equals_ignoring_case(words[1], "load")) {
    worker.remember_script(words[2]);
  }
}

void run_script(const Call& call) {
  if (equals_ignoring_case(call.words()[1], "exists")) return run_script_exists(call);
  if (call.words().size() == 3 && equals_ignoring_case(call.words()[1], "load"))
    call.client.worker().remember_script(call.words()[2]);
  if (equals_ignoring_case(call.words()[1], "flush")) call.client.worker().forget_scripts();
  forward(call.client, call.request);
}

}  // namespace banyan::proxy
