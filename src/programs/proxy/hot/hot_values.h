// HotValues: one worker's cache of the replies to reads of the strings, hashes and JSON documents
// that clients use most. Each access has its own cache.
//
// Vocabulary    An *entry* holds the reply to one read, with its exact arguments. A key can have
//               many entries, which are all dropped when it changes.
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
#include <vector>

#include "client/router.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

class HotValues final : private client::Tracker {
 public:
  HotValues(Loop& loop, client::Deployment servers, std::uint64_t seed, const HotLimits& limits);
  ~HotValues();
  HotValues(const HotValues&) = delete;
  HotValues& operator=(const HotValues&) = delete;

  // Starts to cache the reply to a sampled request, if its reply can be cached.
  void want(std::span<const Bytes> words);
  // Returns the cached reply, which is valid until the next call. Returns an empty text if the
  // request has to go to a server.
  Bytes find(std::span<const Bytes> words, Instant since);
  void flush_with(client::FlushList& list) { router_.flush_with(list); }

 private:
  struct Entry final : client::Answer {
    Entry(HotValues& of, std::span<const Bytes> read, std::string its_name)
        : owner(of), words(read.begin(), read.end()), name(std::move(its_name)) {}
    void on_reply(Bytes replies) override { owner.on_read(*this, replies); }
    void on_failure(const client::Failure&) override { owner.on_read(*this, {}); }
    const std::string& key() const { return words[1]; }

    HotValues& owner;
    const std::vector<std::string> words;
    const std::string name;  // distinguishes it from the other entries of its key
    std::string reply = {};  // empty if the value is not cached
    Instant asked_at{};      // when the last read was started
    Instant read_at{};       // when the read that gave `reply` was started
    Instant ends = Instant::max();
    bool is_asked = false, has_changed = false;
    // The key is missing or has another type, or the reply is too large; reset when it changes.
    bool is_uncacheable = false;
    // Since it was added, or make_room() last considered it. If new entries counted as used, a
    // stream of cold keys would now and then push a hot one out.
    bool was_used = false;
    std::size_t counted_bytes = 0;  // what it adds to `bytes_` apart from its reply
    client::Router::Ticket ticket = {};
  };
  using Entries = std::list<Entry>;

  Entry* find_entry(std::span<const Bytes> words);
  void read(Entry& entry);
  void on_read(Entry& entry, Bytes replies);
  void forget(Entry& entry);
  void make_room(std::size_t keys_max);
  void on_changed(const resp::Value& invalidation) override;
  void on_forgotten() override;

  Loop& loop_;
  const HotLimits limits_;
  const int protocol_;  // of the clients
  client::Router router_;
  Entries entries_;  // the first is the next candidate for removal
  std::map<std::string, std::map<Bytes, Entry*>, std::less<>> by_key_;  // and then by name
  // The size of the cached replies, and of the entries of which a key has more than one.
  std::size_t bytes_ = 0;
  std::string name_;  // of the entry that was looked for last
};

}  // namespace banyan::proxy
