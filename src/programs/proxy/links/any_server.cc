#include "programs/proxy/links/any_server.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "client/alarm.h"

namespace banyan::proxy {

using client::Alarm, client::Answer, client::Command, client::Failure, client::Group,
    client::kAnywhere, client::Router;

namespace {

constexpr Duration kStallCheck = 100ms;

// This object destroys itself when the command has ended.
class AnyServerCall final : private Answer {
 public:
  AnyServerCall(Loop& loop, Router& router, Command command, Answer& answer)
      : loop_(loop),
        router_(router),
        command_(std::move(command)),
        answer_(answer),
        deadline_(loop.now() + command_.timeout),
        stall_check_(loop, [this] { check_stall(); }) {}

  void start() {
    group_ = router_.find_group(kAnywhere);
    ticket_ = router_.start(Command(command_), *this);
    stall_check_.ring_by(loop_.now() + kStallCheck);
  }

 private:
  void check_stall() {
    const Group* const best = router_.find_group(kAnywhere);
    if (best == group_ || best->primary == nullptr || best->primary->is_stalled() ||
        deadline_ < loop_.now() + kStallCheck)
      return stall_check_.ring_by(loop_.now() + kStallCheck);
    router_.cancel(ticket_);
    command_.timeout = deadline_ - loop_.now();
    start();
    router_.flush();
  }

  void on_reply(Bytes reply) override {
    const std::unique_ptr<AnyServerCall> self(this);
    answer_.on_reply(reply);
  }
  void on_failure(const Failure& failure) override {
    const std::unique_ptr<AnyServerCall> self(this);
    answer_.on_failure(failure);
  }

  Loop& loop_;
  Router& router_;
  Command command_;
  Answer& answer_;
  const Instant deadline_;
  Alarm stall_check_;
  const Group* group_ = nullptr;  // the best group when the command was started
  Router::Ticket ticket_;
};

}  // namespace

void ask_any_server(Loop& loop, Router& router, Command command, Answer& answer) {
  CHECK(command.is_readonly);
  if (is_ring(router))
    (new AnyServerCall(loop, router, std::move(command), answer))->start();
  else
    router.start(std::move(command), answer);
}

}  // namespace banyan::proxy
