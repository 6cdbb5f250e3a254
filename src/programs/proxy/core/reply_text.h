// Functions that encode the replies which the proxy produces itself.
//
// Vocabulary   `protocol` is the client's version of RESP, 2 or 3.
// Threads      These are pure functions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace banyan::proxy {

constexpr Bytes kOkReply = "+OK\r\n";

// `text` starts with the error code, as in "ERR syntax error".
std::string encode_error(Bytes text);
// Encodes a text for people to read, which RESP3 marks as such.
std::string encode_text(Bytes text, int protocol);
void append_bulk(std::string& out, Bytes text);

constexpr Bytes null_bulk(int protocol) { return protocol == 3 ? "_\r\n" : "$-1\r\n"; }
constexpr Bytes null_array(int protocol) { return protocol == 3 ? "_\r\n" : "*-1\r\n"; }

}  // namespace banyan::proxy
