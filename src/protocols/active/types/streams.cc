// Streams, which stream_history.h and group_history.h merge. Each entry is a cell. Its ID
// identifies its site, because its sequence number modulo eight is the site's number.
#include "commands/streams/stream_args.h"
#include "commands/streams/stream_handlers.h"
#include "protocols/active/types/forms.h"

namespace banyan::active {
namespace {

const values::StreamValue* find_stream_value(Call& call) {
  const store::Entry* const entry = call.db.peek(call.key());
  return entry != nullptr && entry->type() == values::Type::stream
             ? &values::Stream::of(entry->body())
             : nullptr;
}

// The trim is logged with MAXLEN instead of MINID. On a Redis replica, MINID stops at a deleted
// entry with a higher ID, and the merge leaves such entries in front of one that it has inserted
// (stream_history.h).
void log_trim(Call& call, const values::StreamValue& stream) {
  values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
  const values::StreamId first =
      reader.next() ? reader.entry().id : stream.last_id().next().value_or(values::kStreamIdMax);
  call.effects().instead({"PING", note_text(Note::below, id_text(first))});
  call.effects().instead({"XTRIM", call.arg(1), "MAXLEN", std::to_string(stream.size())});
  if (stream.size() == 0 && first == stream.last_id())
    call.effects().instead({"XDEL", call.arg(1), id_text(first)});
}

// Discards what XADD or XTRIM has logged, and logs `first` instead. Their commands about groups,
// producers and single entries are logged again after it.
void log_stream_parts(Call& call, const Command& first) {
  const std::vector<Words> parts = all_logged(call);
  call.effects().take_back();
  if (!first.empty()) call.effects().instead(first);
  for (const Words& part : parts)
    if (part[0] == "XACK" || part[0] == "XDEL" || part[0] == "XIDMPRECORD") log(call, part);
}

void log_xtrim(Call& call) {
  log_stream_parts(call, {});
  log_trim(call, *find_stream_value(call));
}

// The actual ID is logged, because "$" means a different ID in other sites.
Result<> place_group(Call& call, const Rules&) {
  TRY_DO(run_handler(call));
  Words words(call.words.begin(), call.words.end());
  words[4] = id_text(find_stream_value(call)->find_group(words[3])->last_id);
  log_instead(call, words);
  return {};
}

// The consumer's pending entries are logged in an XACK, because other sites may concurrently
// deliver more entries to it.
Result<> remove_consumer(Call& call, const Rules&) {
  const values::StreamValue* const stream = find_stream_value(call);
  const auto* const group = stream != nullptr ? stream->find_group(call.arg(3)) : nullptr;
  const auto* const consumer = group != nullptr ? group->find_consumer(call.arg(4)) : nullptr;
  if (consumer == nullptr || consumer->pending.size() == 0) return run_handler(call);
  Words words{"XACK", std::string(call.arg(2)), std::string(call.arg(3))};
  const auto& ids = consumer->pending;
  for (auto at = ids.begin(); !ids.is_end(at); at = ids.next(at))
    words.push_back(id_text(ids.at(at)));
  TRY_DO(run_handler(call));
  log_instead(call, words);
  call.effects().instead(call.words);
  return {};
}

Result<> add_stream_entry(Call& call, const Rules& rules) {
  TRY(const streams::StreamAddOptions options, streams::parse_xadd(call));
  const values::StreamValue* stream = find_stream_value(call);
  const values::StreamId last = stream != nullptr ? stream->last_id() : values::StreamId();
  const std::uint64_t size = stream != nullptr ? stream->size() : 0;
  values::StreamId id = options.id;
  if (!options.has_id) id.ms = std::max(last.ms, static_cast<std::uint64_t>(call.now()));
  Command words(call.words.begin(), call.words.end());
  std::optional<values::StreamId> own_id;
  const std::uint64_t step = rules.sequence_step;
  if (!(options.has_id && options.has_seq) && last.seq < UINT64_MAX - step) {
    const std::uint64_t least = id.ms == last.ms ? last.seq + 1 : 0;
    id.seq = least + (rules.sequence_remainder + step - least % step) % step;
    own_id = id;
  }
  TRY_DO(streams::add_entry(call, options, own_id));
  if (call.effects().dirty() == 0) return {};
  stream = find_stream_value(call);
  words.erase(words.begin() + 2, words.begin() + static_cast<std::ptrdiff_t>(options.id_word));
  const std::string chosen = id_text(stream->last_id());
  words[2] = chosen;
  log_stream_parts(call, words);
  if (stream->size() <= size) log_trim(call, *stream);
  return {};
}

// [MAXLEN 0] id ...; MAXLEN 0 creates an empty stream.
void read_entry(Edit& edit, Rest rest, const Write& write) {
  edit.cells[0] = {rest[0], write.raw};
  if (equals_ignoring_case(rest[0], "MAXLEN")) edit.action = Action::group;
}

void read_trim(Edit& edit, Rest, const Write& write) {
  if (write.note) edit.cells[0].name = write.note->content;
}

void read_group(Edit& edit, Rest, const Write& write) {
  edit.is_addition = equals_ignoring_case(write.words[1], "CREATE");
}

constexpr Rule kStreamCommands[] = {
    {"xadd", add_stream_entry, Action::put, 5, read_entry},
    {"xdel", nullptr, Action::remove, 3, read_names},
    {"xtrim", if_changed<log_xtrim>, Action::trim, 4, read_trim},
    {"xgroup", nullptr, Action::group, 4, read_group},
    {"xgroup|create xgroup|setid", place_group},
    {"xgroup|delconsumer", remove_consumer},
    {"xsetid", nullptr, Action::group},
    {"xack xcfgset", nullptr, Action::group, 4},
    {"xidmprecord", nullptr, Action::group, 5},
    {"xclaim", nullptr, Action::group, 6},
    {"xnack", nullptr, Action::group, 7},
    {"xackdel xautoclaim xdelex xgroup|createconsumer xgroup|destroy xreadgroup"}};

}  // namespace

constexpr TypeRules kStreamRules{Type::stream, kStreamCommands};

}  // namespace banyan::active
