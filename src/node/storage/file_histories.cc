#include "node/storage/file_histories.h"

#include "node/log/log_history.h"

namespace banyan::node {

// Redis and versions before 0.3 do not record the last write, so it may be the last byte.
std::optional<quorum::History> history_of(const persist::RdbHead& snapshot) {
  if (!snapshot.position && !snapshot.last_write) return std::nullopt;
  return describe_history(snapshot.ancestry, snapshot.position,
                          snapshot.last_write ? snapshot.last_write : snapshot.position);
}

AofHistoryReader::AofHistoryReader(const persist::AofFolder& folder,
                                   const persist::AofManifest& manifest,
                                   const persist::RdbHead& base)
    : files_(folder.files()) {
  for (const persist::AofFile& file : manifest.increments) paths_.push_back(folder.path_of(file));
  // In a base with another name, commands may follow the snapshot.
  if (!base.position || !manifest.base || !manifest.base->name.ends_with(".rdb")) return;
  ancestry_ = base.ancestry;
  end_ = {base.position->history, base.position->offset};
}

bool AofHistoryReader::read_some() {
  if (!paths_.empty() && !read_slice()) {
    paths_.clear();
    end_.reset();
  }
  return paths_.empty();
}

Result<> AofHistoryReader::read_slice() {
  constexpr std::size_t kBytes = 256UL * 1024;
  if (file_ == nullptr) {
    TRY(file_, files_.open_read(paths_.front()));
    parser_.emplace(static_cast<persist::AofSink&>(*this), end_);
  }
  slice_.resize(kBytes);
  TRY(const std::size_t count, file_->read(slice_.data(), slice_.size()));
  TRY_DO(parser_->feed(Bytes(slice_).substr(0, count)));
  end_ = parser_->position();
  if (count > 0) return {};
  file_.reset();
  paths_.erase(paths_.begin());
  if (parser_->finish().end == persist::AofVerdict::End::damaged) return fail(Errc::corrupt);
  return {};
}

void AofHistoryReader::on_record(Bytes, const persist::AofPosition& end) {
  if (end_ && end_->history != end.history) ancestry_.add({end_->history, end_->offset});
  end_ = end;
}

std::optional<quorum::History> AofHistoryReader::history() const {
  if (!end_) return std::nullopt;
  const log::Position end{end_->history, end_->offset};
  return describe_history(ancestry_, end, end);
}

}  // namespace banyan::node
