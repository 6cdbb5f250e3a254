#include "programs/proxy/core/script_commands.h"

#include <memory>

#include "programs/proxy/core/forwarding.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// EVALSHA, which gives a server the script if it lacks it.
class ScriptCall final : public client::Answer {
 public:
  ScriptCall(PendingReply& pending, WorkerContext& worker, Backend& backend,
             client::Command command, std::string digest)
      : pending_(pending),
        worker_(worker),
        backend_(backend),
        command_(std::move(command)),
        digest_(std::move(digest)) {}

  void start() { backend_.router.start(client::Command(command_), *this); }

  void on_reply(Bytes reply) override {
    if (is_loading_) {
      is_loading_ = false;
      return start();
    }
    // A script that has run may answer NOSCRIPT, too, with words of its own.
    const bool is_missing = reply.starts_with("-NOSCRIPT No matching script.");
    const std::string* const text =
        is_missing && !was_loaded_ ? worker_.scripts().find(digest_) : nullptr;
    if (text == nullptr) {
      const std::unique_ptr<ScriptCall> self(this);
      if (!is_missing) backend_.scripts.insert(digest_);
      return pending_.on_reply(reply);
    }
    is_loading_ = was_loaded_ = true;
    client::Command load{.place = command_.place, .is_readonly = true, .timeout = command_.timeout};
    resp::append_command(load.bytes, {"SCRIPT", "LOAD", *text});
    backend_.router.start(std::move(load), *this);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<ScriptCall> self(this);
    pending_.on_failure(failure);
  }

 private:
  PendingReply& pending_;
  WorkerContext& worker_;
  Backend& backend_;
  const client::Command command_;
  const std::string digest_;
  bool is_loading_ = false, was_loaded_ = false;
};

}  // namespace

// Until a server is known to have the script, later requests wait: they must not overtake it.
void run_evalsha(const Call& call) {
  Client& client = call.client;
  const Request& request = call.request;
  Backend& backend = client.login().backend();
  // Without its keys, or with keys in several places, it goes nowhere.
  if (request.words.size() < 3 || !find_place(backend.router, *request.facts, request.words))
    return forward(client, request);
  client::Command command =
      client::make_command(backend.router, request.words, call_options(client, request));
  std::string digest = lower(request.words[1]);
  PendingReply& pending = begin_server_call(client, request, request.raw.size());
  if (!backend.scripts.contains(digest)) client.replies().hold_up_later_requests();
  follow_write(client, pending, request.facts);
  auto script_call = std::make_unique<ScriptCall>(pending, client.worker(), backend,
                                                  std::move(command), std::move(digest));
  script_call.release()->start();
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
    if (const std::string* const text = worker.scripts().find(words[1]))
      transaction.load_first(*text);
  } else if (is("eval") || is("eval_ro")) {
    worker.remember_script(words[1]);
  } else if (is("script") && equals_ignoring_case(words[1], "load")) {
    worker.remember_script(words[2]);
  }
}

void run_script(const Call& call) {
  if (call.words().size() == 3 && equals_ignoring_case(call.words()[1], "load"))
    call.client.worker().remember_script(call.words()[2]);
  if (equals_ignoring_case(call.words()[1], "flush")) {
    call.client.worker().forget_scripts();
    call.client.login().backend().scripts.clear();
  }
  forward(call.client, call.request);
}

}  // namespace banyan::proxy
