// ScriptCache: the scripts that EVALSHA can run, shared by all workers of a node. Each worker
// compiles its own copy (see scripts.h).
//
// Vocabulary   A script's *digest* is the SHA-1 of its text. Clients rarely flush scripts, so only
//              the kKeptMax most recently run scripts from EVAL are kept. Scripts from SCRIPT LOAD
//              are kept until SCRIPT FLUSH.
// Threads      Any, except that clear() and drop_old() require exclusive access to the node.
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
  bool declares_keys = false;  // it uses only its declared keys (see declared_keys.h)
};

struct CachedScript : Script {
  explicit CachedScript(Script script) : Script(std::move(script)) {}
  mutable std::atomic<std::uint64_t> last_use = 0;  // the cache's use counter at that time
  mutable bool is_dropped = false;  // changed only with exclusive access to the node
};

class ScriptCache {
 public:
  static constexpr std::size_t kKeptMax = 500;

  // Returns null if there is no such script.
  std::shared_ptr<const CachedScript> find(Bytes digest) const;
  // If the script is already cached, returns the existing entry.
  std::shared_ptr<const CachedScript> add(Script script, bool is_kept);
  // Records that the script is being run. The most recently used scripts are not reordered, so that
  // workers which run the same few scripts do not write to shared memory.
  void note_use(const CachedScript& script) {
    constexpr std::uint64_t kRecent = 32;
    if (script.last_use.load(std::memory_order_relaxed) + kRecent <
        uses_.load(std::memory_order_relaxed))
      script.last_use.store(++uses_, std::memory_order_relaxed);
  }
  void clear();
  bool has_too_many() const;  // counts only the scripts from EVAL
  void drop_old();            // drops scripts from EVAL until kKeptMax are left

  struct Size {
    std::size_t scripts = 0, bytes = 0;
    std::uint64_t dropped = 0;  // the total since the start
  };
  Size size() const;
  // Changes whenever scripts are removed. The caller must have exclusive access to the node, or be
  // inside the gate.
  std::uint64_t generation() const { return generation_; }

 private:
  struct Entry {
    std::shared_ptr<const CachedScript> script;
    bool is_kept = false;
  };
  mutable Yielding<std::mutex> mutex_;
  std::map<std::string, Entry, std::less<>> scripts_;
  std::vector<const CachedScript*> of_eval_;  // the scripts that may be dropped
  std::atomic<std::uint64_t> uses_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t generation_ = 0;
};

}  // namespace banyan::scripts
