#include "net/disk_reads.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace banyan::net {

DiskReads::~DiskReads() {
  if (context_ != 0) ::syscall(SYS_io_destroy, context_);
  poller_.dismiss(id_);
}

bool DiskReads::open() {
  if (std::exchange(has_tried_, true)) return !reads_.empty();
  signal_ = os::Descriptor(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (!signal_.is_open() || ::syscall(SYS_io_setup, kReadsMax, &context_) != 0) return false;
  id_ = poller_.enroll(*this);
  if (poller_.watch(id_, signal_.get(), 0, EPOLLIN | EPOLLET) != 0) return false;
  reads_.resize(kReadsMax);
  for (std::size_t number = 0; number < kReadsMax; ++number) free_.push_back(number);
  return true;
}

void DiskReads::add(ScratchFile& file, std::uint64_t offset, std::span<char> to,
                    Loop::OnRead done) {
  if (file.direct_descriptor() < 0 || to.size() > kReadBytesMax || !open()) return done(false);
  waiting_.push_back({file.direct_descriptor(), offset, to, std::move(done)});
}

void DiskReads::submit_waiting() {
  std::array<iocb, kReadsMax> orders;
  std::array<iocb*, kReadsMax> pointers;
  while (!waiting_.empty() && !free_.empty()) {
    std::size_t count = 0;
    for (; !waiting_.empty() && !free_.empty(); ++count, waiting_.pop_front(), free_.pop_back()) {
      Read& read = reads_[free_.back()] = std::move(waiting_.front());
      read.blocks = std::make_unique_for_overwrite<ScratchFile::Block[]>(read.block_count());
      iocb& order = orders[count] = {};
      order.aio_data = free_.back();
      order.aio_lio_opcode = IOCB_CMD_PREAD;
      order.aio_rw_flags = RWF_NOWAIT;
      order.aio_fildes = static_cast<std::uint32_t>(read.descriptor);
      order.aio_buf = reinterpret_cast<std::uintptr_t>(read.blocks.get());
      order.aio_nbytes = read.block_count() * ScratchFile::kBlockBytes;
      order.aio_offset = static_cast<std::int64_t>(read.offset - read.skipped());
      order.aio_flags = IOCB_FLAG_RESFD;
      order.aio_resfd = static_cast<std::uint32_t>(signal_.get());
      pointers[count] = &order;
    }
    const long taken = std::max(::syscall(SYS_io_submit, context_, count, pointers.data()), 0L);
    for (const iocb& refused :
         std::span(orders).first(count).subspan(static_cast<std::size_t>(taken)))
      end(refused.aio_data, -1);
  }
}

// The signal is never read, because each end of a read is a new edge.
void DiskReads::on_ready(std::uint32_t /*events*/) {
  std::array<io_event, kReadsMax> ends;
  timespec no_wait{};
  const long count = ::syscall(SYS_io_getevents, context_, 0, ends.size(), ends.data(), &no_wait);
  if (count < 0) return poller_.remind(id_);
  for (const io_event& each : std::span(ends).first(static_cast<std::size_t>(count)))
    end(each.data, each.res);
}

void DiskReads::end(std::size_t number, std::int64_t bytes_read) {
  Read read = std::move(reads_[number]);
  free_.push_back(number);
  const bool is_read = std::cmp_greater_equal(bytes_read, read.skipped() + read.to.size());
  if (is_read)
    std::copy_n(reinterpret_cast<const char*>(read.blocks.get()) + read.skipped(), read.to.size(),
                read.to.data());
  read.blocks.reset();
  read.done(is_read);
}

}  // namespace banyan::net
