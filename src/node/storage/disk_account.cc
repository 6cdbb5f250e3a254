#include "node/storage/disk_account.h"

#include <algorithm>

#include "node/clients/worker.h"

namespace banyan::node {
namespace {

constexpr Duration kMeasurementPeriod = 1s;

std::int64_t bytes_of(Files& files, const std::string& path) {
  const Result<std::unique_ptr<File>> file = files.open_read(path);
  return file ? static_cast<std::int64_t>((*file)->size().value_or(0)) : 0;
}

}  // namespace

void DiskAccount::on_settings() {
  const config::Persistence& settings = node_.settings().persistence;
  if (std::exchange(directory_, settings.directory) == settings.directory) return;
  Files& files = node_.env().files();
  snapshot_bytes_ = bytes_of(files, directory_ + '/' + settings.rdb_file);
  aof_bytes_ = 0;
  const std::string folder = directory_ + '/' + settings.aof_directory + '/';
  for (const std::string& name : files.list(folder).value_or(std::vector<std::string>()))
    if (name.starts_with(settings.aof_file)) aof_bytes_ += bytes_of(files, folder + name);
  ++changes_;
  size_ = room_ = available_ = 0;
  note(files.disk_space(directory_), {.finished_files = snapshot_bytes_ + aof_bytes_});
}

DiskAccount::Own DiskAccount::own() const {
  return {.spool = static_cast<std::int64_t>(spool_.disk_bytes()),
          .unfinished_file = facts_.file_bytes.value_or(0),
          .finished_files = snapshot_bytes_ + aof_bytes_};
}

void DiskAccount::note(DiskSpace space, const Own& own) {
  if (space.size == 0) return;
  size_ = static_cast<std::int64_t>(space.size);
  available_ = static_cast<std::int64_t>(space.free) + own.spool + own.unfinished_file;
  room_ = std::clamp<std::int64_t>(available_ + own.finished_files, 1, size_);
  spool_.set_disk_size(space.size);
}

// The spool's thread measures, so that the files which the spool has closed are gone by then.
void DiskAccount::tick(const Facts& facts) {
  facts_ = facts;
  follow_data();
  aof_bytes_ = facts.aof_bytes.value_or(aof_bytes_);
  const config::Settings& settings = node_.settings();
  if (!settings.memory.is_automatic && settings.replication.backlog_disk_bytes == 0 &&
      spool_.disk_bytes() == 0)
    return;
  const Instant now = node_.env().main_loop().now();
  if (is_measuring_ || now < next_measurement_) return;
  is_measuring_ = true;
  next_measurement_ = now + kMeasurementPeriod;
  const auto space = std::make_shared<DiskSpace>();
  spool_.thread().offload([space, &files = node_.env().files(),
                           directory = directory_] { *space = files.disk_space(directory); },
                          [this, space, before = own(), changes = changes_] {
                            const Worker::Inside inside(node_.main_worker());
                            is_measuring_ = false;
                            if (changes == changes_) note(*space, before);
                          });
}

// Deleted data are taken to have been like the others.
void DiskAccount::follow_data() {
  const std::int64_t data = facts_.data_bytes;
  if (facts_.file_bytes) check_sample(*facts_.file_bytes);
  if (!facts_.file_bytes) data_before_file_ = data;
  const bool is_new = std::exchange(sample_.is_new, false);
  if (data >= sample_.data_bytes) return;
  const double share = static_cast<double>(data) / static_cast<double>(sample_.data_bytes);
  if (!is_new)
    sample_.file_bytes = static_cast<std::int64_t>(share * static_cast<double>(sample_.file_bytes));
  sample_.data_bytes = data;
}

void DiskAccount::check_sample(std::int64_t written_bytes) {
  if (saving() > 0 && written_bytes > likely_file_bytes()) sample_ = {};
}

// An append-only file that is larger than its data says nothing about its next base.
void DiskAccount::on_loaded(std::int64_t data_bytes, bool is_from_aof) {
  facts_.data_bytes = data_before_file_ = data_bytes;
  const std::int64_t bytes = is_from_aof ? aof_bytes_ : snapshot_bytes_;
  if (bytes > 0 && bytes < data_bytes) sample_ = {.file_bytes = bytes, .data_bytes = data_bytes};
}

void DiskAccount::on_file_over(bool is_complete, std::int64_t bytes, bool replaces_snapshot) {
  facts_.file_bytes.reset();
  has_tried_ = true;
  has_failed_ = !is_complete;
  ++changes_;
  next_measurement_ = Instant{};
  if (!is_complete) return check_sample(bytes);
  sample_ = {.file_bytes = bytes, .data_bytes = data_before_file_, .is_new = true};
  if (replaces_snapshot) available_ += std::exchange(snapshot_bytes_, bytes) - bytes;
}

// A tenth is held back, because new values may be harder to compress than those of the sample.
std::int64_t DiskAccount::saving() const {
  const std::int64_t seen = sample_.data_bytes - sample_.file_bytes;
  return std::max<std::int64_t>(seen, 0) / 10 * 9;
}

std::int64_t DiskAccount::likely_file_bytes() const {
  return std::max(facts_.data_bytes - saving(), sample_.file_bytes);
}

std::int64_t DiskAccount::room_for_spool() const {
  const config::Persistence& settings = node_.settings().persistence;
  const std::int64_t usable = available_ - size_ / Spool::kFreeShare;
  const std::int64_t file = likely_file_bytes();
  const bool is_expected = settings.append_only || !settings.save_points.empty() || has_tried_ ||
                           facts_.file_bytes.has_value();
  // Nothing is kept free for a file that nobody has asked for, and that would not fit anyway.
  return is_expected || file <= available_ ? usable - file : usable;
}

std::int64_t DiskAccount::shortfall() const {
  if (size_ == 0 || (!has_failed_ && !facts_.file_bytes)) return 0;
  return std::max<std::int64_t>(likely_file_bytes() + own().spool - available_, 0);
}

bool DiskAccount::is_too_small() const { return has_failed_ && likely_file_bytes() > available_; }

}  // namespace banyan::node
