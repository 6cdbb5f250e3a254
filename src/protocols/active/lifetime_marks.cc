#include "protocols/active/lifetime_marks.h"

#include <cstring>

namespace banyan::active {

namespace {

constexpr Bytes kRevivalPrefix = "active:w=";
static_assert(kRevivalPrefix[kNotePrefix.size()] == static_cast<char>(Note::whole));

bool is_small(char letter) { return letter >= 'a' && letter <= 'z'; }

}  // namespace

// ---- Beginnings.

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

// ---- Revivals.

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
