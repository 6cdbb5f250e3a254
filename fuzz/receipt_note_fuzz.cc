// Property: any argument of PING is either no receipt, or one that is read again as it is written.
#include <array>
#include <cstdint>

#include "base/check.h"
#include "resp/receipt_note.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using banyan::resp::ReceiptNote;
  const auto parse = [](banyan::Bytes text) {
    return ReceiptNote::parse(std::array<banyan::Bytes, 2>{"PING", text});
  };
  const auto first = parse({reinterpret_cast<const char*>(data), size});
  if (!first) return 0;
  const std::string text = first->text();
  CHECK(!first->reply.empty() && parse(text) == first);
  return 0;
}
