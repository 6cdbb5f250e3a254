#include "data/persist/dump.h"

#include <array>
#include <utility>

#include "base/check.h"
#include "base/crc.h"
#include "data/persist/hash_templates.h"
#include "data/persist/rdb_shape.h"

namespace banyan::persist {
namespace {

constexpr std::size_t kVersionBytes = 2;
constexpr std::size_t kChecksumBytes = 8;

template <class T>
void append_raw(std::string& out, T value) {
  std::array<char, sizeof value> bytes{};
  store_to(bytes.data(), value);
  out.append(bytes.data(), bytes.size());
}

std::unexpected<Error> wrong_footer() { return fail("DUMP payload version or checksum are wrong"); }

}  // namespace

Result<> check_dump_version(Bytes dump) {
  if (dump.size() < kVersionBytes + kChecksumBytes || !is_known_rdb_version(dump_version(dump)))
    return wrong_footer();
  return {};
}

void begin_dump(std::string& out, RdbType type) {
  CHECK(out.empty());
  out.push_back(static_cast<char>(type_byte(type)));
}

void end_dump(std::string& out, int version) { end_summed_dump(out, crc64(0, out), version); }

void end_summed_dump(std::string& out, std::uint64_t checksum, int version) {
  append_raw(out, static_cast<std::uint16_t>(version));
  append_raw(out, crc64(checksum, Bytes(out).substr(out.size() - kVersionBytes)));
}

Error bad_data_format() { return Error(Errc::corrupt, "DUMP payload integrity check failed"); }

int dump_version(Bytes dump) {
  return load<std::uint16_t>(dump.data() + dump.size() - kChecksumBytes - kVersionBytes);
}

Result<Bytes> dump_content(Bytes dump, bool verify_checksum) {
  if (dump.size() < kVersionBytes + kChecksumBytes) return wrong_footer();
  const std::size_t summed = dump.size() - kChecksumBytes;
  const int version = dump_version(dump);
  // Redis 8 leaves the checksum out of the payloads with which it moves a slot.
  const auto checksum = load<std::uint64_t>(dump.data() + summed);
  const bool has_none = checksum == 0 && version >= 12 && version < kRdbVersionOfValkey;
  if (verify_checksum && !has_none && checksum != crc64(0, dump.substr(0, summed)))
    return wrong_footer();
  return dump.substr(0, summed - kVersionBytes);
}

Result<DumpedValue> parse_dump(Bytes dump, bool verify_checksum) {
  TRY(const Bytes value, dump_content(dump, verify_checksum));
  if (value.empty()) return std::unexpected(bad_data_format());
  const int version = dump_version(dump);
  const auto first = static_cast<std::uint8_t>(value[0]);
  if (is_template_hash(first, version)) {
    RdbReader reader(value.substr(1));
    Result<std::string> hash = HashTemplates().expand(reader, first);
    if (!hash || !reader.at_end()) return std::unexpected(bad_data_format());
    const auto expanded = std::make_shared<const std::string>(*std::move(hash));
    return DumpedValue{RdbType::hash, version, *expanded, expanded};
  }
  const RdbType type = type_of_byte(first, version);
  const auto shape = payload_shape(type);
  if (!shape) return std::unexpected(bad_data_format());
  ShapeScanner scanner;
  scanner.start(1, *shape);
  const auto size = scanner.scan(value, 0);
  if (!size || *size != value.size()) return std::unexpected(bad_data_format());
  return DumpedValue{.type = type, .version = version, .payload = value.substr(1)};
}

}  // namespace banyan::persist
