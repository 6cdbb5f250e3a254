// ScriptCache: the texts that EVALSHA can name, for all workers of a node. Each worker has them
// compiled for itself (scripts.h).
//
// Vocabulary   A script's *digest* is the SHA-1 of its text. Clients forget to forget: of the
//              scripts that came with EVAL at most kKeptMax stay, those that were run most
//              recently; those of SCRIPT LOAD stay until SCRIPT FLUSH.
// Threads      Any; clear() and drop_old() alone on the node.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/yield_point.h"
#include "scripts/source.h"

namespace banyan::scripts {

struct Script {
  std::string digest;
  std::string text;
  Trait traits = Trait::undeclared;
  bool declares_keys = false;  // certainly uses no others (declared_keys.h)
};

struct CachedScript : Script {
  explicit CachedScript(Script script) : Script(std::move(script)) {}
  mutable std::atomic<std::uint64_t> last_use = 0;  // by the cache's count of uses
  mutable bool is_dropped = false;                  // changed alone on the node
};

class ScriptCache {
 public:
  static constexpr std::size_t kKeptMax = 500;

  // Null when there is none.
  std::shared_ptr<const CachedScript> find(Bytes digest) const;
  // Returns the one that is there already, if there is.
  std::shared_ptr<const CachedScript> add(Script script, bool is_kept);
  // The script is run. The most recent ones keep their order among themselves, so that workers
  // which run the same few scripts write to no shared memory.
  void note_use(const CachedScript& script) {
    constexpr std::uint64_t kRecent = 32;
    if (script.last_use.load(std::memory_order_relaxed) + kRecent <
        uses_.load(std::memory_order_relaxed))
      script.last_use.store(++uses_, std::memory_order_relaxed);
  }
  void clear();
  bool has_too_many() const;  // of those that came with EVAL
  void drop_old();            // until kKeptMax are left

  struct Size {
    std::size_t scripts = 0, bytes = 0;
    std::uint64_t dropped = 0;  // in all
  };
  Size size() const;
  // Changes when scripts are gone. Alone on the node, or inside the gate.
  std::uint64_t generation() const { return generation_; }

 private:
  struct Entry {
    std::shared_ptr<const CachedScript> script;
    bool is_kept = false;
  };
  mutable Yielding<std::mutex> mutex_;
  std::map<std::string, Entry, std::less<>> scripts_;
  std::vector<const CachedScript*> of_eval_;  // those that are not kept
  std::atomic<std::uint64_t> uses_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t generation_ = 0;
};

}  // namespace banyan::scripts
