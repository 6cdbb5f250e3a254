#include "data/encodings/disputed_lengths.h"

namespace banyan::encodings {
namespace {

// Its back length may be missing.
bool begins_with_disputed_entry(Bytes rest) {
  constexpr std::size_t kHeadBytes = 5;
  if (rest.size() < kHeadBytes || listpack_entry::byte_at(rest.data()) != 0xf0) return false;
  const std::size_t size = load<std::uint32_t>(rest.data() + 1);
  const Bytes text = rest.substr(kHeadBytes, size);
  return text.size() == size && is_disputed(text);
}

// Copies the first entry of `rest`, and returns the size that it has there; 0 if it is invalid.
std::size_t copy_entry(Bytes rest, std::string& to) {
  if (const char* const next = listpack_entry::checked_next(rest.begin(), rest.end())) {
    to.append(rest.begin(), next);
    return static_cast<std::size_t>(next - rest.begin());
  }
  if (!begins_with_disputed_entry(rest)) return 0;
  const std::size_t body = listpack_entry::body_bytes_at(rest.data());
  const std::size_t short_bytes = listpack_entry::back_length_bytes(body) - 1;
  if (!rest.substr(body).starts_with(Bytes("\x7f\xff\xff\xff", short_bytes))) return 0;
  to += rest.substr(0, body);
  to += '\0';
  to.append(short_bytes, '\xff');
  return body + short_bytes;
}

}  // namespace

bool has_disputed_entry(ListpackView pack) {
  constexpr std::size_t kDisputedBytesMin = 16'383;
  if (pack.total_bytes() < kDisputedBytesMin) return false;
  for (auto at = pack.begin(); at != pack.end(); at = pack.after(at))
    if (is_disputed(pack.get(at).text)) return true;
  return false;
}

bool accept_listpack(Bytes& bytes, std::string& room) {
  if (validate_listpack(bytes, true)) return true;
  if (!validate_listpack(bytes, false)) return false;
  std::string copy(bytes.substr(0, ListpackView::kHeaderBytes));
  Bytes rest = bytes.substr(copy.size(), bytes.size() - ListpackView::kEmptyBytes);
  while (!rest.empty()) {
    const std::size_t size = copy_entry(rest, copy);
    if (size == 0) return false;
    rest.remove_prefix(size);
  }
  copy += bytes.back();
  store_to(copy.data(), static_cast<std::uint32_t>(copy.size()));
  if (!validate_listpack(copy, true)) return false;
  room = std::move(copy);
  bytes = room;
  return true;
}

}  // namespace banyan::encodings
