// ClientFacts: the information about a client that CLIENT and the slow log report.
//
// Threads   It is a value.
#pragma once

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "base/time.h"

namespace banyan::proxy {

struct ClientFacts {
  std::uint64_t id = 0;
  std::string name = {}, library = {}, library_version = {};
  Instant since{}, last_request{};
  std::string timed_address = {};  // the client's address; set only if requests are timed
};

inline bool is_client_name(Bytes name) {
  return std::ranges::all_of(name, [](char c) { return c >= '!' && c <= '~'; });
}

}  // namespace banyan::proxy
