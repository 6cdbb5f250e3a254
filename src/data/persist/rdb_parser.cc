#include "data/persist/rdb_parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace banyan::persist {
namespace {

bool is_opcode(std::uint8_t byte) { return byte >= std::to_underlying(RdbOpcode::hash_template); }

std::string_view opcode_shape(RdbOpcode opcode, int version) {
  switch (opcode) {
    case RdbOpcode::hash_template:
      return "l(s)";
    case RdbOpcode::slot_import:
      return "s(ll)";
    case RdbOpcode::slot_info:
      return "lll";
    case RdbOpcode::function2:
      return "s";
    case RdbOpcode::function_pre_ga:
      return "";
    case RdbOpcode::module_aux:
      return "lm";
    case RdbOpcode::idle:
      return "l";
    case RdbOpcode::freq:
      return "1";
    case RdbOpcode::aux:
      return "ss";
    case RdbOpcode::resize_db:
      return "ll";
    case RdbOpcode::expire_ms:
      return "8";
    case RdbOpcode::expire_seconds:
      return "4";
    case RdbOpcode::select_db:
      return "l";
    case RdbOpcode::eof:
      return version < kRdbVersionWithChecksum ? "" : "8";
  }
  CHECK(false);
}

}  // namespace

std::string newer_version_warning(int version) {
  return fmt::format(
      "The snapshot has the RDB version {}, and the newest that Banyan knows is {}. It was loaded "
      "because all its records are of known kinds.",
      version, known_rdb_version(version));
}

std::unexpected<Error> RdbParser::corrupt(Bytes what, ErrorKind kind) const {
  return fail(Errc::corrupt, fmt::format("{} (at byte {})", what, offset_), {kind});
}

Result<const RdbItem*> RdbParser::next(Bytes& input) {
  CHECK(!at_end_);
  if (version_ == 0) {
    TRY_DO(take_header(input));
    return &item_;
  }
  while (true) {
    if (!scanning_) {
      needed_ = 1;
      if (input.empty()) return fail(Errc::need_more);
      if (is_template_hash(static_cast<std::uint8_t>(input[0]), version_)) [[unlikely]] {
        TRY_DO(take_template_hash(input));
        return &item_;
      }
      TRY_DO(start_item(input));
    }
    TRY(const std::size_t size, scanner_.scan(input, offset_));
    scanning_ = false;
    TRY(const bool is_item, decode(input.substr(0, size)));
    input.remove_prefix(size);
    offset_ += size;
    if (is_item) return &item_;
  }
}

const RdbKey* RdbParser::unfinished_key(Bytes input) {
  if (!scanning_ || is_opcode(static_cast<std::uint8_t>(input[0]))) return nullptr;
  RdbReader reader(input, offset_);
  reader.seek(1);
  const RdbKeyMeta meta = meta_;
  if (!decode_key(reader, type_of_byte(static_cast<std::uint8_t>(input[0]), version_)))
    return nullptr;
  meta_ = meta;
  return &std::get<RdbKey>(item_);
}

void RdbParser::pass_over(std::size_t bytes) {
  scanning_ = false;
  meta_ = {};
  offset_ += bytes;
}

Result<> RdbParser::take_header(Bytes& input) {
  const bool is_valkey = input.starts_with(kValkeyMagic.front());
  const Bytes magic = is_valkey ? kValkeyMagic : kRdbMagic;
  if (!magic.starts_with(input.substr(0, magic.size())))
    return corrupt("The data do not begin with the signature of an RDB file");
  needed_ = kRdbHeaderBytes;
  if (input.size() < kRdbHeaderBytes) return fail(Errc::need_more);
  int version = 0;
  for (const char c : input.substr(magic.size(), kRdbHeaderBytes - magic.size())) {
    if (c < '0' || c > '9')
      return corrupt("The data do not begin with the signature of an RDB file");
    version = version * 10 + (c - '0');
  }
  if (version < kRdbVersionMin || is_valkey != (version >= kRdbVersionOfValkey))
    return corrupt(fmt::format("RDB format version {} ({}) is not supported", version,
                               input.substr(0, kRdbHeaderBytes)));
  input.remove_prefix(kRdbHeaderBytes);
  offset_ += kRdbHeaderBytes;
  version_ = version;
  item_ = RdbHeader{version};
  return {};
}

Result<> RdbParser::take_template_hash(Bytes& input) {
  RdbReader reader(input, offset_);
  const auto read = [&]() -> Result<> {
    TRY(const std::uint8_t type, reader.byte());
    TRY_DO(reader.skip_string());
    TRY(value_scratch_, templates_.expand(reader, type));
    return {};
  };
  if (Result<> done = read(); !done) {
    needed_ = reader.needed();
    return done;
  }
  const std::size_t size = reader.position();
  reader.seek(1);
  TRY_DO(decode_key(reader, RdbType::hash));
  std::get<RdbKey>(item_).payload = value_scratch_;
  input.remove_prefix(size);
  offset_ += size;
  return {};
}

// In a version that we know, an unknown record is damage. In a newer one it is a new feature. The
// numbers of value types grow from 0, and those of opcodes shrink from 255.
std::unexpected<Error> RdbParser::refuse_record(Bytes input) {
  const auto first = static_cast<std::uint8_t>(input[0]);
  if (is_known_rdb_version(version_))
    return corrupt(fmt::format("unknown value type or opcode {}", first));
  std::string record = fmt::format("a record with the opcode {}", first);
  if (first < 128) {
    RdbReader reader(input, offset_);
    reader.seek(1);
    const Result<Bytes> key = reader.string(key_scratch_);
    needed_ = reader.needed();
    if (!key) return std::unexpected(key.error());
    record = fmt::format("the key {:?} of the value type {}", key->substr(0, 64), first);
  }
  return corrupt(
      fmt::format("The snapshot has the RDB version {} and contains {}, which Banyan cannot load",
                  version_, record),
      ErrorKind::foreign_data);
}

