// The payload of DUMP and RESTORE: a type, a value as in RDB, and a footer of two bytes of version
// and eight of checksum.
//
// Threads   None; pure functions.
// Failure   parse_dump() answers with the two errors that RESTORE has; both have code Errc::err.
#pragma once

#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "data/persist/rdb_parser.h"

namespace banyan::persist {

// A key whose payload lies in a dump, or in `expanded`.
struct DumpedKey : RdbKey {
  std::shared_ptr<const std::string> expanded;
};

struct DumpedValue {
  RdbType type = RdbType::string;
  int version = kRdbVersionWritten;
  Bytes payload;  // to be taken apart with RdbReader; whole, but its inside is not checked
  // For a hash with a template, this holds `payload`, which is that of an ordinary hash.
  std::shared_ptr<const std::string> expanded = {};

  DumpedKey as_key(Bytes name, std::optional<UnixMs> expires_at) const {
    return {{.key = name, .type = type, .meta = {.expires_at = expires_at}, .payload = payload},
            expanded};
  }
};

// Starts a payload in the empty `out`: append the value as in RDB, then end_dump().
void begin_dump(std::string& out, RdbType type);
void end_dump(std::string& out, int version = kRdbVersionWritten);
// The same for a caller that has computed the CRC-64 of `out` meanwhile.
void end_summed_dump(std::string& out, std::uint64_t checksum, int version = kRdbVersionWritten);

// The version in the footer. Requires: dump_content() accepts the payload.
int dump_version(Bytes dump);

// What stands before the footer; "ERR DUMP payload version or checksum are wrong". Any version is
// accepted, so that a newer primary can be followed; see check_dump_version().
Result<Bytes> dump_content(Bytes dump, bool verify_checksum);

// Refuses a version that we do not know, with the error of dump_content(). Clients get that check.
Result<> check_dump_version(Bytes dump);

// Errors of dump_content(), or "ERR Bad data format" when what lies inside
// is not exactly one value. If the value inside cannot be decoded, the caller answers with
// bad_data_format().
Result<DumpedValue> parse_dump(Bytes dump, bool verify_checksum = true);
Error bad_data_format();

}  // namespace banyan::persist
