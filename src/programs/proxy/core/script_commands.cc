// EVAL, EVALSHA, SCRIPT LOAD.
#include <memory>

#include "programs/proxy/core/worker.h"
#include "resp/request_writer.h"

namespace banyan::proxy {

// EVALSHA, which gives a server the script if it lacks it.
class Session::ScriptCall final : public client::Answer {
 public:
  ScriptCall(PendingReply& pending, Worker& worker, Backend& backend, client::Command command,
             std::string digest)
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
  Worker& worker_;
  Backend& backend_;
  const client::Command command_;
  const std::string digest_;
  bool is_loading_ = false, was_loaded_ = false;
};

// Until a server is known to have the script, later requests wait: they must not overtake it.
void Session::evalsha(const Request& request) {
  // Without its keys, or with keys in several places, it goes nowhere.
  if (request.words.size() < 3 || !find_place(backend_->router, *request.facts, request.words))
    return forward(request);
  client::Command command = client::make_command(backend_->router, request.words, options(request));
  std::string digest = lower(request.words[1]);
  is_alone_ = !backend_->scripts.contains(digest);
  PendingReply& pending = begin_call(request, request.raw.size());
  follow_write(pending, request.facts);
  auto call = std::make_unique<ScriptCall>(pending, worker_, *backend_, std::move(command),
                                           std::move(digest));
  call.release()->start();
}

void Session::eval(const Request& request) {
  if (request.words.size() > 1) worker_.remember_script(request.words[1]);
  forward(request);
}

void Session::script(const Request& request) {
  if (request.words.size() == 3 && equals_ignoring_case(request.words[1], "load"))
    worker_.remember_script(request.words[2]);
  if (equals_ignoring_case(request.words[1], "flush")) {
    worker_.forget_scripts();
    backend_->scripts.clear();
  }
  forward(request);
}

}  // namespace banyan::proxy
