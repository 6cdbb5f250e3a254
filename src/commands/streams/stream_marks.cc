// Also the commands about the producers of a stream: XCFGSET and XIDMPRECORD.
#include "commands/streams/stream_marks.h"

#include <optional>

#include <fmt/core.h>

#include "commands/streams/stream_args.h"
#include "commands/streams/stream_handlers.h"
#include "data/values/stream.h"

namespace banyan::streams {

using namespace commands;
using values::StreamProducers;

namespace {

template <class Change>
void change_marks(Call& call, store::Entry& entry, const Change& change) {
  store::Table& table = call.db.context().keyspace.table(call.db.number(), call.key());
  table.forget_value(entry);
  change(values::Stream::of(entry.body()));
  table.note_value(entry);
}

StreamProducers::Limits limits_of(const Call& call, const values::StreamValue& stream) {
  if (stream.producers() != nullptr) return stream.producers()->limits();
  const values::EncodingLimits& settings = call.db.context().limits;
  return {settings.stream_idmp_seconds, settings.stream_idmp_size};
}

Result<> read_limit(const Call& call, std::size_t i, std::uint64_t max, Bytes unit,
                    std::optional<std::uint64_t>& limit) {
  const std::string name = upper(call.arg(i));
  if (limit) return fail(name + " specified multiple times");
  TRY(const std::int64_t value, call.int_arg(i + 1));
  if (value < 1 || static_cast<std::uint64_t>(value) > max)
    return fail(fmt::format("{} must be between 1 and {} {}", name, max, unit));
  limit = static_cast<std::uint64_t>(value);
  return {};
}

}  // namespace

Result<> check_format(const Call& call, Bytes feature) {
  if (call.db.context().rdb_format == config::RdbFormat::automatic || call.is_replayed()) return {};
  return fail(fmt::format("{} needs 'rdb-format auto': Redis 7 and Valkey cannot store its state",
                          feature));
}

StreamProducers& open_producers(Call& call, store::Entry& entry) {
  values::StreamValue& stream = values::Stream::of(entry.body());
  if (stream.producers() == nullptr)
    change_marks(call, entry, [&](values::StreamValue& marked) {
      marked.set_producers(StreamProducers(limits_of(call, marked)));
    });
  return *stream.producers();
}

void mark_released(Call& call, store::Entry& entry) {
  if (!values::Stream::of(entry.body()).has_released())
    change_marks(call, entry, [](values::StreamValue& marked) { marked.mark_released(); });
}

void record_message(Call& call, store::Entry& entry, Bytes producer, Bytes name, StreamId id) {
  StreamProducers& producers = open_producers(call, entry);
  producers.forget_expired(call.now());
  producers.remember(producer, name, id);
  ++producers.added;
  call.effects().instead(
      {"XIDMPRECORD", call.key().text, producer, name, values::StreamIdText(id).text()});
}

Result<> xcfgset(Call& call) {
  using Limits = StreamProducers::Limits;
  TRY(const Database::Place place, call.db.place(call.key(), values::Type::stream));
  if (!place) return fail(Errc::no_such_key);
  std::optional<std::uint64_t> seconds, size;
  for (std::size_t i = 2; i < call.size(); i += 2) {
    const bool is_duration = call.is(i, "IDMP-DURATION");
    if (i + 1 == call.size() || !(is_duration || call.is(i, "IDMP-MAXSIZE")))
      return fail(Errc::syntax);
    TRY_DO(is_duration ? read_limit(call, i, Limits::kSecondsMax, "seconds", seconds)
                       : read_limit(call, i, Limits::kSizeMax, "entries", size));
  }
  if (!seconds && !size) return fail("At least one parameter must be specified");
  TRY_DO(check_format(call, "XCFGSET"));
  const Limits before = limits_of(call, values::Stream::of(place.entry()->body()));
  const Limits wanted{seconds.value_or(before.seconds), size.value_or(before.size)};
  if (wanted != before) {
    open_producers(call, *call.db.writable(place)).set_limits(wanted);
    call.db.changed_quietly(call.key());
  }
  call.reply.ok();
  return {};
}

// A replica may still have a record that had expired on its primary: the new one replaces it.
Result<> xidmprecord(Call& call) {
  TRY(const Database::Place place, call.db.place(call.key(), values::Type::stream));
  if (!place) return fail(Errc::no_such_key);
  TRY(const StreamId id, stream_id_arg(call, 4));
  if (call.arg(2).empty()) return fail("producer ID must be non-empty");
  if (call.arg(3).empty()) return fail("idempotent ID must be non-empty");
  TRY_DO(check_format(call, "XIDMPRECORD"));
  const values::StreamValue& stream = values::Stream::of(place.entry()->body());
  if (!stream.contains(id)) return fail("No such message in stream");
  const StreamProducers* const producers = stream.producers();
  const auto known =
      producers ? producers->find(call.arg(2), call.arg(3), call.now()) : std::nullopt;
  if (known && known != id && !call.is_replayed())
    return fail("IID already exists for this producer with a different stream ID");
  if (known != id) {
    record_message(call, *call.db.writable(place), call.arg(2), call.arg(3), id);
    call.db.changed_quietly(call.key());
  }
  call.reply.ok();
  return {};
}

}  // namespace banyan::streams
