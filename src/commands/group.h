// The groups in which COMMAND DOCS and the manual list the commands.
//
// Threads   Constants.
#pragma once

#include <cstdint>
#include <string_view>

namespace banyan::commands {

enum class Group : std::uint8_t {
  string,
  generic,
  connection,
  server,
  list,
  hash,
  set,
  sorted_set,
  stream,
  bitmap,
  hyperloglog,
  geo,
  filter,
  pubsub,
  scripting,
  transactions,
  cluster,
  sentinel,
  json,
  search,
  vector_set,
  array,
  t_digest,
  time_series,
};

// These groups are also ACL categories, under the same names. The categories of Redis 7 have their
// own rules in command_names.cc.
inline constexpr Group kCategoryGroups[] = {Group::json, Group::search, Group::array,
                                            Group::t_digest, Group::time_series};

constexpr std::string_view name_of(Group group) {
  switch (group) {
    case Group::string:
      return "string";
    case Group::generic:
      return "generic";
    case Group::connection:
      return "connection";
    case Group::server:
      return "server";
    case Group::list:
      return "list";
    case Group::hash:
      return "hash";
    case Group::set:
      return "set";
    case Group::sorted_set:
      return "sorted-set";
    case Group::stream:
      return "stream";
    case Group::bitmap:
      return "bitmap";
    case Group::hyperloglog:
      return "hyperloglog";
    case Group::geo:
      return "geo";
    case Group::filter:
      return "filter";
    case Group::pubsub:
      return "pubsub";
    case Group::scripting:
      return "scripting";
    case Group::transactions:
      return "transactions";
    case Group::cluster:
      return "cluster";
    case Group::sentinel:
      return "sentinel";
    case Group::json:
      return "json";
    case Group::search:
      return "search";
    case Group::vector_set:
      return "vector-set";
    case Group::array:
      return "array";
    case Group::t_digest:
      return "tdigest";
    case Group::time_series:
      return "timeseries";
  }
  return "generic";
}

}  // namespace banyan::commands
