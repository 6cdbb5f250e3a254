#include "protocols/active/expiry.h"

#include <cstring>

#include "data/values/hash_value.h"
#include "protocols/active/data.h"
#include "resp/by_server.h"
#include "resp/expiry_note.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

static_assert(resp::kExpiryNotePrefix.back() == static_cast<char>(Note::below));
constexpr Bytes kRevivalPrefix = "active:w=";
static_assert(kRevivalPrefix[kNotePrefix.size()] == static_cast<char>(Note::whole));

bool is_small(char letter) { return letter >= 'a' && letter <= 'z'; }

}  // namespace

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
  std::string command;
  resp::append_command(command, words);
  return command;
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

std::string marked_name(Bytes name, Beginning beginning) {
  std::string marked = upper(name);
  char& letter = marked[marked.size() - (beginning == Beginning::key ? 1 : 2)];
  letter = static_cast<char>(letter | 0x20);
  return marked;
}

Beginning beginning_in(Bytes name) {
  constexpr std::size_t kLettersMin = 4;
  if (name.size() < kLettersMin || is_small(name[0])) return Beginning::none;
  const Bytes::const_iterator small = std::ranges::find_if(name, is_small);
  if (small == name.end() - 1) return Beginning::key;
  return small == name.end() - 2 && !is_small(name.back()) ? Beginning::field : Beginning::none;
}

std::string Revival::note() const {
  Packer out{std::string(kRevivalPrefix)};
  expiry.pack(out);
  return std::move(out.bytes += commands);
}

std::optional<Revival> Revival::of(const Write& write) {
  if (!write.note || write.note->kind != Note::whole || !write.note->content.starts_with('='))
    return std::nullopt;
  Unpacker in(write.note->content.substr(1));
  Revival revival{Dot::unpack(in), in.rest()};
  Writes writes(revival.commands, 0, 0);
  const Write* const first = writes.next();
  if (first == nullptr || first->note || first->keys().first == 0) return std::nullopt;
  return revival;
}

bool Revival::may_be_in(const Section& section) {
  return ::memmem(section.bytes.data(), section.bytes.size(), kRevivalPrefix.data(),
                  kRevivalPrefix.size()) != nullptr;
}

}  // namespace banyan::active
