#include "node/replication/voter_files.h"

#include "base/check.h"
#include "base/text_file.h"
#include "node/clients/worker.h"

namespace banyan::node {

namespace {

constexpr char kPromiseFile[] = "voter.conf";
constexpr char kMarkFile[] = "voter.mark";
constexpr Duration kStoreRetryPause = 1s;
constexpr Duration kMarkPause = 10ms;

Result<> overwrite_mark(Files& files, std::unique_ptr<File>& file, Bytes text) {
  if (file == nullptr) {
    TRY(file, files.create(kMarkFile));
  }
  TRY_DO(file->seek(0));
  return file->write_all(text);
}

}  // namespace

Result<> VoterFiles::load() {
  thread_.start("voter");
  Files& files = node_.env().files();
  if (files.exists(kPromiseFile)) {
    TRY_IN(const std::string text, read_text_file(files, kPromiseFile), kPromiseFile);
    TRY_IN(stored_.voter, quorum_mode::parse_voter_file(text), kPromiseFile);
  }
  if (files.exists(kSeatFile)) {
    TRY_IN(const std::string text, read_text_file(files, kSeatFile), kSeatFile);
    TRY_IN(stored_.seat, quorum_mode::parse_seat(text), kSeatFile);
  }
  if (files.exists(kMarkFile)) {
    TRY_IN(const std::string text, read_whole_file(files, kMarkFile), kMarkFile);
    mark_ = quorum_mode::parse_mark(text);
  }
  return {};
}

void VoterFiles::store(Content content, Task done) {
  CHECK(!is_storing());
  storing_since_ = node_.main_worker().loop().now();
  write(std::move(content), std::move(done));
}

Duration VoterFiles::store_time() const {
  const Instant now = node_.main_worker().loop().now();
  return std::max(last_store_time_, now - storing_since_.value_or(now));
}

// voter.conf is written first, so that a crash cannot leave a new Seat together with an old
// "complete yes".
void VoterFiles::write(Content content, Task done) {
  struct Work {
    std::string voter, seat;  // empty if the file is unchanged
    Result<> result;
  };
  const auto work =
      std::make_shared<Work>(Work{content.voter == stored_.voter ? "" : to_text(content.voter),
                                  content.seat == stored_.seat ? "" : to_text(content.seat),
                                  {}});
  thread_.offload(
      [work, &files = node_.env().files()] {
        if (!work->voter.empty()) work->result = write_whole_file(files, kPromiseFile, work->voter);
        if (!work->seat.empty() && work->result)
          work->result = write_whole_file(files, kSeatFile, work->seat);
      },
      [this, work, content = std::move(content), done = std::move(done)]() mutable {
        const Worker::Inside inside(node_.main_worker());
        if (work->result) {
          stored_ = std::move(content);
          last_store_time_ = node_.main_worker().loop().now() - *storing_since_;
          storing_since_.reset();
          return done();
        }
        node_.logger().warning("Cannot persist the vote; not voting: {}",
                               work->result.error().describe());
        node_.env().main_loop().call_after(
            kStoreRetryPause, [this, again = std::move(content), then = std::move(done)]() mutable {
              const Worker::Inside later(node_.main_worker());
              write(std::move(again), std::move(then));
            });
      });
}

void VoterFiles::note_progress(quorum_mode::Rank rank, std::int64_t synced) {
  if (synced >= rank.offset || !coming_mark_) coming_mark_ = rank;
  const Instant now = node_.main_worker().loop().now();
  if (synced < coming_mark_->offset || is_marking_ || now - marked_at_ < kMarkPause) return;
  const quorum_mode::Rank reached = *std::exchange(coming_mark_, rank);
  if (reached == mark_) return;
  marked_at_ = now;
  write_mark(reached);
}

void VoterFiles::write_mark(quorum_mode::Rank rank) {
  mark_ = rank;
  is_marking_ = true;
  const auto result = std::make_shared<Result<>>();
  thread_.offload(
      [result, file = mark_file_, rank, &files = node_.env().files()] {
        *result = overwrite_mark(files, *file, quorum_mode::to_mark(rank));
      },
      [this, result] {
        is_marking_ = false;
        if (!*result && !has_mark_failed_)
          node_.logger().warning(
              "Cannot write {}, which this voter needs to recognise a restored backup: {}",
              kMarkFile, result->error().describe());
        has_mark_failed_ = !*result;
      });
}

}  // namespace banyan::node
