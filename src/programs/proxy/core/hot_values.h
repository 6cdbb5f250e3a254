// HotValues: replies to GET for the keys that clients use most, in the memory of one worker, for
// the clients of one access.
//
// How it works  A key that is wanted is read over connections that track it (CLIENT TRACKING), and
//               kept until a server says that it has changed, its time to live ends, or a
//               connection is gone. No server says that a user has lost a right, so a key in use
//               is also read again twice a second, and is never served after a whole second.
//               One that is only too old for a client that has written since is read again, and
//               serves the others meanwhile.
// Invariants    find() gives nothing that was read before `since`. Never more keys and bytes than
//               the limits allow.
// Threads       The loop's.
// Failure       What cannot be read is not there: the client's own request goes to a server.
#pragma once

#include <list>
#include <map>
#include <string>

#include "client/router.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

class HotValues final : private client::Tracker {
 public:
  HotValues(Loop& loop, client::Deployment servers, std::uint64_t seed, const HotLimits& limits);
  ~HotValues();
  HotValues(const HotValues&) = delete;
  HotValues& operator=(const HotValues&) = delete;

  // A request for what is used much.
  void want(std::span<const Bytes> words);
  // Its reply, valid until the next call; empty: a server has to say it.
  Bytes find(std::span<const Bytes> words, Instant since);
  void flush_with(client::FlushList& list) { router_.flush_with(list); }

 private:
  struct Entry final : client::Answer {
    Entry(HotValues& of, Bytes name) : owner(of), key(name) {}
    void on_reply(Bytes replies) override { owner.on_read(*this, replies); }
    void on_failure(const client::Failure&) override { owner.on_read(*this, {}); }

    HotValues& owner;
    const std::string key;
    std::string reply = {};  // empty: not known
    Instant asked_at{};      // the last time
    Instant read_at{};       // when `reply` was asked for
    Instant ends = Instant::max();
    bool is_asked = false, has_changed = false;
    bool is_unfit = false;  // it does not exist, is no string, or is too large: until it changes
    bool was_used = true;   // since it was last looked at for removal
    client::Router::Ticket ticket = {};
  };
  using Entries = std::list<Entry>;

  void read(Entry& entry);
  void on_read(Entry& entry, Bytes replies);
  void forget(Entry& entry);
  void make_room(std::size_t keys_max);
  void on_changed(const resp::Value& invalidation) override;
  void on_forgotten() override;

  Loop& loop_;
  const HotLimits limits_;
  client::Router router_;
  Entries entries_;  // the next one to be removed first
  std::map<Bytes, Entries::iterator> by_key_;
  std::size_t bytes_ = 0;  // of replies
};

}  // namespace banyan::proxy
