#include "node/replication/log_on_disk.h"

#include <array>

namespace banyan::node {

LogOnDisk::LogOnDisk(Loop& loop, Files& files, const std::string& path,
                     std::shared_ptr<store::TransferMemory> memory)
    : loop_(loop), memory_(std::move(memory)) {
  auto created = files.create(path);
  if (created) target_ = *std::move(created);
  auto opened = files.open_read(path);
  if (opened) source_ = *std::move(opened);
  has_failed_ = target_ == nullptr || source_ == nullptr;
  (void)files.remove(path);  // the file exists until it is closed
}

void LogOnDisk::take(log::Reader& reader, std::int64_t left, Task done) {
  if (is_writing_ || has_failed_ || reader.lag_bytes() <= left) return;
  struct Work {
    store::Charge charge;
    std::string bytes{};
    Result<> result{};
  };
  const auto work = std::make_shared<Work>(Work{store::Charge(memory_, kWriteMax)});
  work->bytes.reserve(kWriteMax);
  std::array<Bytes, 64> pieces;
  while (work->bytes.size() < kWriteMax) {
    const std::size_t count = reader.read(pieces, kWriteMax - work->bytes.size());
    if (count == 0) break;
    const std::size_t before = work->bytes.size();
    for (const Bytes piece : std::span(pieces).first(count)) work->bytes += piece;
    reader.advance(work->bytes.size() - before);
  }
  is_writing_ = true;
  loop_.offload([work, target = target_] { work->result = target->write_all(work->bytes); },
                [this, work, is_gone = is_gone_, done = std::move(done)]() mutable {
                  if (*is_gone) return;
                  is_writing_ = false;
                  if (!work->result) has_failed_ = true;
                  if (!has_failed_) written_ += work->bytes.size();
                  done();
                });
}

std::string LogOnDisk::read(std::size_t max) {
  std::string out(std::min<std::uint64_t>(max, written_ - read_), '\0');
  // After a failed write the file has a gap: a read that succeeds must not hide that.
  if (out.empty() || has_failed_) return {};
  const Result<std::size_t> count = source_->read(out.data(), out.size());
  has_failed_ = !count || *count == 0;
  out.resize(has_failed_ ? 0 : *count);
  read_ += out.size();
  return out;
}

}  // namespace banyan::node
