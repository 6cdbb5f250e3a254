// KeyReader: reads one page of the elements of a key with plain read commands, so that a read-only
// user of the servers is sufficient.
//
// A script would save round trips, but would block the server while it reads a large page.
//
// How it works  It asks for sizes first, and then reads the elements in several requests, each of
//               which is limited by bytes (read_limits.h).
// Invariants    It does not read a collection that may have a huge element, unless the user has
//               confirmed that. A page is no snapshot: clients may write between its requests.
// Threads       The event loop's thread.
// Failure       The server's error, kSlotMoves, or kKeyChanged if the key gets another type.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "programs/dashboard/core/element.h"
#include "programs/dashboard/core/key_home.h"

namespace banyan::dashboard {

struct PageRequest {
  Home home;
  std::string key;
  std::string from = {};                  // the `next` of the previous page
  std::optional<std::string> field = {};  // of a hash: read only this one
  std::string path = "$";                 // of a document: read the value at this simple path
  bool is_watched = false;                // `home` is a session with WATCH, which must be kept
  bool is_careful = false;                // a key that may have a huge element needs a confirmation
  bool is_confirmed = false;              // the user accepts that huge elements delay the server
  std::int64_t elements_max = 100;        // a SCAN command may return some more
};

struct Page {
  std::string type;
  std::int64_t ttl_ms = 0;
  std::int64_t size = 0;  // elements, or the bytes of a string
  bool is_size_known = true;
  std::optional<std::int64_t> memory = {};
  std::vector<Element> elements = {};
  std::string next = {};  // empty: this is the last page
  // Of the whole key. It is empty unless this is the only page, or the first of an opaque value.
  std::string version = {};
  bool needs_confirmation = false;
};

using OnPage = std::function<void(Result<Page> page)>;
void read_page(Caller& caller, PageRequest request, OnPage on_page);

}  // namespace banyan::dashboard
