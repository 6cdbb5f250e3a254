// XNACK: a consumer gives pending entries back, so that another one can claim them at once.
#include <optional>
#include <string>
#include <vector>

#include "commands/streams/stream_args.h"
#include "commands/streams/stream_handlers.h"
#include "commands/streams/stream_log.h"
#include "commands/streams/stream_marks.h"
#include "data/values/stream.h"

namespace banyan::streams {

using namespace commands;

namespace {

struct Release {
  std::vector<StreamId> ids;
  bool is_silent = false;                   // the last delivery does not count
  std::optional<std::uint64_t> deliveries;  // FATAL, RETRYCOUNT
  bool force = false;
};

// `i` is the word IDS, and moves to the last ID.
Result<std::vector<StreamId>> read_released_ids(const Call& call, std::size_t& i) {
  const std::int64_t count = parse_int(call.arg(++i)).value_or(0);
  if (count < 1) return fail("numids must be a positive integer");
  if (static_cast<std::uint64_t>(count) >= call.size() - i)
    return fail("number of IDs doesn't match numids");
  const std::size_t first = i + 1;
  i += static_cast<std::size_t>(count);
  return stream_id_args(call, first, static_cast<std::size_t>(count));
}

Result<Release> parse_release(const Call& call) {
  Release release{.ids = {}, .is_silent = call.is(3, "SILENT"), .deliveries = {}};
  if (call.is(3, "FATAL")) {
    release.deliveries = values::StreamPending::kDeliveriesMax;
  } else if (!release.is_silent && !call.is(3, "FAIL")) {
    return fail("mode must be SILENT, FAIL, or FATAL");
  }
  for (std::size_t i = 4; i < call.size(); ++i) {
    const bool has_value = i + 1 < call.size();
    if (call.is(i, "IDS") && has_value) {
      TRY(release.ids, read_released_ids(call, i));
    } else if (call.is(i, "RETRYCOUNT") && has_value) {
      TRY(const std::int64_t count, call.int_arg(++i));
      if (count < 0) return fail("Invalid RETRYCOUNT value, must be >= 0");
      release.deliveries = static_cast<std::uint64_t>(count);
    } else if (call.is(i, "FORCE")) {
      release.force = true;
    } else {
      return fail("Unrecognized XNACK option '" + std::string(call.arg(i)) + "'");
    }
  }
  if (release.ids.empty()) return fail("syntax error, expected IDS keyword");
  return release;
}

}  // namespace

// Each entry is logged with its number of deliveries, because reading a consumer's history raises
// that number on the primary only.
Result<> xnack(Call& call) {
  TRY(const Database::Place place, call.db.place(call.key(), values::Type::stream));
  if (!place || !values::Stream::of(place.entry()->body()).find_group(call.arg(2)))
    return no_such_group(call.key().text, call.arg(2));
  TRY(const Release release, parse_release(call));
  TRY_DO(check_format(call, "XNACK"));
  store::Entry& entry = *call.db.writable(place);
  values::StreamValue& stream = values::Stream::of(entry.body());
  values::StreamGroup& group = *stream.find_group(call.arg(2));
  std::int64_t released = 0;
  PendingLog log(call, {call.key(), call.arg(2)}, group);
  for (const StreamId id : release.ids) {
    if (group.find_pending(id) == nullptr && !(release.force && stream.contains(id))) continue;
    mark_released(call, entry);
    values::StreamPending& pending = group.release(id);
    if (release.is_silent && pending.deliveries > 0) --pending.deliveries;
    pending.deliveries = release.deliveries.value_or(pending.deliveries);
    log.release(pending);
    ++released;
  }
  log.flush();
  if (released > 0) call.db.changed_quietly(call.key());  // for those who wait with CLAIM
  call.reply.integer(released);
  return {};
}

}  // namespace banyan::streams
