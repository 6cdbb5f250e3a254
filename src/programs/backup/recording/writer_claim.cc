#include "programs/backup/recording/writer_claim.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <thread>

#include "base/take_until.h"

namespace banyan::backup {
namespace {

constexpr Duration kSilenceMax = 5 * WriterClaim::kRenewalPeriod;

// Returns "PID@SPACE@START" for a process that is alive, and otherwise an empty string. The space
// is the boot of this machine and the namespace in which the ID counts.
std::string identify_process(Files& files, Bytes id) {
  constexpr int kFieldsBeforeStart = 19;
  struct stat space {};
  const auto boot = read_whole_file(files, "/proc/sys/kernel/random/boot_id");
  const auto facts = read_whole_file(files, fmt::format("/proc/{}/stat", id));
  if (!boot || !facts || ::stat("/proc/self/ns/pid", &space) != 0) return "";
  Bytes fields = trim(Bytes(*facts).substr(facts->rfind(')') + 1));
  if (fields.starts_with('Z')) return "";
  for (int i = 0; i < kFieldsBeforeStart; ++i) take_until(fields, ' ');
  return fmt::format("{}@{}.{}.{}@{}", id, trim(*boot), space.st_ino, ::geteuid(),
                     take_until(fields, ' '));
}

std::string own_host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

std::unexpected<Error> held_by(const WriterRecord& other, Bytes verb) {
  Bytes process = other.process;
  return fail(Errc::read_only,
              fmt::format("another backup program {} this destination: process {} on {}", verb,
                          take_until(process, '@'), other.host));
}

Result<> await_end_of(const Repository& repository, const WriterRecord& last, Bytes own) {
  if (last.has_ended) return {};
  Bytes other = last.process;
  const Bytes id = take_until(other, '@');
  take_until(own, '@');
  if (!own.empty() && take_until(own, '@') == take_until(other, '@')) {
    if (identify_process(repository.env.files(), id) != last.process) return {};
    return held_by(last, "is writing to");
  }
  repository.console.say(fmt::format(
      "waiting up to {} s to see whether the previous backup program, on {}, is still running",
      kSilenceMax / 1s, last.host));
  for (Duration waited = 0s; waited < kSilenceMax; waited += 500ms) {
    std::this_thread::sleep_for(500ms);
    if (repository.console.is_stopping) return fail(Errc::closed, "interrupted");
    TRY(const std::optional<WriterRecord> now, read_last_writer(repository.destination));
    if (now && now->number == last.number && now->has_ended) return {};
    if (now && now != last) return held_by(*now, "is writing to");
  }
  return {};
}

}  // namespace

Result<WriterClaim> WriterClaim::take(const Repository& repository) {
  Destination& destination = repository.destination;
  WriterRecord own{.number = 1,
                   .host = own_host_name(),
                   .process = identify_process(repository.env.files(), std::to_string(::getpid()))};
  TRY(const std::optional<WriterRecord> last, read_last_writer(destination));
  if (last) {
    TRY_DO(await_end_of(repository, *last, own.process));
    own.number = last->number + 1;
    own.last_segment = last->last_segment;
  }
  TRY_DO(destination.put_if_absent(writer_name(own.number), to_bytes(own)));
  // Some servers ignore the condition of the write. On most of them, reading the record back still
  // reveals that another writer has won.
  TRY(const std::optional<WriterRecord> stored, read_last_writer(destination));
  if (!stored) return fail(Errc::io, "the destination does not list what was just stored in it");
  if (stored != own) return held_by(*stored, "is writing to");
  TRY(const std::vector<StoredObject> records, destination.list("writers"));
  for (const StoredObject& record : records)
    if (record.name < writer_name(own.number)) (void)destination.remove(record.name);
  return WriterClaim(destination, std::move(own));
}

Result<> WriterClaim::renew(std::uint64_t last_segment) {
  ++record_.beats;
  record_.last_segment = std::max(record_.last_segment, last_segment);
  TRY(const std::optional<WriterRecord> last, read_last_writer(*destination_));
  if (last && (last->number > record_.number ||
               (last->number == record_.number && last->process != record_.process &&
                !last->process.empty())))
    return held_by(*last, "has taken over");
  if (!last) return fail(Errc::read_only, "the destination has been emptied while it was in use");
  return destination_->put(writer_name(record_.number), to_bytes(record_));
}

Result<> WriterClaim::release(std::uint64_t last_segment) {
  record_.has_ended = true;
  return renew(last_segment);
}

}  // namespace banyan::backup
