// The bytes of ZooKeeper's protocol: numbers and texts in requests, and what its replies mean.
//
// Vocabulary   Each message is a *frame*: a length of four bytes, and that many bytes. Numbers are
//              big-endian, and a text has its length in front. A *zxid* numbers the changes of the
//              whole ZooKeeper.
// Threads      None; pure functions.
// Failure      A frame that ends too early yields no value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace banyan::dashboard::zookeeper {

enum class Type : std::int32_t {
  create = 1,
  remove = 2,
  exists = 3,
  get = 4,
  set = 5,
  list = 8,
  ping = 11,
  login = 100,
};

// The codes that the dashboard acts upon. A reply may have any other number.
enum class Code : std::int32_t {
  ok = 0,
  connection_loss = -4,
  operation_timeout = -7,
  no_node = -101,
  no_auth = -102,
  bad_version = -103,
  node_exists = -110,
  session_expired = -112,
  auth_failed = -115,
  session_moved = -118,
  request_timeout = -122,
  login_required = -124,
};

// Returns the cause in words, followed by the name that ZooKeeper's own tools print.
std::string describe(Code code);

struct Greeting {
  std::int32_t timeout_ms = 0;  // not positive: the session has expired
  std::int64_t session = 0;
  std::string password = {};  // of the session
};

struct Header {
  std::int32_t number = 0;  // of the request
  std::int64_t zxid = 0;
  Code code = Code::ok;
};

struct Reply {
  Code code = Code::ok;
  std::string data = {};
  std::int64_t changed = 0;  // the zxid of the last change of the data
  std::int32_t version = 0;  // of the data
  std::int64_t owner = 0;    // the session of an ephemeral node
  std::vector<std::string> children = {};
};

template <class Int>
void put(std::string& out, Int value) {
  for (int shift = static_cast<int>(sizeof value) * 8 - 8; shift >= 0; shift -= 8)
    out += static_cast<char>(static_cast<std::uint64_t>(value) >> shift);
}
void put_text(std::string& out, Bytes text);

// Returns the length with which `input` begins.
std::optional<std::size_t> read_frame_size(Bytes input);
// Each of these takes a frame without its length.
std::optional<Greeting> read_greeting(Bytes frame);
std::optional<Header> read_header(Bytes frame);
std::optional<Reply> read_reply(Bytes frame, Type asked);

}  // namespace banyan::dashboard::zookeeper
