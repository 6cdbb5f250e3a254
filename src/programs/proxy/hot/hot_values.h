// HotValues: one worker's cache of the replies to GET for the keys that clients use most. Each
// access has its own cache.
//
// How it works  A hot key is read over connections that track it (CLIENT TRACKING). Its value is
//               kept until a server invalidates it, its time to live ends, or a connection is lost.
//               Servers do not report that a user has lost a permission, so a key in use is also
//               read again twice a second, and a value older than a second is never served. If a
//               value is too old only for a client that has written since, it is read again, and
//               other clients still get it in the meantime.
// Invariants    find() returns no value that was read before `since`. The cache never holds more
//               keys or bytes than the limits allow.
// Threads       Only the worker's thread uses it.
// Failure       A key that cannot be read is not cached, so the client's request goes to a server.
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

  // Starts to cache the key of a sampled request, if that request is a GET.
  void want(std::span<const Bytes> words);
  // Returns the cached reply, which is valid until the next call. Returns an empty text if the
  // request has to go to a server.
  Bytes find(std::span<const Bytes> words, Instant since);
  void flush_with(client::FlushList& list) { router_.flush_with(list); }

 private:
  struct Entry final : client::Answer {
    Entry(HotValues& of, Bytes name) : owner(of), key(name) {}
    void on_reply(Bytes replies) override { owner.on_read(*this, replies); }
    void on_failure(const client::Failure&) override { owner.on_read(*this, {}); }

    HotValues& owner;
    const std::string key;
    std::string reply = {};  // empty if the value is not cached
    Instant asked_at{};      // when the last read was started
    Instant read_at{};       // when the read that gave `reply` was started
    Instant ends = Instant::max();
    bool is_asked = false, has_changed = false;
    // The key is missing, is not a string, or is too large; reset when it changes.
    bool is_uncacheable = false;
    bool was_used = true;  // since make_room() last considered it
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
  Entries entries_;  // the first is the next candidate for removal
  std::map<Bytes, Entries::iterator> by_key_;
  std::size_t bytes_ = 0;  // the total size of the cached replies
};

}  // namespace banyan::proxy
