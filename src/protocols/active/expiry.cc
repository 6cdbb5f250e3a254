#include "protocols/active/expiry.h"

#include "data/values/hash_value.h"
#include "protocols/active/data.h"
#include "resp/by_server.h"
#include "resp/expiry_note.h"
#include "resp/request_writer.h"

namespace banyan::active {

static_assert(resp::kExpiryNotePrefix.back() == static_cast<char>(Note::below));

Lifetime Lifetime::of(const Edit& expiry) {
  if (expiry.action == Edit::Action::remove_key) return {expiry.key};
  return {expiry.key, expiry.cells[0].name};
}

std::optional<UnixMs> Lifetime::deadline_in(const store::Entry* entry) const {
  if (entry == nullptr) return std::nullopt;
  if (!field) return entry->expiry();
  if (type_of(*entry) != Type::hash) return std::nullopt;
  values::HashRoom room;
  const auto found = values::HashView(entry->body()).find(*field, room);
  return found ? std::optional(found->expiry) : std::nullopt;
}

std::string Lifetime::deadline_command(UnixMs deadline) const {
  const std::string at = std::to_string(deadline);
  Command words = deadline == kNoExpiry ? Command{field ? "HPERSIST" : "PERSIST", key}
                                        : Command{field ? "HPEXPIREAT" : "PEXPIREAT", key, at};
  if (field) words.insert(words.end(), {"FIELDS", "1", *field});
  return encoded(words);
}

std::string Lifetime::value_in(const store::Entry& entry) const {
  std::string commands;
  if (!field) return append_as_cells(commands, entry), commands;
  values::HashRoom room;
  const auto found = values::HashView(entry.body()).find(*field, room);
  if (!found) return commands;
  resp::append_command(commands, {"HSET", key, *field, found->value});
  return commands += deadline_command(found->expiry);
}

std::string Lifetime::expiry_command(UnixMs deadline) const {
  return resp::encode_command({"PING", note_text(Note::below, std::to_string(deadline))}) +
         (field ? resp::encode_command({resp::by_server("HDEL"), key, *field})
                : resp::encode_command({resp::by_server("DEL"), key}));
}

std::string Lifetime::revival_command(const store::Entry& entry, const Dot& expiry) const {
  return resp::encode_command({"PING", Revival{expiry, value_in(entry)}.note()}) +
         deadline_command(deadline_in(&entry).value_or(kNoExpiry));
}

}  // namespace banyan::active
