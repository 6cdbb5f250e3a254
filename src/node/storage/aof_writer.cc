#include "node/storage/aof_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "data/persist/aof_record.h"
#include "resp/request_writer.h"

namespace banyan::node {

namespace {
// A record ends after the entry that exceeds this size.
constexpr std::int64_t kRecordBytes = 1024 * 1024;
constexpr std::uint64_t kMarkedBytesMin = 1024 * 1024;
constexpr std::size_t kWriteBytesMax = 128 * 1024;  // the buffer counts for maxmemory
// While a worker waits for the disk, it gathers requests, which then share the next sync. But a
// slow disk must not keep it from its other duties.
constexpr Duration kSyncPatience = 20ms;
}  // namespace

void AofWriter::open(std::unique_ptr<File> file, std::uint64_t bytes, log::Offset from,
                     unsigned database) {
  CHECK(file != nullptr);
  const std::lock_guard lock(mutex_);
  ++session_;
  reader_ = log::Reader::open(log_, from);
  CHECK(reader_ != nullptr);
  target_ = {.file = std::move(file),
             .bytes = bytes,
             .synced = bytes,
             .marked = bytes,
             .database = database};
  successor_ = {};
  file_bytes_ = bytes;
  written_ = synced_ = from.bytes();
  has_failed_ = is_lost_ = false;
  error_.clear();
  is_open_ = true;
}

void AofWriter::close() {
  const std::lock_guard lock(mutex_);
  ++session_;
  take_histories(log::Offset(INT64_MAX));
  reader_.reset();
  target_ = successor_ = {};
  is_open_ = has_failed_ = false;
}

void AofWriter::add_successor(std::unique_ptr<File> file, log::Offset cut, unsigned database) {
  const std::lock_guard lock(mutex_);
  CHECK(file != nullptr);
  CHECK(reader_ != nullptr && reader_->position() <= cut);
  successor_ = {.file = std::move(file), .database = database};
  cut_ = cut;
}

void AofWriter::drop_successor() {
  const std::lock_guard lock(mutex_);
  successor_ = {};
}

// What precedes the cut is in the new base, and must not be appended to the successor too.
bool AofWriter::swap() {
  const std::lock_guard lock(mutex_);
  if (!is_behind_cut()) return false;
  std::swap(target_, successor_);
  file_bytes_ = target_.bytes;
  cut_ = {};
  return true;
}

void AofWriter::set_history(const log::ReplicationId& history) {
  const std::lock_guard lock(mutex_);
  coming_histories_.emplace_back(log_.next(), history);
  take_histories(reader_ != nullptr ? reader_->position() : log::Offset(INT64_MAX));
}

void AofWriter::take_histories(log::Offset up_to) {
  while (!coming_histories_.empty() && coming_histories_.front().first <= up_to) {
    history_ = coming_histories_.front().second;
    coming_histories_.pop_front();
  }
}

void AofWriter::write() {
  if (!is_open() || written() == log_.next()) return;
  const std::lock_guard lock(mutex_);
  if (reader_ == nullptr || is_lost_) return;
  is_writing_.store(true, std::memory_order_relaxed);
  const Result<> done = write_records();
  is_writing_.store(false, std::memory_order_relaxed);
  if (!done) return fail(done.error());
  if (!error_.empty()) has_failed_ = false;
  error_.clear();
}

Result<> AofWriter::write_records() {
  while (reader_->lag_bytes() > 0) {
    take_histories(reader_->position());
    TRY_DO(write_record());
  }
  take_histories(reader_->position());
  return {};
}

std::size_t AofWriter::record_size() const {
  const log::Offset from = reader_->position();
  std::int64_t size = reader_->lag_bytes();
  if (successor_.file != nullptr && from < cut_) size = std::min(size, cut_ - from);
  if (!coming_histories_.empty()) size = std::min(size, coming_histories_.front().first - from);
  if (size > kRecordBytes)
    if (const auto entry = log_.mark_at_or_after(from + kRecordBytes))
      size = std::min(size, entry->start - from);
  return static_cast<std::size_t>(size);
}

Result<> AofWriter::write_record() {
  const std::size_t size = record_size();
  pieces_.resize(size / log::kBlockBytes + 2);
  const std::size_t count = reader_->read(pieces_, size);
  DCHECK(size > 0 && count > 0);
  const std::span<const Bytes> commands = std::span(pieces_).first(count);
  const std::int64_t second = timestamps_ ? env_.unix_ms() / 1000 : 0;
  TRY_DO(append(target_, second, commands));
  if (is_behind_cut() && !append(successor_, second, commands)) successor_ = {};
  file_bytes_ = target_.bytes;
  reader_->advance(size);
  written_ = reader_->position().bytes();
  return {};
}

Result<> AofWriter::append(Target& target, std::int64_t second, std::span<const Bytes> commands) {
  DCHECK(target.file != nullptr && target.synced <= target.bytes);
  record_.clear();
  if (second != 0 && target.second != second)
    record_ += fmt::format("{}{}\r\n", persist::kAofTimeMark, second);
  if (target.bytes == 0)
    record_ += resp::encode_command({"SELECT", std::to_string(target.database)});
  if (target.history != history_)
    record_ += fmt::format("{}{}\r\n", persist::kAofHistoryMark, history_.text());
  record_ += persist::aof_record_line(history_, reader_->position(), commands,
                                      target.bytes + record_.size() - target.synced);
  std::size_t bytes = record_.size();
  for (const Bytes piece : commands) bytes += piece.size();
  for (const Bytes piece : commands) {
    if (record_.size() + piece.size() > kWriteBytesMax) {
      TRY_DO(target.file->write_all(record_));
      record_.clear();
    }
    record_ += piece;
  }
  TRY_DO(target.file->write_all(record_));
  target.history = history_;
  target.marked = target.synced;
  target.second = second;
  target.bytes += bytes;
  return {};
}

void AofWriter::fail(const Error& error) {
  if (!target_.file->truncate(target_.bytes)) return lose(error);
  error_ = error.text();
  has_failed_ = true;
}

void AofWriter::give_up(const Error& error) {
  const std::lock_guard lock(mutex_);
  lose(error);
}

void AofWriter::lose(const Error& error) {
  error_ = error.text();
  has_failed_ = is_lost_ = true;
}

void AofWriter::sync(Files which) {
  std::shared_ptr<File> first, second;
  std::uint64_t first_bytes = 0, second_bytes = 0, session = 0;
  log::Offset end;
  {
    const std::lock_guard lock(mutex_);
    if (target_.file == nullptr || is_lost_) return;
    first = target_.file;
    first_bytes = target_.bytes;
    if (which == Files::both) second = successor_.file;
    second_bytes = successor_.bytes;
    end = written();
    session = session_;
  }
  const std::int64_t begun = env_.unix_us();
  const Result<> done = first->sync();
  count_sync();
  const Duration took(env_.unix_us() - begun);  // the clock may have been set
  sync_time_ = (7 * sync_time() + std::clamp(took, Duration{0}, kSyncPatience)) / 8;
  const bool has_successor = second != nullptr && second->sync();
  if (has_successor) count_sync();
  bool was_swapped = false;
  {
    const std::lock_guard lock(mutex_);
    is_slow_ = false;
    if (session != session_) return;
    if (second != nullptr && !has_successor) successor_ = {};
    if (has_successor && successor_.file == second) successor_.synced = second_bytes;
    was_swapped = target_.file != first;
    if (was_swapped) {
      CHECK(which == Files::first);  // swap() is called where both are synced
    } else if (done) {
      CHECK(end <= written());
      target_.synced = first_bytes;
      synced_ = end.bytes();
    } else {
      lose(done.error());
    }
  }
  if (was_swapped) return sync(which);  // that was the old file
  sync_over_.notify_all();
}

void AofWriter::finish() {
  write();
  sync(Files::first);
  if (mark_synced()) sync(Files::first);
}

// By an empty record.
bool AofWriter::mark_synced() {
  const std::lock_guard lock(mutex_);
  if (reader_ == nullptr || has_failed_ || target_.synced < target_.bytes ||
      target_.synced - target_.marked < kMarkedBytesMin)
    return false;
  const Result<> done = append(target_, target_.second, {});
  if (!done && !target_.file->truncate(target_.bytes)) lose(done.error());
  file_bytes_ = target_.bytes;
  return done.has_value();
}

void AofWriter::sync_wanted() {
  unsigned seen = 0;
  do {
    seen = wanted_.load();
    write();
    sync(Files::first);
  } while (!wanted_.compare_exchange_strong(seen, 0));
}

bool AofWriter::await_sync(log::Offset end) {
  if (is_simulated()) return synced() >= end;  // its threads are one: all disks are slow
  std::unique_lock<std::mutex> lock(mutex_);
  const auto is_over = [&] { return synced() >= end || has_failed_ || !is_open_; };
  if (!is_slow_ && !sync_over_.wait_for(lock, kSyncPatience, is_over)) is_slow_ = true;
  return synced() >= end;
}

std::string AofWriter::error() const {
  const std::lock_guard lock(mutex_);
  return error_;
}

}  // namespace banyan::node
