// XADD key BLOCK id bytes, with which the source of a slot move sends a block of entries as RDB
// holds it. That is several times quicker than a command for each entry. The log gets those
// commands.
#include "commands/streams/stream_handlers.h"
#include "data/values/stream.h"

namespace banyan::streams {

namespace {

void log_entries(Call& call, const values::StreamValue& stream, values::StreamId first) {
  std::vector<Bytes> words;
  std::vector<values::StreamEntry::Room> rooms;
  for (values::StreamReader reader(stream, first, values::kStreamIdMax); reader.next();) {
    values::StreamEntry& entry = reader.entry();
    const values::StreamIdText id(entry.id);
    words.assign({"XADD", call.key().text, id.text()});
    rooms.resize(entry.pairs);
    for (values::StreamEntry::Room& room : rooms) {
      const auto [field, value] = entry.next_pair(room);
      words.push_back(field);
      words.push_back(value);
    }
    call.effects().instead(words);
  }
}

}  // namespace

Result<> add_block(Call& call) {
  if (call.size() != 5 || call.arg(3).size() != values::kRawStreamIdBytes)
    return fail(Errc::syntax);
  const values::StreamId id = values::read_raw_stream_id(call.arg(3).data());
  TRY(values::StreamBlock block, values::StreamBlock::decode(id, call.arg(4)));
  TRY(const commands::Database::Place place, call.db.place(call.key(), values::Type::stream));
  if (block.live() == 0 || (place && id <= values::Stream::of(place.entry()->body()).last_id()))
    return fail("the block is empty, or does not follow the entries of the stream");
  TRY(store::Entry* const entry, call.db.open(call.key(), values::Type::stream));
  values::StreamValue& stream = values::Stream::of(entry->body());
  stream.append(std::move(block));
  call.db.changed(call.key(), commands::EventKind::stream, "xadd");
  if (call.effects().wanted()) log_entries(call, stream, id);
  call.reply.ok();
  return {};
}

}  // namespace banyan::streams
