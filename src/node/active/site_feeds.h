// SiteFeeds: sends sections of the journal to the primaries of other sites that ask for them.
//
// How it works A primary reports what it has (ACTIVE PEER FOLLOW), and then sends many requests for
//              more in a row (PULL). Each reply has the next sections that the primary lacks, from
//              any site, and a report. A slow primary thus receives no more than it has requested.
// Threads      The main worker's thread, inside the gate.
// Failure      The reply is an error, after which the other site starts again with FOLLOW.
#pragma once

#include "node/active/site_context.h"

namespace banyan::node {

class SiteFeeds {
 public:
  explicit SiteFeeds(SiteContext& context) : context_(context) {}
  ~SiteFeeds();

  void follow(std::uint64_t client, std::string site, std::uint64_t node, active::Progress has);
  void pull(const DeferredReply& client);
  // Records that this primary of `site` has sent the section, so that it is not sent back.
  void on_section(const std::string& site, std::uint64_t node, const active::Section& section);
  // This node has heard from the primary `node` of `site`. If another primary keeps following these
  // slots under the same name, it is told so.
  void find_namesake(const std::string& site, std::uint64_t node, const active::Slots& slots);
  // A client has read a key of this slot. The sites that follow the slot get the record `use`
  // (key_uses.h) with their next reply, unless many such records are already waiting.
  void queue_use(active::Slot slot, Bytes use);
  // Returns when the site last asked for more after it had been sent all writes.
  Instant followed_at(const std::string& site) const;
  bool on_turn();  // returns true if more work is ready
  void end_all();

 private:
  struct Feed {
    std::string site;
    std::uint64_t node;
    active::Progress has;  // what the other site has, in the slots that it follows
    // `end` is the end of the journal at the last reply.
    active::Journal::Number next = 0, end = 0;
    std::optional<DeferredReply> pull{};
    active::Report sent_report{};
    active::HomeMoves sent_moves{};
    UnixMs sent_clock = 0;
    std::string uses{};
    std::uint64_t version = 0;
    Instant sent_at{}, pulled_at{};
    // When a reply first and last came from another primary with the same name.
    Instant namesake_since{}, namesake_at{};
    bool has_namesake = false;
    // The size of the client's output buffer at the last reply.
    std::shared_ptr<store::Charge> unsent{};
  };
  bool send(Feed& feed);

  SiteContext& context_;
  std::map<std::uint64_t, Feed> feeds_;  // by client
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::node
