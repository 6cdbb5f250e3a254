// SiteFeeds: sends sections of the journal to the primaries of other sites that ask for them.
//
// How it works A primary says what it has (ACTIVE PEER FOLLOW), then asks for more many times in a
//              row (PULL). Each answer has the next sections that it lacks, of any site, and a
//              report. So one that is slow gets no more than it has asked for.
// Threads      The main worker's, inside the gate.
// Failure      An error as the answer: the other site asks anew.
#pragma once

#include "node/active/site_context.h"
#include "node/clients/deferred.h"

namespace banyan::node {

class SiteFeeds {
 public:
  explicit SiteFeeds(SiteContext& context) : context_(context) {}
  ~SiteFeeds();

  void follow(std::uint64_t client, std::string site, unsigned protocol, active::Progress has);
  void pull(const DeferredReply& client);
  // That site has sent the section, so it has it.
  void on_section(const std::string& site, const active::Section& section);
  // A client has read a key of this slot. The sites that follow the slot get the record `use`
  // (key_uses.h) with their next answer, unless many such records wait already.
  void tell_use(active::Slot slot, Bytes use);
  bool on_turn();  // true if there is more to do at once
  void end_all();

 private:
  struct Feed {
    std::string site;
    unsigned protocol;
    active::Progress has;                       // in the slots that it follows
    active::Journal::Number next = 0, end = 0;  // `end`: of the journal, at the last answer
    std::optional<DeferredReply> pull{};
    active::Report told{};
    active::HomeMoves told_moves{};
    std::string uses{};
    std::uint64_t version = 0;
    Instant sent_at{}, pulled_at{};
    std::shared_ptr<HeldBytes> unsent{};  // in the client's buffer, at the last answer
  };
  bool send(Feed& feed);
  void wake_at(Instant at);

  SiteContext& context_;
  std::map<std::uint64_t, Feed> feeds_;  // by client
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::node
