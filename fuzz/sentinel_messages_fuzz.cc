// Properties: a hello that can be parsed is written back unchanged; a signed hello is accepted only
// with the right password; any text is accepted as INFO, and its fields are read again as they are
// written.
#include "base/check.h"
#include "protocols/sentinel/hello.h"
#include "protocols/sentinel/info.h"
#include "resp/info_text.h"

using namespace banyan;

namespace {

std::string sign(Bytes key, Bytes text) {
  return std::string(key) + std::to_string(std::hash<Bytes>()(text));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes text(reinterpret_cast<const char*>(data), size);
  for (const sentinel::Address& address : sentinel::parse_info(text).replicas)
    CHECK(address.port > 0 && !address.host.empty());
  for (const resp::InfoField& field : resp::info_fields(text)) {
    const std::string line = std::string(field.name) + ":" + std::string(field.value) + "\r\n";
    CHECK(resp::info_fields(line).size() == 1 && resp::info_field(line, field.name) == field.value);
    CHECK(!resp::info_item(field.value, "ip").contains(','));
    CHECK(resp::info_index(field.name, "db").value_or(0) >= 0);
  }
  const auto hello = sentinel::parse_hello(text);
  if (!hello) return 0;
  const std::string written = sentinel::write_hello(*hello);
  CHECK(sentinel::parse_hello(written) == hello);
  const std::string is_signed = sentinel::sign_hello(written, sign, "a");
  CHECK(sentinel::parse_signed_hello(is_signed, sign, "a") == hello);
  CHECK(!sentinel::parse_signed_hello(is_signed, sign, "b"));
  CHECK(!sentinel::parse_signed_hello(written, sign, "a"));
  return 0;
}
