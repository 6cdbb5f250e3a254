#include "programs/proxy/core/worker_context.h"

#include <utility>

namespace banyan::proxy {
namespace {

constexpr std::size_t kBufferBytes = 16 * 1024, kBufferBytesMax = 64 * 1024, kBuffersMax = 64;

}  // namespace

WorkerContext::WorkerContext(const Common& common, Loop& loop, WorkerContents& contents,
                             unsigned worker_count, std::uint64_t seed)
    : common_(common),
      loop_(loop),
      contents_(contents),
      pending_(common.operation.memory_max / 4 / worker_count),
      memory_(common.operation.memory_max, worker_count),
      hot_keys_(seed),
      users_(common.users) {
  if (common.operation.is_timed())
    timing_ = std::make_unique<Timing>(loop, common.operation.slower_than,
                                       SlowLog(common.workers.size(), worker_count));
}

void WorkerContext::remember_script(Bytes text) {
  if (!scripts_.remember(text)) return;
  for (WorkerContext* const worker : common_.workers)
    if (worker != this)
      worker->loop_.post([&scripts = worker->scripts_, text = std::string(text)] {
        (void)scripts.remember(text);
      });
}

void WorkerContext::forget_scripts() {
  scripts_.forget();
  for (WorkerContext* const worker : common_.workers)
    if (worker != this) worker->loop_.post([&scripts = worker->scripts_] { scripts.forget(); });
}

std::string WorkerContext::take_buffer() {
  if (buffers_.empty()) {
    std::string fresh;
    fresh.reserve(kBufferBytes);
    return fresh;
  }
  std::string taken = std::move(buffers_.back());
  buffers_.pop_back();
  return taken;
}

void WorkerContext::give_back_buffer(std::string buffer) {
  if (buffer.capacity() < kBufferBytes || buffer.capacity() > kBufferBytesMax ||
      buffers_.size() == kBuffersMax)
    return;
  buffer.clear();
  buffers_.push_back(std::move(buffer));
}

void WorkerContext::ask_all(const Ask& ask, OnAnswers on_answers) {
  struct Inquiry {
    std::vector<std::string> answers;
    std::size_t missing;
    OnAnswers on_answers;
  };
  const std::size_t count = common_.workers.size();
  auto inquiry = std::make_shared<Inquiry>(
      Inquiry{std::vector<std::string>(count), count, std::move(on_answers)});
  for (std::size_t i = 0; i < count; ++i) {
    WorkerContext& asked = *common_.workers[i];
    asked.loop_.post([this, &asked, ask, inquiry, i]() mutable {
      loop_.post([inquiry = std::move(inquiry), i, answer = ask(asked)]() mutable {
        inquiry->answers[i] = std::move(answer);
        if (--inquiry->missing == 0) inquiry->on_answers(inquiry->answers);
      });
    });
  }
}

}  // namespace banyan::proxy
