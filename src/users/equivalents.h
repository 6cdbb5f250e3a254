// Commands that can do what an older one does. A user that was written for an earlier release could
// not forbid them, and would get them through a category.
//
// Threads   Any; the table is immutable.
#pragma once

#include <span>

#include "base/bytes.h"
#include "base/number.h"

namespace banyan::users {

struct Equivalent {
  Bytes newer, older;
};

inline constexpr Equivalent kEquivalents[] = {
    {"cluster|flushslot", "flushall"},
    {"trimslots", "flushall"},
    {"clusterscan", "scan"},
    {"commandlog|get", "slowlog|get"},
    {"commandlog|len", "slowlog|len"},
    {"commandlog|reset", "slowlog|reset"},
    {"hotkeys|get", "monitor"},
    {"cluster|migration", "cluster|migrateslots"},
    {"acl|delrole", "acl|deluser"},
    {"acl|getrole", "acl|getuser"},
    {"acl|roles", "acl|users"},
    {"acl|setrole", "acl|setuser"},
    {"bllen", "llen"},
    {"bzcard", "zcard"},
    {"blmovem", "blmove"},
    {"himport|set", "hset"},
    {"lmovem", "lmove"},
    {"sdiffcard", "sdiff"},
    {"sunioncard", "sunion"},
    {"delex", "del"},
    {"ft.dropindex", "del"},
    {"ft.dropindex", "unlink"},
    {"ft.dropindex", "flushdb"},
    {"ft.dropindex", "flushall"},
    {"ft.drop", "del"},
    {"ft.drop", "unlink"},
    {"ft.drop", "flushdb"},
    {"ft.drop", "flushall"},
    {"ft._purge", "del"},
    {"ft._purge", "unlink"},
    {"ft._purge", "flushdb"},
    {"ft._purge", "flushall"},
    {"ft.create", "del"},
    {"ft.create", "unlink"},
    {"ft.create", "flushdb"},
    {"ft.create", "flushall"},
    {"ft.add", "hset"},
    {"ft.add", "del"},
    {"ft.safeadd", "hset"},
    {"ft.safeadd", "del"},
    {"ft.del", "del"},
    {"ft.get", "hgetall"},
    {"ft.mget", "hgetall"},
    {"ft.config|get", "config|get"},
    {"ft.config|set", "config|set"},
    {"ft.hybrid", "ft.search"},
    {"ft.profile", "ft.search"},
    {"ft.profile", "ft.aggregate"},
    {"ft.spellcheck", "ft.search"},
    {"ft.tagvals", "ft.search"},
    {"digest", "get"},
    {"increx", "incrby"},
    {"msetex", "mset"},
    {"xackdel", "xdel"},
    {"xdelex", "xdel"},
    {"xnack", "xclaim"},
};

// Some of the newer commands delete keys only with certain arguments, and are no equivalent
// without them.
inline bool spares_keys(Bytes command, std::span<const Bytes> words) {
  for (std::size_t i = 2; command == "ft.create"; ++i) {
    if (i + 1 >= words.size()) return true;
    if (equals_ignoring_case(words[i], "TEMPORARY") && parse_unsigned(words[i + 1])) return false;
  }
  const Bytes option = words.size() > 2 ? words[2] : Bytes();
  if (command == "ft.dropindex") return !equals_ignoring_case(option, "DD");
  return command == "ft.drop" && (equals_ignoring_case(option, "KEEPDOCS") ||
                                  equals_ignoring_case(option, "_FORCEKEEPDOCS"));
}

}  // namespace banyan::users
