#include "programs/backup/recording/start.h"

#include <fmt/core.h>

#include "client/url.h"
#include "programs/backup/recording/machine.h"
#include "resp/info_text.h"

namespace banyan::backup {
namespace {

// Returns true if the address is local and the last backup was taken on another machine, where the
// same address named another server.
bool is_ambiguous(const Address& address, const Applicant& source) {
  return source.machine.differs_from(source.last_machine) && is_local(address);
}

bool has_ambiguous_address(const Applicant& source) {
  return std::ranges::any_of(source.shape.deployment.origins.front().servers,
                             [&](const Address& each) { return is_ambiguous(each, source); });
}

bool share_an_address(const std::string& url, const Applicant& source) {
  const Result<client::Deployment> earlier = client::parse_url(url);
  if (!earlier) return url == source.name && !has_ambiguous_address(source);
  const client::Origin &one = earlier->origins.front(),
                       &other = source.shape.deployment.origins.front();
  return one.sentinel_group == other.sentinel_group &&
         std::ranges::any_of(other.servers, [&](const Address& each) {
           return std::ranges::count(one.servers, each) > 0 && !is_ambiguous(each, source);
         });
}

// Returns the replication IDs that the destination has recorded. After a failover, only the log has
// the current ones, and we can read an encrypted log only if we have a secret key.
std::set<std::string> recorded_ids(const Repository& repository, const Catalog& catalog) {
  std::set<std::string> ids;
  for (const Base& base : catalog.backups.back().bases)
    ids.insert({data_id_of(base.replication_id), base.run_id});
  if (const SegmentEntry* const entry = catalog.find_serving(std::nullopt))
    if (const auto segment = read_segment(repository.destination, repository.keys, *entry))
      for (const Stretch& stretch : segment->stretches)
        ids.insert(data_id_of(stretch.to.at.replid));
  ids.erase("");
  return ids;
}

Result<bool> is_known_source(const Repository& repository, const Catalog& catalog,
                             const Applicant& source) {
  if (catalog.backups.empty()) return true;
  if (!source.is_known_by_ids_only && share_an_address(catalog.backups.back().source, source))
    return true;
  const std::set<std::string> ids = recorded_ids(repository, catalog);
  Servers servers(repository.env, source.shape.deployment);
  TRY(const Servers::Answers answers, servers.ask_each_primary({"INFO"}));
  Result<bool> outcome = false;
  for (const Servers::Answer& answer : answers) {
    if (!answer.replies) outcome = fail(Errc::timed_out, answer.replies.error().describe());
    const Bytes info = answer.replies ? Bytes(answer.replies->front().text) : "";
    if (ids.contains(data_id_of(resp::info_field(info, "master_replid"))) ||
        ids.contains(data_id_of(resp::info_field(info, "master_replid2"))) ||
        ids.contains(std::string(resp::info_field(info, "run_id"))))
      return true;
  }
  return outcome;
}

// Refuses a source other than the one whose backups the destination holds. Otherwise, a mistyped
// port would add backups of the wrong server, and retention would remove those of the right one.
Result<> check_source(const Repository& repository, const Catalog& catalog,
                      const Applicant& source) {
  if (source.is_new_source) return {};
  TRY(const bool is_known, is_known_source(repository, catalog, source));
  if (is_known) return {};
  std::string earlier = catalog.backups.back().source, present = source.name;
  if (has_ambiguous_address(source)) {
    earlier += fmt::format(" on another machine ({})", source.last_machine.host);
    present += fmt::format(" on this machine ({})", source.machine.host);
  }
  return fail(fmt::format(
      "the backups in this destination were taken from {}, and the IDs of {} do not show that it "
      "has the same data; use another destination, or --new-source if it has",
      earlier, present));
}

Result<RecordedState> read_last_state(const Repository& repository, const Catalog& catalog) {
  RecordedState last{catalog.backups.back()};
  if (catalog.writer && catalog.writer->news.backup == last.backup.id)
    for (const std::uint64_t keys : catalog.writer->news.keys)
      last.point.shards.push_back({.keys = keys});
  const SegmentEntry* const entry = catalog.find_serving(std::nullopt);
  if (entry == nullptr || entry->backup != last.backup.id) return last;
  const Result<Segment> segment = read_segment(repository.destination, repository.keys, *entry);
  if (!segment && is_outage(segment.error())) return std::unexpected(segment.error());
  if (segment && !segment->points.empty()) last.point = segment->points.back();
  return last;
}

// Fails with Errc::no_auth unless one of these identities opens each snapshot of the backup.
Result<> check_bases_open(const Repository& repository, const Backup& backup,
                          const Identities& identities) {
  constexpr std::size_t kHeaderBytesMax = std::size_t{32} << 10U;
  for (const Base& base : backup.bases) {
    if (!is_encrypted(base.object)) continue;
    TRY(const std::string start, repository.destination.read(base.object, 0, kHeaderBytesMax));
    TRY_DO(AgeDecryptor(identities, [](Bytes) { return Result<>(); }).add(start));
  }
  return {};
}

// A log is of no use without its snapshots. After a change of the key, a new backup is taken at
// once, so that the latest state does not depend on the former key.
Result<> check_key(const Repository& repository, const Backup& backup) {
  const Identities& all = repository.keys.identities;
  if (all.empty()) return {};
  const Result<> opened = check_bases_open(repository, backup, all);
  if (!opened && opened.error().code() == Errc::no_auth)
    return fail("warning: no key in the file opens the last backup, nor perhaps the earlier ones");
  TRY_DO(opened);
  if (all.size() > 1 && !check_bases_open(repository, backup, {all.front()})) {
    repository.console.say("the key has changed, so a full backup is taken");
    repository.console.wants_backup = true;
  }
  return {};
}

Result<> resume_log(const Repository& repository, const Catalog& catalog, const Applicant& source,
                    Start& start) {
  const SegmentEntry& last = catalog.segments.back();
  if (is_encrypted(last.object.name) == repository.keys.empty()) return fail("it is not encrypted");
  if (!check_readable(last.object.name, repository.keys)) return fail("that needs a secret key");
  TRY(Segment segment, read_segment(repository.destination, repository.keys, last));
  if (segment.backup == 0) return {};
  TRY(const Backup* const backup, catalog.find_backup(segment.backup));
  if (source.is_new_source &&
      (backup->source != source.name || has_ambiguous_address(source) || backup->open_break))
    return fail("--new-source was given");
  TRY_DO(catalog.check_continuable(*backup));
  TRY_DO(check_key(repository, *backup));
  start.backup = *backup;
  start.stretches = std::move(segment.stretches);
  return {};
}

}  // namespace

Result<Start> find_start(const Repository& repository, Catalog& catalog, const Applicant& source) {
  if (repository.keys.empty() && !catalog.segments.empty() &&
      is_encrypted(catalog.segments.back().object.name))
    return fail("the backups in this destination are encrypted, so --key-file is needed");
  TRY_DO(check_source(repository, catalog, source));
  if (const Result<> removed = repository.destination.remove_unfinished(); !removed)
    repository.console.say("unfinished uploads cannot be removed: " + removed.error().describe());
  // If the segment cannot be removed, readers ignore it once this writer has used its number.
  if (!catalog.segments.empty() && catalog.is_unfinished(catalog.segments.back())) {
    (void)repository.destination.remove(catalog.segments.back().object.name);
    catalog.segments.pop_back();
  }
  Start start{.segment = catalog.last_segment() + 1};
  if (source.continues_log && !catalog.segments.empty())
    if (const Result<> resumed = resume_log(repository, catalog, source, start); !resumed) {
      // We do not start anew with a key that cannot open the existing backups. The key file may be
      // the wrong one, and retention would then remove the backups that the right one opens.
      if (is_outage(resumed.error()) || resumed.error().code() == Errc::no_auth)
        return std::unexpected(resumed.error());
      repository.console.say("the log cannot be continued, so a new backup begins: " +
                             resumed.error().describe());
    }
  if (!catalog.backups.empty() && (!source.is_new_source || start.backup)) {
    TRY(start.last, read_last_state(repository, catalog));
  }
  return start;
}

}  // namespace banyan::backup
