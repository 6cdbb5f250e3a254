// The modules of Redis whose commands are built in, and how the server and the proxy show them.
//
// Threads   None; constants and pure functions.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string>

#include "base/bytes.h"

namespace banyan::resp {

struct Module {
  Bytes name;
  int version = 0;
  Bytes categories;  // the ACL categories of its commands, separated by commas
};

// Clients detect features by this list.
inline constexpr Module kModules[] = {
    {"ReJSON", 80800, "json"},
    {"search", 80800, "search"},
    {"bf", 80800, "bloom,cuckoo,cms,topk,tdigest"},
    {"timeseries", 80800, "timeseries"},
};

inline const Module* find_module(Bytes name) {
  for (const Module& its : kModules)
    if (equals_ignoring_case(its.name, name)) return &its;
  return nullptr;
}

// Recognises names such as librejson.so and redisbloom.Linux-x86_64.2.8.so. The file is not read.
inline bool is_file_of_built_in_module(Bytes path) {
  constexpr auto kStems =
      std::to_array<Bytes>({"json", "rejson", "redisjson", "valkey-json", "rebloom", "redisbloom",
                            "search", "redisearch", "valkey-search", "redistimeseries"});
  Bytes file = path.substr(path.rfind('/') + 1);
  if (file.starts_with("lib")) file.remove_prefix(3);
  return std::ranges::count(kStems, lower(file.substr(0, file.find('.')))) > 0;
}

inline bool is_setting_of_built_in_module(Bytes name) {
  constexpr Bytes kPrefixes[] = {"json.", "json-",   "rejson.", "bf-",
                                 "cf-",   "search-", "search.", "ts-"};
  return std::ranges::any_of(kPrefixes, [name](Bytes prefix) { return name.starts_with(prefix); });
}

// Returns the reply to MODULE LIST, which is also a part of the reply to HELLO.
inline std::string encode_modules(bool is_resp3) {
  std::string reply = fmt::format("*{}\r\n", std::size(kModules));
  for (const Module& its : kModules)
    reply += fmt::format(
        "{}\r\n$4\r\nname\r\n${}\r\n{}\r\n$3\r\nver\r\n:{}\r\n"
        "$4\r\npath\r\n$0\r\n\r\n$4\r\nargs\r\n*0\r\n",
        is_resp3 ? "%4" : "*8", its.name.size(), its.name, its.version);
  return reply;
}

// Returns the lines of INFO modules.
inline std::string describe_modules() {
  std::string lines;
  for (const Module& its : kModules)
    lines += fmt::format("module:name={},ver={},api=1,filters=0,usedby=[],using=[],options=[]\r\n",
                         its.name, its.version);
  return lines;
}

}  // namespace banyan::resp
