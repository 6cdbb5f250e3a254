#include "programs/backup/recording/writer_claim.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <thread>

#include "base/take_until.h"
#include "programs/backup/recording/machine.h"

namespace banyan::backup {
namespace {

constexpr Duration kSilenceMax = WriterClaim::kSilenceMax, kRecordPollPause = 500ms;

// Returns "PID@SPACE@START" for a process that is alive, and otherwise an empty string. The space
// is the boot of this machine and the namespace in which the ID counts.
std::string identify_process(Files& files, Bytes id) {
  constexpr int kFieldsBeforeStart = 19;
  struct stat space{};
  const auto boot = read_whole_file(files, "/proc/sys/kernel/random/boot_id");
  const auto facts = read_whole_file(files, fmt::format("/proc/{}/stat", id));
  if (!boot || !facts || ::stat("/proc/self/ns/pid", &space) != 0) return "";
  Bytes fields = trim(Bytes(*facts).substr(facts->rfind(')') + 1));
  if (fields.starts_with('Z')) return "";
  for (int i = 0; i < kFieldsBeforeStart; ++i) take_until(fields, ' ');
  return fmt::format("{}@{}.{}.{}@{}", id, trim(*boot), space.st_ino, ::geteuid(),
                     take_until(fields, ' '));
}

std::unexpected<Error> held_by(const WriterRecord& other, Bytes verb) {
  constexpr Bytes kAdvice = "; `banyan backup request` asks it for a full backup";
  Bytes process = other.process;
  return fail(
      Errc::read_only,
      fmt::format("another backup program {} this destination: process {} on {}{}", verb,
                  take_until(process, '@'), other.host, other.takes_requests ? kAdvice : ""));
}

Result<> await_end_of(const Repository& repository, WriterRecord& last, Bytes own) {
  if (last.has_ended || (!own.empty() && own == last.process)) return {};
  Bytes other = last.process;
  const Bytes id = take_until(other, '@');
  take_until(own, '@');
  if (!own.empty() && take_until(own, '@') == take_until(other, '@')) {
    if (identify_process(repository.env.files(), id) != last.process) return {};
    return held_by(last, "is writing to");
  }
  repository.console.say(fmt::format(
      "waiting up to {} s to see whether the previous backup program, on {}, is still running",
      kSilenceMax / 1s, last.unreadable ? "an unknown machine" : last.host));
  for (Duration waited = 0s; waited < kSilenceMax; waited += kRecordPollPause) {
    std::this_thread::sleep_for(kRecordPollPause);
    if (repository.console.is_stopping) return fail(Errc::closed, "interrupted");
    TRY(const std::optional<WriterRecord> now, read_last_writer(repository.destination));
    if (!now || now->is_same_as(last)) continue;
    if (now->unreadable) return std::unexpected(*now->unreadable);
    if (now->number != last.number || !now->has_ended) return held_by(*now, "is writing to");
    last = *now;
    break;
  }
  return {};
}

Result<UnixMs> await_answer(const Repository& repository, WriterRecord writer,
                            const std::string& request) {
  constexpr Duration kTroubleMax = 30s;
  for (Duration silent{}, troubled{}; silent < kSilenceMax && troubled < kTroubleMax;) {
    std::this_thread::sleep_for(kRecordPollPause);
    if (repository.console.is_stopping) return fail(Errc::closed, "interrupted");
    TRY(const std::optional<WriterRecord> now, read_last_writer(repository.destination));
    if (now && now->news.answers.contains(request)) return now->news.answers.at(request);
    if (!now || now->number != writer.number || now->has_ended)
      return fail("the running backup program was stopped or reloaded; repeat the command");
    silent = now->is_same_as(writer) ? silent + kRecordPollPause : 0s;
    troubled = now->news.trouble.empty() ? 0s : troubled + kRecordPollPause;
    writer = *now;
  }
  if (writer.news.trouble.empty()) return fail("the running backup program does not respond");
  return fail("the running backup program cannot take a backup: " + writer.news.trouble);
}

}  // namespace

Result<WriterClaim> WriterClaim::take(const Repository& repository, bool takes_requests) {
  Destination& destination = repository.destination;
  WriterRecord own{.number = 1,
                   .host = own_machine(repository.env.files()).host,
                   .process = identify_process(repository.env.files(), std::to_string(::getpid())),
                   .takes_requests = takes_requests};
  TRY(std::optional<WriterRecord> last, read_last_writer(destination));
  if (last) {
    TRY_DO(await_end_of(repository, *last, own.process));
    own.number = last->number + 1;
    own.last_segment = last->last_segment;
    own.accepted_on = last->accepted_on;
    own.news = {.backup = last->news.backup, .keys = last->news.keys};
  }
  if (!destination.put_if_absent(writer_name(own.number), to_bytes(own))) {
    (void)destination.remove_unfinished();  // they may have filled the destination
    TRY_DO(destination.put_if_absent(writer_name(own.number), to_bytes(own)));
  }
  // Some servers ignore the condition of the write. On most of them, reading the record back still
  // reveals that another writer has won.
  TRY(const std::optional<WriterRecord> stored, read_last_writer(destination));
  if (!stored || stored->number < own.number)
    return fail(Errc::io, "the destination does not list what was just stored in it");
  if (stored->unreadable) return std::unexpected(*stored->unreadable);
  if (!stored->is_same_as(own)) return held_by(*stored, "is writing to");
  TRY(const std::vector<StoredObject> records, destination.list("writers"));
  for (const StoredObject& record : records)
    if (record.name < writer_name(own.number)) (void)destination.remove(record.name);
  return WriterClaim(destination, std::move(own));
}

Result<std::set<std::string>> WriterClaim::renew(std::uint64_t last_segment, WriterNews news) {
  record_.news = std::move(news);
  ++record_.beats;
  record_.last_segment = std::max(record_.last_segment, last_segment);
  TRY(const std::optional<WriterRecord> last, read_last_writer(*destination_));
  if (last && (last->number > record_.number ||
               (last->number == record_.number && last->process != record_.process &&
                !last->process.empty())))
    return held_by(*last, "has taken over");
  if (!last) return fail(Errc::read_only, "the destination has been emptied while it was in use");
  TRY_DO(destination_->put(writer_name(record_.number), to_bytes(record_)));
  return last->requests;
}

Result<> WriterClaim::release(std::uint64_t last_segment, const std::optional<WriterNews>& news) {
  record_.has_ended = true;
  TRY_DO(renew(last_segment, news.value_or(record_.news)));
  return {};
}

Result<UnixMs> ask_writer_for_backup(const Repository& repository) {
  TRY(const std::optional<WriterRecord> last, read_last_writer(repository.destination));
  if (last && last->unreadable) return std::unexpected(*last->unreadable);
  if (!last || last->has_ended || !last->takes_requests)
    return fail(
        "no backup program that takes requests is running for this destination; use "
        "`banyan backup create`");
  const WriterRecord& writer = *last;
  const std::string request = request_name(writer.number, random_hex(repository.env, 16));
  Bytes process = writer.process;
  repository.console.say(
      fmt::format("asking the running backup program (process {} on {}) for a full backup",
                  take_until(process, '@'), writer.host));
  TRY_DO(repository.destination.put(request, "\n"));
  Result<UnixMs> answer = await_answer(repository, writer, request);
  (void)repository.destination.remove(request);  // otherwise the next writer does
  return answer;
}

}  // namespace banyan::backup
