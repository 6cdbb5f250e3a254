// An append is stopped between its reservation and its copy, and other calls run meanwhile.
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <string>
#include <thread>

#include "data/log/stream_for_test.h"

namespace banyan::log {
namespace {

// Calls a function when this thread first passes a yield point or has to wait.
class AtFirstStop final : public YieldScheduler {
 public:
  explicit AtFirstStop(std::function<void()> meanwhile) : meanwhile_(std::move(meanwhile)) {
    yield_scheduler = this;
  }
  ~AtFirstStop() { yield_scheduler = nullptr; }
  void pass() override {
    if (meanwhile_) std::exchange(meanwhile_, nullptr)();
  }
  void wait(const char*, bool (*holds)(const void*), const void* condition) override {
    if (!holds(condition)) pass();
  }

 private:
  std::function<void()> meanwhile_;
};

TEST(LogCopies, another_worker_appends_meanwhile_and_a_reader_waits) {
  if (!kYields) GTEST_SKIP() << "needs yield points";
  Log log(1 << 20, 2);
  log.activate(Offset(0));
  const auto reader = Reader::open(log, Offset(0));
  std::jthread reading;
  std::atomic<bool> waits_or_has_read = false;
  const AtFirstStop before_the_copy([&] {
    EXPECT_EQ(log.append({}, "second", 1), Offset(11));
    reading = std::jthread([&] {
      const AtFirstStop waiting([&] { waits_or_has_read = true; });
      EXPECT_EQ(take(*reader), "firstsecond");
      waits_or_has_read = true;
    });
    while (!waits_or_has_read) std::this_thread::yield();
  });
  EXPECT_EQ(log.append({}, "first", 0), Offset(5));
  reading.join();
}

TEST(LogCopies, keep_their_blocks_though_the_backlog_has_moved_on) {
  if (!kYields) GTEST_SKIP() << "needs yield points";
  Log log(0, 2);
  log.activate(Offset(0));
  const AtFirstStop before_the_copy([&] {
    log.append({}, std::string(3 * kBlockBytes, 'x'), 1);
    EXPECT_EQ(log.window().first, Offset(0));
  });
  log.append({}, "first", 0);
  log.trim();
  EXPECT_GT(log.window().first, Offset(0));
}

}  // namespace
}  // namespace banyan::log
