#include "data/persist/rdb_encoder.h"

#include "base/version.h"

#include <array>

#include <fmt/core.h>

#include "base/check.h"
#include "base/crc.h"
#include "base/number.h"
#include "data/persist/rdb_head.h"

namespace banyan::persist {

std::string rdb_header(int version) {
  return version < kRdbVersionOfValkey ? fmt::format("{}{:04}", kRdbMagic, version)
                                       : fmt::format("{}{:03}", kValkeyMagic, version);
}

RdbEncoder::RdbEncoder(std::string& out, Options options)
    : out_(out), options_(options), summed_(out.size()) {
  CHECK(options.version >= kRdbVersionWrittenMin && is_known_rdb_version(options.version));
}

void RdbEncoder::begin(const RdbInfo& info) {
  out_ += rdb_header(options_.version);
  aux("redis-ver", kRedisVersion);
  aux_int("redis-bits", 64);
  aux_int("ctime", info.created_unix_seconds);
  aux_int("used-mem", static_cast<std::int64_t>(info.used_memory_bytes));
  if (info.replication) {
    aux_int("repl-stream-db", info.replication->stream_db);
    aux("repl-id", info.replication->id);
    aux_int("repl-offset", info.replication->offset);
  }
  if (!info.ancestry.empty()) aux(kAuxAncestry, info.ancestry);
  if (!info.last_write.empty()) aux(kAuxLastWrite, info.last_write);
  if (info.is_watched) aux_int(kAuxWatched, 1);
  if (info.has_local_writes) aux_int(kAuxLocalWrites, 1);
  if (info.as_of_ms) aux_int(kAuxAsOfMs, *info.as_of_ms);
  aux_int("aof-base", info.is_aof_base ? 1 : 0);
  if (info.cut_ms == 0) return;
  aux_int(kAuxCutMs, info.cut_ms);
  aux_int(kAuxHadAof, info.had_aof ? 1 : 0);
  aux_int(kAuxStoresMembers, 1);
}

void RdbEncoder::aux(Bytes key, Bytes value) {
  append_opcode(RdbOpcode::aux);
  encode_string(key);
  encode_string(value);
}

void RdbEncoder::aux_int(Bytes key, std::int64_t value) {
  append_opcode(RdbOpcode::aux);
  encode_string(key);
  encode_int(value);
}

void RdbEncoder::function(Bytes code) {
  append_opcode(RdbOpcode::function2);
  encode_string(code);
}

void RdbEncoder::end() {
  append_opcode(RdbOpcode::eof);
  sum_up();
  std::array<char, sizeof crc_> bytes{};
  store_to(bytes.data(), crc_);
  out_.append(bytes.data(), bytes.size());
  summed_ = out_.size();
}

void RdbEncoder::take(std::string& chunk) {
  sum_up();
  chunk.clear();
  out_.swap(chunk);
  summed_ = 0;
}

void RdbEncoder::pass(Bytes chunk) {
  CHECK(out_.empty());
  if (options_.checksum) crc_ = crc64(crc_, chunk);
}

void RdbEncoder::sum_up() {
  CHECK(out_.size() >= summed_);
  if (options_.checksum) crc_ = crc64(crc_, Bytes(out_).substr(summed_));
  summed_ = out_.size();
}

}  // namespace banyan::persist
