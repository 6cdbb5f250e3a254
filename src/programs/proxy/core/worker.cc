#include "programs/proxy/core/worker.h"

#include <algorithm>
#include <utility>

namespace banyan::proxy {
namespace {

constexpr Duration kTidyUp = 1s;
constexpr std::size_t kBufferBytes = 16 * 1024, kBufferBytesMax = 64 * 1024, kBuffersMax = 64;

}  // namespace

Worker::Worker(Common& common, const SharedSettings& settings, Loop& loop, std::uint64_t seed)
    : common_(common), loop_(loop), rng_(seed), hot_keys_(rng_.next()), users_(common.users) {
  if (common.operation.is_timed())
    timing_ = std::make_unique<Timing>(loop, common.operation.slower_than,
                                       SlowLog(common.workers.size(), settings->workers));
  for (const Pool& pool : settings->pools)
    pools_.push_back(std::make_unique<Backends>(loop, std::shared_ptr<const Pool>(settings, &pool),
                                                rng_.next(), common.operation));
}

Worker::~Worker() { sessions_.clear(); }

void Worker::start() {
  loop_.set_turn_hook([this] { return end_turn(); });
  for (const auto& pool : pools_)
    if (pool->pool().connects_early) pool->connect();
  tidy_up();
}

void Worker::tidy_up() {
  if (std::ranges::any_of(pools_, &Backends::has_replaced))
    for (const auto& session : sessions_) session->follow_pool();
  for (const auto& pool : pools_) pool->forget_unused();
  for (const auto& pool : ended_pools_) pool->forget_unused();
  std::erase_if(ended_pools_, [](const auto& pool) { return pool->is_idle(); });
  loop_.call_after(kTidyUp, [this] { tidy_up(); });
}

void Worker::accept(std::size_t pool, std::unique_ptr<Stream> stream, std::uint64_t id) {
  sessions_.push_back(std::make_unique<Session>(*this, *pools_[pool], std::move(stream), id));
  sessions_.back()->index = sessions_.size() - 1;
}

// Sessions of a pool that goes on stay where they are: with the same Backends.
void Worker::change(const SharedSettings& settings, const Reload& plan) {
  std::vector<std::unique_ptr<Backends>> before = std::exchange(pools_, {});
  for (const std::size_t ended : plan.ended) {
    for (const auto& session : sessions_)
      if (session->is_of(*before[ended])) session->end_later();
    ended_pools_.push_back(std::move(before[ended]));
  }
  for (std::size_t i = 0; i < plan.steps.size(); ++i) {
    const Reload::Step& step = plan.steps[i];
    std::shared_ptr<const Pool> pool(settings, &settings->pools[i]);
    if (!step.continues) {
      pools_.push_back(
          std::make_unique<Backends>(loop_, std::move(pool), rng_.next(), common_.operation));
    } else {
      pools_.push_back(std::move(before[*step.continues]));
      change(*pools_.back(), std::move(pool), step.keeps_servers);
    }
    if (!step.keeps_servers) pools_.back()->connect();
  }
}

void Worker::change(Backends& backends, std::shared_ptr<const Pool> pool, bool keeps_servers) {
  if (keeps_servers) return backends.change(std::move(pool), true);
  const std::int64_t database = backends.first_access().database;
  std::vector<std::pair<Session*, std::set<Channels::Channel>>> subscribers;
  for (const auto& session : sessions_)
    if (session->is_of(backends)) subscribers.emplace_back(session.get(), session->leave_servers());
  backends.change(std::move(pool), false);
  for (auto& [session, channels] : subscribers)
    session->join_servers(database, std::move(channels));
}

void Worker::add_counters(Counters& sum) const {
  for (std::size_t i = 0; i < pools_.size(); ++i) pools_[i]->add_counters(sum.pools[i]);
}

void Worker::remember_script(Bytes text) {
  if (!scripts_.remember(text)) return;
  for (const auto& worker : common_.workers)
    if (worker.get() != this)
      worker->loop_.post([&scripts = worker->scripts_, text = std::string(text)] {
        (void)scripts.remember(text);
      });
}

void Worker::forget_scripts() {
  scripts_.forget();
  for (const auto& worker : common_.workers)
    if (worker.get() != this)
      worker->loop_.post([&scripts = worker->scripts_] { scripts.forget(); });
}

std::string Worker::take_buffer() {
  if (buffers_.empty()) {
    std::string fresh;
    fresh.reserve(kBufferBytes);
    return fresh;
  }
  std::string taken = std::move(buffers_.back());
  buffers_.pop_back();
  return taken;
}

void Worker::give_back_buffer(std::string buffer) {
  if (buffer.capacity() < kBufferBytes || buffer.capacity() > kBufferBytesMax ||
      buffers_.size() == kBuffersMax)
    return;
  buffer.clear();
  buffers_.push_back(std::move(buffer));
}

// Returns whether input waits for the next turn.
bool Worker::end_turn() {
  going_on_.swap(scheduled_);
  for (Session* session : going_on_) {
    session->is_scheduled = false;
    session->go_on();
  }
  going_on_.clear();
  for (const auto& pool : pools_) pool->flush();
  for (const auto& pool : ended_pools_) pool->flush();
  if (timing_ != nullptr) timing_->on_requests_sent();
  for (std::size_t i = 0; i < sending_.size(); ++i) {
    sending_[i]->has_replies = false;
    sending_[i]->send();
  }
  sending_.clear();
  if (timing_ != nullptr) timing_->on_replies_sent();
  for (Session* session : std::exchange(retired_, {})) {
    std::erase(scheduled_, session);
    const std::size_t index = session->index;
    std::swap(sessions_[index], sessions_.back());
    sessions_[index]->index = index;
    sessions_.pop_back();
  }
  return !scheduled_.empty();
}

void Worker::ask_all(const Ask& ask, OnAnswers on_answers) {
  struct Inquiry {
    std::vector<std::string> answers;
    std::size_t missing;
    OnAnswers on_answers;
  };
  const std::size_t count = common_.workers.size();
  auto inquiry = std::make_shared<Inquiry>(
      Inquiry{std::vector<std::string>(count), count, std::move(on_answers)});
  for (std::size_t i = 0; i < count; ++i) {
    Worker& asked = *common_.workers[i];
    asked.loop_.post([this, &asked, ask, inquiry, i]() mutable {
      loop_.post([inquiry = std::move(inquiry), i, answer = ask(asked)]() mutable {
        inquiry->answers[i] = std::move(answer);
        if (--inquiry->missing == 0) inquiry->on_answers(inquiry->answers);
      });
    });
  }
}

}  // namespace banyan::proxy
