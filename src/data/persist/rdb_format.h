// The RDB format in names: what a byte at the start of an item, a type byte and a length byte mean.
//
// Vocabulary   A file is "REDIS" and a version of four digits, or "VALKEY" and one of three, then
//              *items*, then an end item with a checksum. An item starts with one byte: an opcode
//              (242 and up), or the type of a value, which is followed by the key and the value's
//              *payload*. A *length* is 1, 2, 5 or 9 bytes; a *string* is a length and its bytes,
//              or one of the special encodings (small integers, LZF).
//              After version 11 the formats of Redis and Valkey differ: the same number may name
//              different types and opcodes. Valkey's versions begin at 80.
// Threads      None; constants and pure functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace banyan::persist {

inline constexpr std::string_view kRdbMagic = "REDIS";
inline constexpr std::size_t kRdbHeaderBytes = 9;
inline constexpr std::string_view kValkeyMagic = "VALKEY";
inline constexpr std::string_view kPackedMagic = "VCS";  // rdb_unpacker.h
constexpr bool begins_as_rdb(std::string_view bytes) {
  return bytes.starts_with(kRdbMagic) || bytes.starts_with(kValkeyMagic) ||
         bytes.starts_with(kPackedMagic);
}
inline constexpr int kRdbVersionMin = 1;
inline constexpr int kRdbVersionMax = 15;        // Redis 8.10: the newest whose records we know
inline constexpr int kRdbVersionWritten = 10;    // what a Redis 7.0 can still read
inline constexpr int kRdbVersionWrittenMin = 9;  // what a Redis 5 can: all opcodes we write
inline constexpr int kRdbVersionWithFieldExpiry = 12;  // Redis 7.4: hashes whose fields expire
inline constexpr int kRdbVersionWithProducers = 13;    // Redis 8.6: XADD IDMP
inline constexpr int kRdbVersionWithReleased = 14;     // Redis 8.8: XNACK, arrays
inline constexpr int kRdbVersionWithChecksum = 5;
inline constexpr int kRdbVersionOfValkey = 80;     // Valkey 9: hashes whose fields expire
inline constexpr int kRdbVersionOfValkeyMax = 81;  // Valkey 9.2

// Returns `version`, or the newest of its family whose records we know.
constexpr int known_rdb_version(int version) {
  return std::min(version, version < kRdbVersionOfValkey ? kRdbVersionMax : kRdbVersionOfValkeyMax);
}
constexpr bool is_known_rdb_version(int version) { return known_rdb_version(version) == version; }

enum class RdbOpcode : std::uint8_t {
  hash_template = 242,  // in Redis; in Valkey, a command amid a full synchronisation
  slot_import = 243,    // in Valkey; in Redis, data of modules about the next key
  slot_info = 244,
  function2 = 245,
  function_pre_ga = 246,
  module_aux = 247,
  idle = 248,
  freq = 249,
  aux = 250,
  resize_db = 251,
  expire_ms = 252,
  expire_seconds = 253,
  select_db = 254,
  eof = 255,
};

enum class RdbType : std::uint8_t {
  string = 0,
  list = 1,
  set = 2,
  zset = 3,
  hash = 4,
  zset_2 = 5,
  module_pre_ga = 6,
  module_2 = 7,
  hash_zipmap = 9,
  list_ziplist = 10,
  set_intset = 11,
  zset_ziplist = 12,
  hash_ziplist = 13,
  list_quicklist = 14,
  stream_listpacks = 15,
  hash_listpack = 16,
  zset_listpack = 17,
  list_quicklist_2 = 18,
  stream_listpacks_2 = 19,
  set_listpack = 20,
  stream_listpacks_3 = 21,
  hash_metadata_pre_ga = 22,
  hash_listpack_ex_pre_ga = 23,
  hash_metadata = 24,
  hash_listpack_ex = 25,
  stream_with_producers = 26,
  stream_with_released = 27,
  array = 28,
  valkey_hash_with_expiry = 29,  // 22 in Valkey's files: see type_byte()
  valkey_path_hash = 30,         // 23 there
  unknown = 31,
};

// The byte that stands for a type in a file or payload, and back. The hashes of hash_templates.h
// have no RdbType of their own.
constexpr std::uint8_t type_byte(RdbType type) {
  if (type == RdbType::valkey_hash_with_expiry) type = RdbType::hash_metadata_pre_ga;
  if (type == RdbType::valkey_path_hash) type = RdbType::hash_listpack_ex_pre_ga;
  return static_cast<std::uint8_t>(type);
}
constexpr RdbType type_of_byte(std::uint8_t byte, int version) {
  const RdbType type{byte};
  if (version < kRdbVersionOfValkey) return type <= RdbType::array ? type : RdbType::unknown;
  if (type == RdbType::hash_metadata_pre_ga) return RdbType::valkey_hash_with_expiry;
  if (type == RdbType::hash_listpack_ex_pre_ga && version > kRdbVersionOfValkey)
    return RdbType::valkey_path_hash;
  return type <= RdbType::stream_listpacks_3 ? type : RdbType::unknown;
}

constexpr bool has_expiring_fields(RdbType type) {
  return type == RdbType::hash_metadata || type == RdbType::hash_listpack_ex ||
         type == RdbType::valkey_hash_with_expiry;
}

// The oldest version that has a type which we write.
constexpr int rdb_version_for(RdbType type) {
  if (type == RdbType::valkey_hash_with_expiry) return kRdbVersionOfValkey;
  if (type == RdbType::stream_with_released || type == RdbType::array)
    return kRdbVersionWithReleased;
  if (type == RdbType::stream_with_producers) return kRdbVersionWithProducers;
  return has_expiring_fields(type) ? kRdbVersionWithFieldExpiry : kRdbVersionWritten;
}

// The first byte of a length: its top two bits choose the form.
inline constexpr std::uint8_t kLengthForm6Bits = 0x00;
inline constexpr std::uint8_t kLengthForm14Bits = 0x40;
inline constexpr std::uint8_t kLengthForm32Or64Bits = 0x80;
inline constexpr std::uint8_t kLengthFormEncoded = 0xc0;
inline constexpr std::uint8_t kLengthFormMask = 0xc0;
inline constexpr std::uint8_t kLength32Bits = 0x80;
inline constexpr std::uint8_t kLength64Bits = 0x81;

// What follows a first byte of the form "encoded", in its low six bits.
inline constexpr std::uint8_t kEncodedInt8 = 0;
inline constexpr std::uint8_t kEncodedInt16 = 1;
inline constexpr std::uint8_t kEncodedInt32 = 2;
inline constexpr std::uint8_t kEncodedLzf = 3;

// What a module wrote: pairs of one of these and an operand, then `end`.
inline constexpr std::uint64_t kModuleEnd = 0;
inline constexpr std::uint64_t kModuleSigned = 1;
inline constexpr std::uint64_t kModuleUnsigned = 2;
inline constexpr std::uint64_t kModuleFloat = 3;
inline constexpr std::uint64_t kModuleDouble = 4;
inline constexpr std::uint64_t kModuleString = 5;

}  // namespace banyan::persist
