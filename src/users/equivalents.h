// Commands that can do what an older one does. A user that was written for an earlier release could
// not forbid them, and would get them through a category.
//
// Threads   Any; the table is immutable.
#pragma once

#include "base/bytes.h"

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
    {"blmovem", "blmove"},
    {"himport|set", "hset"},
    {"lmovem", "lmove"},
    {"sdiffcard", "sdiff"},
    {"sunioncard", "sunion"},
    {"delex", "del"},
    {"digest", "get"},
    {"increx", "incrby"},
    {"msetex", "mset"},
    {"xackdel", "xdel"},
    {"xdelex", "xdel"},
    {"xnack", "xclaim"},
};

}  // namespace banyan::users
