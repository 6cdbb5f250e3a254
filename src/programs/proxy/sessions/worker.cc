#include "programs/proxy/sessions/worker.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "programs/proxy/commands/blocking_commands.h"
#include "programs/proxy/sessions/session.h"

namespace banyan::proxy {
namespace {

constexpr Duration kTidyUp = 1s;

}  // namespace

Worker::Worker(const Common& common, const SharedSettings& settings, Loop& loop, std::uint64_t seed)
    : rng_(seed), context_(common, loop, *this, settings->workers, rng_.next()) {
  for (const Pool& pool : settings->pools)
    pools_.push_back(std::make_unique<Backends>(loop, std::shared_ptr<const Pool>(settings, &pool),
                                                rng_.next(), common.operation, *common.server_log,
                                                *common.topologies));
}

Worker::~Worker() { sessions_.clear(); }

void Worker::start() {
  loop().set_turn_hook([this] { return end_turn(); });
  for (const auto& pool : pools_) pool->start();
  tidy_up();
}

void Worker::leave_replaced_servers() {
  if (std::ranges::none_of(pools_, &Backends::has_replaced)) return;
  for (const auto& session : sessions_) {
    Client& client = session->client();
    if (client.replies().is_blocked() && client.login().backend().is_replaced &&
        client.transaction().is_idle())
      recall_blocking(client);
    client.follow_pool();
  }
}

void Worker::follow_rings() {
  const auto ejects = [](const auto& pool) { return pool->pool().servers.ejection.failures != 0; };
  if (std::ranges::none_of(pools_, ejects)) return;
  for (const auto& session : sessions_) {
    Client& client = session->client();
    if (client.replies().is_blocked() && client.wait != nullptr && client.wait->is_misplaced())
      recall_blocking(client);
  }
}

void Worker::tidy_up() {
  leave_replaced_servers();
  follow_rings();
  limit_memory();
  for (const auto& pool : pools_) pool->forget_unused();
  for (const auto& pool : ended_pools_) pool->forget_unused();
  std::erase_if(ended_pools_, [](const auto& pool) { return pool->is_idle(); });
  loop().call_after(kTidyUp, [this] { tidy_up(); });
}

void Worker::accept(std::size_t pool, std::unique_ptr<Stream> stream, std::uint64_t id) {
  sessions_.push_back(std::make_unique<Session>(context_, *pools_[pool], std::move(stream), id));
  sessions_.back()->set_index(static_cast<std::uint32_t>(sessions_.size() - 1));
}

// The sessions of a pool that is continued keep their Backends object.
void Worker::change(const SharedSettings& settings, const Reload& plan) {
  const Common& common = context_.common();
  std::vector<std::unique_ptr<Backends>> before = std::exchange(pools_, {});
  for (const std::size_t ended : plan.ended) {
    for (const auto& session : sessions_)
      if (Client& client = session->client(); &client.login().pool() == before[ended].get())
        client.dismiss();
    ended_pools_.push_back(std::move(before[ended]));
  }
  for (std::size_t i = 0; i < plan.steps.size(); ++i) {
    const Reload::Step& step = plan.steps[i];
    std::shared_ptr<const Pool> pool(settings, &settings->pools[i]);
    if (!step.continues) {
      pools_.push_back(std::make_unique<Backends>(loop(), std::move(pool), rng_.next(),
                                                  common.operation, *common.server_log,
                                                  *common.topologies));
    } else {
      pools_.push_back(std::move(before[*step.continues]));
      change(*pools_.back(), std::move(pool), step.keeps_servers);
    }
    if (!step.keeps_servers) pools_.back()->connect();
  }
  leave_replaced_servers();
}

void Worker::change(Backends& backends, std::shared_ptr<const Pool> pool, bool keeps_servers) {
  if (keeps_servers) return backends.change(std::move(pool), true);
  std::vector<std::pair<Client*, std::set<Channels::Channel>>> subscribers;
  for (const auto& session : sessions_)
    if (Client& client = session->client(); &client.login().pool() == &backends)
      subscribers.emplace_back(&client, client.leave_servers());
  backends.change(std::move(pool), false);
  for (const auto& [client, channels] : subscribers) client->join_servers(channels);
}

void Worker::add_counters(Counters& sum) const {
  for (std::size_t i = 0; i < pools_.size(); ++i) pools_[i]->add_counters(sum.pools[i]);
}

void Worker::for_each_client(const std::function<void(Client&)>& visit) {
  for (const auto& session : sessions_) visit(session->client());
}

// Returns whether input waits for the next turn.
bool Worker::end_turn() {
  Agenda& agenda = context_.agenda();
  Timing* const timing = context_.timing();
  agenda.take_scheduled([](Session& session) { session.run_held_input(); });
  context_.merged_reads().start_all();
  for (const auto& pool : pools_) pool->flush();
  for (const auto& pool : ended_pools_) pool->flush();
  if (timing != nullptr) timing->on_requests_sent();
  const bool has_waiting =
      agenda.take_sending([](Session& session) { return session.waits_to_send(); },
                          [](Session& session) { session.send(); });
  if (has_waiting && context_.coalescing().needs_alarm(context_.loop().now()))
    context_.loop().call_after(Coalescing::kHoldMax, [] {});
  if (timing != nullptr) timing->on_replies_sent();
  agenda.take_retired([this](Session& session) { destroy(session); });
  if (context_.pending().has_room_again()) [[unlikely]]
    for (const auto& session : sessions_) session->client().replies().wake_input();
  if (agenda.has_scheduled()) return true;
  if (context_.common().operation.coalesces) coalesce();
  return false;
}

void Worker::coalesce() {
  Loop& loop = context_.loop();
  if (context_.coalescing().is_worthwhile(loop.now()) &&
      loop.precise_now() - loop.now() < Coalescing::kLongTurn)
    loop.hang(Coalescing::kSleep);
}

void Worker::destroy(Session& session) {
  const std::uint32_t index = session.index();
  CHECK(sessions_[index].get() == &session);
  std::swap(sessions_[index], sessions_.back());
  sessions_[index]->set_index(index);
  sessions_.pop_back();
}

}  // namespace banyan::proxy
