#include "commands/time_series/access.h"

namespace banyan::series_commands {
namespace {

Result<> check_entry(const store::Entry* entry) {
  if (entry == nullptr) return refuse("the key does not exist");
  if (entry->type() != SeriesBody::kType) return wrong_type();
  return {};
}

}  // namespace

// RedisTimeSeries puts ERR before the usual text.
std::unexpected<Error> wrong_type() { return fail(Error(Errc::wrong_type).reply_line()); }

Result<const Series*> read_series(Call& call) {
  const store::Entry* const entry = call.db.find(call.key());
  TRY_DO(check_entry(entry));
  return &SeriesBody::of(entry->body());
}

Result<commands::Database::Place> find_to_change(Call& call, const store::Key& key) {
  const commands::Database::Place place = call.db.place(key);
  TRY_DO(check_entry(place ? place.entry() : nullptr));
  return place;
}

Series& insert_series(Call& call, const store::Key& key, Series series) {
  store::Entry* const entry = store::Entry::make_collection(key.text, SeriesBody::kType);
  SeriesBody::assign(entry->body(), std::move(series));
  call.db.insert(key, entry);
  return SeriesBody::of(entry->body());
}

// Every option precedes the labels, so that no server finds one among them (options.h).
void log_definition(Call& call, Bytes command, const Series& series) {
  if (!call.effects().wanted()) return;
  const Options& it = series.options;
  const std::string retention = std::to_string(it.retention),
                    bytes = std::to_string(it.chunk_bytes),
                    interval = std::to_string(it.ignored_interval),
                    difference = format_double(it.ignored_difference);
  std::vector<Bytes> words{command, series.identity().name()};
  const auto add = [&words](std::initializer_list<Bytes> more) { words.insert(words.end(), more); };
  add({"RETENTION", retention, "CHUNK_SIZE", bytes, "IGNORE", interval, difference});
  add({"ENCODING", it.is_uncompressed ? "UNCOMPRESSED" : "COMPRESSED"});
  add({"DUPLICATE_POLICY", name_of(it.on_duplicate), "LABELS"});
  series.identity().for_each_label([&](time_series::Label each) { add({each.name, each.value}); });
  call.effects().instead(words);
}

}  // namespace banyan::series_commands
