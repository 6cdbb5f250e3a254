// DiskReads: the reads of scratch files that a loop performs without a thread (Loop::start_read()).
//
// It uses the kernel's older interface for asynchronous I/O, because containers block io_uring by
// default. The reads of one turn are submitted with one call, which takes a fifth of the processor
// time that a thread for each of them would.
//
// Invariants   The kernel is told not to wait, so a busy or hanging disk never stops the loop.
// Threads      The loop's.
// Failure      A read that cannot be done in this way is given back, whatever the cause.
#pragma once

#include <linux/aio_abi.h>

#include <deque>

#include "base/env.h"
#include "net/poller.h"

namespace banyan::net {

class DiskReads final : private Source {
 public:
  explicit DiskReads(Poller& poller) : poller_(poller) {}
  DiskReads(const DiskReads&) = delete;
  DiskReads& operator=(const DiskReads&) = delete;
  ~DiskReads();  // waits for the reads that the kernel has

  void add(ScratchFile& file, std::uint64_t offset, std::span<char> to, Loop::OnRead done);
  // Call this at the end of each turn.
  void submit() {
    if (!waiting_.empty()) [[unlikely]]
      submit_waiting();
  }

 private:
  static constexpr std::size_t kReadsMax = 128;
  static constexpr std::size_t kReadBytesMax = 64UL * 1024;

  struct Read {
    int descriptor = -1;
    std::uint64_t offset = 0;
    std::span<char> to = {};
    Loop::OnRead done = {};
    std::unique_ptr<ScratchFile::Block[]> blocks = {};

    std::size_t skipped() const { return offset % ScratchFile::kBlockBytes; }
    std::size_t block_count() const { return ScratchFile::blocks_for(skipped() + to.size()); }
  };

  bool open();
  void submit_waiting();
  void on_ready(std::uint32_t events) override;
  void end(std::size_t number, std::int64_t bytes_read);

  Poller& poller_;
  bool has_tried_ = false;
  aio_context_t context_ = 0;
  os::Descriptor signal_;
  SourceId id_ = SourceId::none;
  std::deque<Read> waiting_;
  std::vector<Read> reads_;  // those whose numbers are not in free_ are in the kernel
  std::vector<std::size_t> free_;
};

}  // namespace banyan::net
