#include "node/storage/file_locks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/number.h"
#include "node/clients/worker.h"
#include "node/node.h"

namespace banyan::node {

namespace {

constexpr Bytes kGuestMark = ".port-";

std::uint16_t own_port(const config::Settings& settings) {
  return settings.network.port != 0 ? settings.network.port : settings.tls.port;
}

std::string in_directory(const config::Settings& settings, const std::string& name) {
  return settings.persistence.directory + '/' + name;
}

std::string snapshot_lock(const config::Settings& settings) {
  return in_directory(settings, settings.persistence.rdb_file + ".lock");
}

std::string aof_lock(const config::Settings& settings) {
  const config::Persistence& s = settings.persistence;
  return in_directory(settings, fmt::format("{}.{}.lock", s.aof_directory, s.aof_file));
}

// "dump.port-6380.rdb"
std::string guest_name(const config::Settings& settings) {
  Bytes stem = settings.persistence.rdb_file;
  if (stem.ends_with(".rdb")) stem = stem.substr(0, stem.rfind('.'));
  return fmt::format("{}{}{}.rdb", stem, kGuestMark, own_port(settings));
}

std::optional<std::int64_t> port_in(Files& files, const std::string& lock) {
  return parse_int(trim(read_whole_file(files, lock).value_or("")));
}

bool is_refused(const Result<std::unique_ptr<File>>& locked) {
  return !locked && locked.error().kind() == ErrorKind::lock_is_held;
}

Result<> lock_conflict(const std::string& lock) {
  return fail(
      fmt::format("Another server keeps its data in {}, and holds the lock {}. Give each server "
                  "its own 'dir', or different file names",
                  directory_of(lock), lock));
}

}  // namespace

// Returns false if another process holds the lock.
bool FileLocks::take(const std::string& lock, std::uint16_t port) {
  auto locked = node_.env().files().lock(lock);
  if (!locked) return !is_refused(locked);
  (void)(*locked)->write_all(fmt::format("{:<5}\n", port));
  held_[lock] = *std::move(locked);
  return true;
}

// A server that is alone in its directory may change its port, and keeps its files.
bool FileLocks::is_reserved(const std::string& lock) const {
  Files& files = node_.env().files();
  const std::optional<std::int64_t> port = port_in(files, lock);
  return port && port != own_port(node_.settings()) &&
         std::ranges::any_of(files.list(directory_of(lock)).value_or(std::vector<std::string>()),
                             [](Bytes name) { return name.contains(kGuestMark); });
}

// A holder with our port is an earlier instance of this server, for example in another container.
// One that has started in the same moment may not have written its port yet.
bool FileLocks::is_held_at_other_port(const std::string& lock) const {
  constexpr int kLooks = 50;
  for (int look = 0; look < kLooks; ++look) {
    const std::optional<std::int64_t> port = port_in(node_.env().files(), lock);
    if (port && port != own_port(node_.settings())) return true;
    node_.env().main_loop().hang(10ms);
  }
  return false;
}

void FileLocks::become_guest() {
  const config::Settings& settings = node_.settings();
  node_.logger().warning(
      "Several servers use the directory {}, so this one saves its snapshots to {} instead of {}.",
      settings.persistence.directory, guest_name(settings), settings.persistence.rdb_file);
  node_.main_worker().alone(
      [&] { node_.config().edit().persistence.rdb_file = guest_name(settings); });
}

Result<> FileLocks::start() {
  Files& files = node_.env().files();
  const config::Settings& settings = node_.settings();
  const config::Persistence& s = settings.persistence;
  const std::string aof = aof_lock(settings);
  if (!s.append_only) {
    may_use_aof_ = !files.exists(aof) || (!is_reserved(aof) && !is_refused(files.lock(aof)));
  } else if (is_reserved(aof) || !take(aof, own_port(settings))) {
    return lock_conflict(aof);
  }
  const std::string own = in_directory(settings, guest_name(settings));
  if (files.exists(own) || files.exists(own + ".lock")) become_guest();
  if (s.save_points.empty() && !s.append_only) return {};
  const std::string wanted = s.rdb_file;
  Result<> locked = before_save();
  if (s.rdb_file != wanted) inherited_ = in_directory(settings, wanted);
  return s.save_points.empty() ? Result<>() : locked;
}

Result<> FileLocks::before_save() {
  const config::Settings& settings = node_.settings();
  const std::string lock = snapshot_lock(settings);
  if (settings.persistence.rdb_file.empty() || held_.contains(lock)) return {};
  if (!is_reserved(lock) && take(lock, own_port(settings))) return {};
  if (!is_held_at_other_port(lock)) return lock_conflict(lock);
  become_guest();
  const std::string own = snapshot_lock(settings);
  return take(own, own_port(settings)) ? Result<>() : lock_conflict(own);
}

Result<> FileLocks::on_settings(const config::Settings& settings) {
  const config::Persistence& s = settings.persistence;
  std::vector<std::string> locks;
  if ((!s.save_points.empty() && !s.rdb_file.empty()) || held_.contains(snapshot_lock(settings)))
    locks.push_back(snapshot_lock(settings));
  if (s.append_only) locks.push_back(aof_lock(settings));
  const auto is_lost = [&](const std::string& lock) {
    return (held_.erase(lock) == 0 && is_reserved(lock)) || !take(lock, own_port(settings));
  };
  std::erase_if(held_,
                [&](const auto& each) { return std::ranges::count(locks, each.first) == 0; });
  const auto lost = std::ranges::find_if(locks, is_lost);
  return lost == locks.end() ? Result<>() : lock_conflict(*lost);
}

}  // namespace banyan::node
