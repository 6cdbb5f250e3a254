// LinkError: why a link to another program is failing, and since when. The links of replicas,
// Sentinels, sites, proxies and the cluster bus all keep one, and INFO shows them alike.
//
// Vocabulary   A link is *failing* from an error until it works again. The *cause* is the peer's
//              own error reply if there is one, and otherwise the error of the system.
// Invariants   A cause is one short line of printable ASCII, whatever the peer has sent.
// Threads      None.
// Failure      None.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"

namespace banyan {

inline constexpr std::size_t kCauseBytesMax = 300, kLinkErrorLinesMax = 100;
inline constexpr const char* kReplyTimedOut = "timed out waiting for a reply";
inline constexpr const char* kConnectTimedOut = "timed out while connecting";

// Makes a peer's text safe for INFO and the log. It also removes the arguments that a server quotes
// from a command which it does not know, because those of AUTH and HELLO are passwords.
std::string clean_cause(Bytes text);
// The cause for a connection that ended with `error` before the peer had sent anything.
std::string closed_before_reply(Bytes error);

// Tells new texts from those that keep recurring, even if several of them take turns.
class RecentTexts {
 public:
  static constexpr Duration kMemory = 90s;

  // Returns true unless the same text was added within kMemory.
  bool add(Bytes text, Instant now);
  void clear() { seen_.clear(); }

 private:
  std::vector<std::pair<std::size_t, Instant>> seen_;  // hashes, the latest last
};

class LinkError {
 public:
  // Returns true if the cause is new, and so deserves a line in the log.
  bool set(Bytes cause, Instant now);
  // Returns true if the link was failing.
  bool clear();

  bool is_set() const { return !cause_.empty(); }
  const std::string& cause() const { return cause_; }  // empty while the link works
  Instant since() const { return since_; }             // the first error since it last worked

 private:
  std::string cause_;
  Instant since_{};
  RecentTexts recent_;
};

struct FailingLink {
  const char* kind = "";  // "replica", "sentinel", "site", "proxy" or "bus"
  std::string peer;       // "10.0.0.1:6379"
  std::string name;       // of the group or the site; may be empty
  LinkError error;
};

// Returns the lines "link_error0:kind=…" of INFO (docs/info.md), for the first kLinkErrorLinesMax.
std::string link_error_lines(const std::vector<FailingLink>& links, Instant now);

}  // namespace banyan
