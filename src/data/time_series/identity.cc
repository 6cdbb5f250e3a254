#include "data/time_series/identity.h"

#include "base/check.h"

namespace banyan::time_series {

void Identity::append_text(std::string& packed, Bytes text) {
  CHECK(text.size() <= UINT32_MAX);
  if (text.size() < kLong) {
    packed += static_cast<char>(text.size());
  } else {
    char head[5] = {static_cast<char>(kLong)};
    store_to(head + 1, static_cast<std::uint32_t>(text.size()));
    packed.append(head, sizeof head);
  }
  packed += text;
}

bool Identity::is_valid(Bytes packed) {
  std::size_t texts = 0;
  for (; !packed.empty(); ++texts) {
    const std::size_t first = static_cast<unsigned char>(packed[0]);
    if (first == kLong && packed.size() < 5) return false;
    const std::size_t size =
        first == kLong ? 5UZ + load<std::uint32_t>(packed.data() + 1) : 1 + first;
    if (size > packed.size()) return false;
    packed.remove_prefix(size);
  }
  return texts % 2 == 1;
}

std::size_t Identity::label_count() const {
  std::size_t count = 0;
  for_each_label([&count](const Label&) { ++count; });
  return count;
}

std::optional<Bytes> Identity::find(Bytes label) const {
  std::optional<Bytes> value;
  (void)any_label([&](const Label& each) {
    if (each.name == label) value = each.value;
    return value.has_value();
  });
  return value;
}

}  // namespace banyan::time_series
