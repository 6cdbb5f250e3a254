// The commands that the proxy answers itself, as data.
//
// Threads   Constant data.
#pragma once

#include "programs/proxy/core/session.h"

namespace banyan::proxy {

// A text for people, as RESP3 marks it.
std::string encode_text(Bytes text, int protocol);

struct Session::OwnEntry {
  std::string_view name;  // lower case
  OwnCommand run;
  std::size_t least, most = SIZE_MAX;  // words
  bool is_alone = false;               // after all earlier requests
  bool is_for_all = false;             // before the client has logged in, too
  bool is_for_subscribers = false;     // also in RESP2, where these hear little else
  bool ends_transaction = false;       // or says why it does not
};

}  // namespace banyan::proxy
