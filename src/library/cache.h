// Cache: replies to reads, kept in this process until the server invalidates them (CLIENT
// TRACKING).
//
// Vocabulary   A *source* is a tracked connection to one server. A reply *proves* the source: no
//              invalidation can have been missed up to the time at which the request was sent.
// Invariants   A returned value is never more than a second out of date, and reflects all of this
//              client's writes that have returned. A reply is not cached if its key changed, or its
//              connection was lost, while the request was outstanding.
// How it works Once a second, a read of some cached key goes to the server and proves the source.
//              A write whose reply is not awaited may still be queued on the shared connection, and
//              a read on a source could overtake it. The next cache miss therefore first makes a
//              round trip on the shared connection.
// Threads      Any. All state is protected by the engine's lock.
// Failure      A read that cannot be cached is run as if there were no cache.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>

#include "client/link.h"
#include "library/call.h"

namespace banyan::v1::detail {
class Batch;
}

namespace banyan::library {

class Cache {
 public:
  Cache(Engine& engine, const v1::detail::Settings& settings);
  ~Cache();

  v1::detail::Outcome read(std::span<const Bytes> words, const client::CallOptions& options);

  // Whether the server's reply to a command has arrived. If not, the command may yet run.
  enum class Answered : std::uint8_t { yes, no };
  static Answered answered(const v1::detail::Outcome& outcome) {
    return !outcome.error || outcome.error->code() == v1::Code::server ? Answered::yes
                                                                       : Answered::no;
  }
  static bool is_read(std::span<const Bytes> words);
  // These drop what this client's commands may have changed. Every path that writes must call one
  // of them before its caller learns the result.
  void on_command(std::span<const Bytes> words, Answered answered);
  void on_batch(const v1::detail::Batch& batch);
  // The caller holds the engine's lock. Empty `words` stand for a write to any key.
  void on_write(std::span<const Bytes> words, Answered answered);

 private:
  class Fill;
  class Source;
  struct Value {
    std::shared_ptr<const Storage> storage;
    const Node* node;
    const Source* source;
    Instant expires;
  };
  struct Entry {  // the cached replies for one key
    std::map<std::string, Value, std::less<>> by_command;
    std::list<const std::string*>::iterator order;
    std::size_t bytes = 0;
    bool was_used = false;
  };
  struct TextHash {
    using is_transparent = void;
    std::size_t operator()(Bytes text) const { return std::hash<Bytes>()(text); }
  };
  using Entries = std::unordered_map<std::string, Entry, TextHash, std::equal_to<>>;

  const Value* find(Bytes key, Bytes command, const Source& source);
  std::optional<v1::Error> catch_up(Source& source, Bytes key, const client::CallOptions& options,
                                    Engine::Lock& lock);
  void fetch(Source& source, Fill& fill, Engine::Lock& lock);
  const Node* accept(Source& source, Fill& fill);
  Source* source_at(client::Place place);
  void keep(const Fill& fill, Value value);
  void drop(Bytes key);
  void drop_all();
  void drop_source(const Source& source);
  void erase(Entries::iterator entry);

  Engine& engine_;
  const client::Login login_;
  const std::size_t bytes_max_;
  std::map<std::string, std::unique_ptr<Source>> sources_;  // by address
  Entries entries_;
  std::list<const std::string*> order_;  // keys in eviction order; used keys move to the end
  std::size_t bytes_ = 0;
  std::uint64_t unanswered_writes_ = 0;  // never decreases
  std::list<Fill*> fills_;               // the outstanding reads
};

}  // namespace banyan::library