Result<> RdbParser::start_item(Bytes input) {
  const auto first = static_cast<std::uint8_t>(input[0]);
  if (RdbOpcode{first} == RdbOpcode::hash_template && !has_hash_templates(version_)) {
    if (version_ <= kRdbVersionOfValkey) return refuse_record(input);
    return corrupt(
        "The snapshot contains commands among its keys (opcode 242), which Banyan cannot load. "
        "Use a snapshot that Valkey has saved with BGSAVE",
        ErrorKind::foreign_data);
  }
  if (!is_opcode(first)) {
    const RdbType type = type_of_byte(first, version_);
    if (type == RdbType::unknown) return refuse_record(input);
    auto shape = payload_shape(type);
    if (!shape) return corrupt(shape.error().text());
    scanner_.start(1, "s", *shape);
  } else if (RdbOpcode{first} == RdbOpcode::slot_import && version_ < kRdbVersionOfValkey) {
    return corrupt(
        "opcode 243 (data that a module keeps about a key) is a record that Banyan cannot load",
        ErrorKind::foreign_data);
  } else if (RdbOpcode{first} == RdbOpcode::function_pre_ga) {
    return corrupt("functions in the format of a pre-release version of Redis are not supported");
  } else {
    scanner_.start(1, opcode_shape(RdbOpcode{first}, version_));
  }
  scanning_ = true;
  return {};
}

Result<bool> RdbParser::decode(Bytes item) {
  RdbReader reader(item, offset_);
  TRY(const std::uint8_t first, reader.byte());
  if (!is_opcode(first)) {
    TRY_DO(decode_key(reader, type_of_byte(first, version_)));
    return true;
  }
  switch (RdbOpcode{first}) {
    case RdbOpcode::slot_info: {
      TRY(const std::uint64_t slot, reader.length());
      TRY(const std::uint64_t keys, reader.length());
      TRY(const std::uint64_t with_expiry, reader.length());
      item_ = RdbSlotInfo{slot, keys, with_expiry};
      return true;
    }
    case RdbOpcode::function2: {
      TRY(const Bytes code, reader.string(value_scratch_));
      item_ = RdbFunction{code};
      return true;
    }
    case RdbOpcode::module_aux: {
      TRY(const std::uint64_t id, reader.length());
      item_ = RdbModuleAux{id, reader.rest()};
      return true;
    }
    case RdbOpcode::aux: {
      TRY(const Bytes key, reader.string(key_scratch_));
      TRY(const Bytes value, reader.string(value_scratch_));
      item_ = RdbAux{key, value};
      return true;
    }
    case RdbOpcode::resize_db: {
      TRY(const std::uint64_t keys, reader.length());
      TRY(const std::uint64_t with_expiry, reader.length());
      item_ = RdbResizeDb{keys, with_expiry};
      return true;
    }
    case RdbOpcode::select_db: {
      TRY(const std::uint64_t db, reader.length());
      item_ = RdbSelectDb{db};
      return true;
    }
    case RdbOpcode::eof: {
      at_end_ = true;
      item_ = RdbEof{};
      if (reader.at_end()) return true;
      TRY(const Bytes checksum, reader.raw(sizeof(std::uint64_t)));
      item_ = RdbEof{load<std::uint64_t>(checksum.data())};
      return true;
    }
    case RdbOpcode::idle:
    case RdbOpcode::freq:
    case RdbOpcode::expire_ms:
    case RdbOpcode::expire_seconds:
      TRY_DO(decode_meta(reader, RdbOpcode{first}));
      break;
    case RdbOpcode::hash_template:
      TRY_DO(templates_.define(reader));
      break;
    case RdbOpcode::slot_import:  // the keys that have arrived follow like all others
      break;
    case RdbOpcode::function_pre_ga:
      CHECK(false);  // start_item() refused it
  }
  return false;
}

Result<> RdbParser::decode_meta(RdbReader& reader, RdbOpcode opcode) {
  if (opcode == RdbOpcode::idle) {
    TRY(meta_.idle_seconds, reader.length());
  } else if (opcode == RdbOpcode::freq) {
    TRY(meta_.frequency, reader.byte());
  } else if (opcode == RdbOpcode::expire_ms) {
    TRY(meta_.expires_at, reader.milliseconds());
  } else {
    TRY(const Bytes seconds, reader.raw(sizeof(std::int32_t)));
    meta_.expires_at = UnixMs{load<std::int32_t>(seconds.data())} * 1000;
  }
  return {};
}

Result<> RdbParser::decode_key(RdbReader& reader, RdbType type) {
  TRY(const Bytes key, reader.string(key_scratch_));
  // -1 is how "no expiry" was once written.
  if (meta_.expires_at == UnixMs{-1}) meta_.expires_at.reset();
  item_ = RdbKey{.key = key,
                 .type = type,
                 .meta = std::exchange(meta_, {}),
                 .payload = reader.rest(),
                 .payload_offset = offset_ + reader.position()};
  return {};
}

}  // namespace banyan::persist
