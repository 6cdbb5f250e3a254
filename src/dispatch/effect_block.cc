#include "dispatch/effect_block.h"

#include "base/check.h"
#include "base/spare_room.h"
#include "base/take_until.h"
#include "resp/client_write.h"
#include "resp/expiry_note.h"
#include "resp/request_writer.h"

namespace banyan::dispatch {

namespace {
constexpr std::size_t kBodyBytesKept = 1024 * 1024;
}  // namespace

// An active site logs writes that change nothing here, with a PING before them. It also logs one
// before an expiry, which is not a write.
bool begins_with_write(Bytes commands) {
  (void)take_until(commands, '\n');
  (void)take_until(commands, '\n');
  const Bytes name = take_until(commands, '\r');
  if (name != "PING") return resp::is_client_write(name);
  (void)take_until(commands, '\n');
  (void)take_until(commands, '\n');
  return !commands.starts_with(resp::kExpiryNotePrefix);
}

void EffectBlock::add(unsigned database, const commands::Effects& effects,
                      std::span<const Bytes> words) {
  const bool verbatim = effects.verbatim() && effects.dirty() != 0 && !words.empty();
  const unsigned count = effects.count() + (verbatim ? 1 : 0);
  if (count == 0) return;
  CHECK((effects.count() == 0) == effects.encoded().empty());
  CHECK(!verbatim || !words.empty());
  if (count_ == 0) {
    first_database_ = database;
  } else if (database != last_database_) {
    resp::append_command(body_, {"SELECT", std::to_string(database)});
  }
  last_database_ = database;
  count_ += count;
  has_write_ = has_write_ || verbatim || (count > 1 && effects.dirty() != 0) ||
               begins_with_write(effects.encoded());
  body_ += effects.encoded();
  if (verbatim) resp::append_command(body_, words);
}

log::Offset EffectBlock::append_to(log::Log& log, UnixMs now, unsigned worker) {
  CHECK(count_ > 0 && !body_.empty());
  const log::EntryInfo info{.database = static_cast<std::uint16_t>(first_database_), .time = now};
  const log::Offset end =
      count_ > 1 ? log.append_block(info, body_, static_cast<std::uint16_t>(last_database_), worker)
                 : log.append(info, body_, worker);
  body_.clear();
  if (body_.capacity() > kBodyBytesKept) free_spare_room(body_);
  count_ = 0;
  has_write_ = false;
  return end;
}

}  // namespace banyan::dispatch
