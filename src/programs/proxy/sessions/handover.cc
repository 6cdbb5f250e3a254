// The functions with which a Proxy and its Workers hand their clients over to a successor process,
// or receive the clients of a predecessor.
#include <algorithm>

#include "base/number.h"
#include "programs/proxy/commands/blocking_commands.h"
#include "programs/proxy/sessions/proxy.h"
#include "programs/proxy/sessions/session.h"
#include "programs/proxy/sessions/session_handover.h"

namespace banyan::proxy {
namespace {

constexpr Duration kPollInterval = 1ms, kSlowPollInterval = 1s;
constexpr int kIdleClientsPerPoll =
    50;  // the other idle clients are still served here, so they can wait

}  // namespace

void Proxy::hand_over(OnLeaving on_leaving, Task on_end) {
  stop_listening();
  struct Ending {
    OnLeaving on_leaving;
    Task on_end;
    std::size_t left;  // the workers that still have clients
  };
  const auto ending =
      std::make_shared<Ending>(Ending{std::move(on_leaving), std::move(on_end), workers_.size()});
  Loop& main = common_.env.main_loop();
  for (const auto& worker : workers_)
    worker->loop().post([&worker = *worker, &main, ending] {
      worker.hand_over({.client =
                            [&main, ending](std::string state, std::unique_ptr<Stream> stream) {
                              main.post([ending, state = std::move(state),
                                         stream = std::move(stream)]() mutable {
                                ending->on_leaving(std::move(state), std::move(stream));
                              });
                            },
                        .end =
                            [&main, ending] {
                              main.post([ending] {
                                if (--ending->left == 0) ending->on_end();
                              });
                            }});
    });
}

void Proxy::resume(Bytes state, std::unique_ptr<Stream> stream) {
  resp::RequestParser parser;
  std::vector<Bytes> words;
  if (parser.parse(state, {.authenticated = true}, words) !=
          resp::RequestParser::Outcome::command ||
      words.size() < 2)
    return;
  const auto pool = std::ranges::find(settings_->pools, words[0], &Pool::name);
  if (pool == settings_->pools.end()) return;
  const auto id = static_cast<std::uint64_t>(parse_int(words[1]).value_or(0));
  Worker& worker = *workers_[id % workers_.size()];
  common_.meters->count_client();
  stream->set_keep_alive(pool->keeps_alive ? kKeepAlive : 0s);
  worker.loop().post([&worker, id,
                      number = static_cast<std::size_t>(pool - settings_->pools.begin()),
                      state = std::string(state), stream = std::move(stream)]() mutable {
    worker.resume(number, std::move(stream), id, state);
  });
}

// A client that always has a request in progress is paused briefly, so that it can be moved.
void Worker::hand_over(const Leaving& leaving) {
  if (sessions_.empty()) return leaving.end();
  if (keeps_clients_) {
    loop().call_after(kSlowPollInterval, [this, leaving] { hand_over(leaving); });
    return;
  }
  for (const auto& pool : pools_) pool->hold_up(true);
  int idle = kIdleClientsPerPoll;
  for (const auto& session : sessions_) {
    Client& client = session->client();
    if (client.replies().is_blocked() && may_move(client)) recall_blocking(client);
    if (may_leave(client) && (client.input().is_paused() || idle-- > 0)) {
      std::string state = describe_for_successor(client);
      leaving.client(std::move(state), client.leave());
    }
  }
  loop().call_after(kPollInterval, [this, leaving] { hand_over(leaving); });
}

void Proxy::keep_clients() {
  for (const auto& worker : workers_)
    worker->loop().post([&worker = *worker] { worker.keep_clients(); });
}

void Worker::keep_clients() {
  keeps_clients_ = true;
  for (const auto& pool : pools_) pool->hold_up(false);
}

void Proxy::end_hand_over() {
  for (const auto& worker : workers_)
    worker->loop().post([&worker = *worker] { worker.end_hand_over(); });
}

void Worker::end_hand_over() {
  keep_clients();
  for (const auto& session : sessions_)
    if (Client& client = session->client();
        client.connection().is_open() && !client.connection().stream().is_encrypted())
      client.close();
}

void Worker::resume(std::size_t pool, std::unique_ptr<Stream> stream, std::uint64_t id,
                    Bytes state) {
  accept(pool, std::move(stream), id);
  resume_from_predecessor(sessions_.back()->client(), state);
}

}  // namespace banyan::proxy
