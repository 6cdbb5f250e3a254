// WorkerContext: what a worker provides to its sessions: the event loop, the agenda, reusable
// buffers, the users, the known scripts, and a way to ask the other workers.
//
// How it works  The Worker owns the sessions, and the sessions use only this class. The few
//               commands that look at other clients or pools do so through WorkerContents.
// Invariants    It outlives all sessions of its worker.
// Threads       It is created and destroyed while no loop runs. Otherwise only the worker's thread
//               uses it, except that any thread may post a task to loop().
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/certificate_times.h"
#include "base/env.h"
#include "programs/proxy/core/backends.h"
#include "programs/proxy/core/memory_account.h"
#include "programs/proxy/core/merged_reads.h"
#include "programs/proxy/core/meters.h"
#include "programs/proxy/core/pending_reply.h"
#include "programs/proxy/core/scripts.h"
#include "programs/proxy/core/timing.h"
#include "programs/proxy/core/user_file.h"
#include "programs/proxy/hot/hot_keys.h"
#include "programs/proxy/turns/agenda.h"
#include "programs/proxy/turns/coalescing.h"
#include "search/requests/cursors.h"

namespace banyan::proxy {

class Client;
class WorkerContext;

// See net::finish_sending(), which cannot be called from here because it asks the kernel.
using FinishSending = bool (*)(Stream&);

// What all workers share, unchanged while they run.
struct Common {
  Env& env;
  FinishSending finish_sending;
  std::vector<WorkerContext*> workers;
  std::string run_id;
  Instant started{};
  Operation operation = {};
  std::unique_ptr<Meters> meters = {};
  std::unique_ptr<ServerLog> server_log = {};
  std::unique_ptr<Topologies> topologies = {};
  std::unique_ptr<UserFile> user_file = {};  // null if the servers check the users
  SharedUsers users = {};                    // as read from the file at the start
  std::unique_ptr<search::Cursors> cursors = {};
  search::Account search_account = {};
};

// The time during which a proxy wants its clients to leave; see drain.h.
struct Drain {
  Instant began{};
  UnixMs began_ms = 0;
  Instant end = Instant::max();  // when the proxy begins to close all connections, at the latest
  bool closes_all = false;       // it has begun
  TimerId timer = TimerId::none;
};

// The clients and pools of a worker. Clients that were closed in this turn are still included.
class WorkerContents {
 public:
  virtual std::size_t count_clients() const = 0;
  // `visit` may close clients.
  virtual void for_each_client(const std::function<void(Client&)>& visit) = 0;
  virtual const std::vector<std::unique_ptr<Backends>>& pools() const = 0;
  virtual void limit_memory() = 0;  // see client_memory.h

 protected:
  ~WorkerContents() = default;
};

class WorkerContext final : public ScriptStore {
 public:
  // The new worker is the next one in `common.workers`, which will hold `worker_count` workers.
  WorkerContext(const Common& common, Loop& loop, WorkerContents& contents, unsigned worker_count,
                std::uint64_t seed);
  WorkerContext(const WorkerContext&) = delete;
  WorkerContext& operator=(const WorkerContext&) = delete;

  Loop& loop() { return loop_; }
  const Common& common() const { return common_; }
  WorkerContents& contents() { return contents_; }
  Agenda& agenda() { return agenda_; }
  Coalescing& coalescing() { return coalescing_; }
  PendingReplies& pending() { return pending_; }
  MergedReads& merged_reads() { return merged_reads_; }
  HotKeys& hot_keys() { return hot_keys_; }
  MemoryAccount& memory() { return memory_; }
  // Records that this many more bytes may be held for a client. This may evict any client.
  void note_memory(std::size_t bytes) {
    memory_.unmeasured += bytes;
    if (memory_.unmeasured >= memory_.step) [[unlikely]]
      contents_.limit_memory();
  }
  std::uint64_t next_receipt_number() { return ++receipt_number_; }
  // Returns null unless requests are timed.
  Timing* timing() { return timing_.get(); }

  // Returns null unless the proxy has a file of users.
  const SharedUsers& users() const { return users_; }
  void set_users(SharedUsers users) { users_ = std::move(users); }

  // All sessions read and parse into the same memory, one session at a time.
  std::span<char> read_buffer() { return read_buffer_; }
  std::vector<Bytes>& words() { return words_; }
  // A session that has sent all its output gives its buffer back, for use by other sessions.
  std::string take_buffer();
  void give_back_buffer(std::string buffer);

  const Scripts& scripts() const { return scripts_; }
  const client::Script* find_script(Bytes digest) const override {
    return scripts_.find(digest).get();
  }
  std::string script_digest(Bytes text) const override { return digest_of(text); }
  // These two also apply to the other workers, a little later.
  void remember_script(Bytes text) override;
  void forget_scripts();

  // Runs `ask` for every worker on that worker's thread, and then `on_answers` on this thread.
  using Ask = std::function<std::string(WorkerContext&)>;
  using OnAnswers = std::function<void(std::span<const std::string>)>;
  void ask_all(const Ask& ask, OnAnswers on_answers);

  // Set on all workers alike, by the functions of drain.h.
  std::optional<Drain> drain;
  bool is_draining() const { return drain.has_value(); }

  // Only the main worker has them.
  CertificateTimes certificate_ends;
  CertificateTimes certificates_left() {
    return seconds_left(certificate_ends, loop().unix_ms() / 1000);
  }

 private:
  const Common& common_;
  Loop& loop_;
  WorkerContents& contents_;
  Agenda agenda_;
  Coalescing coalescing_;
  PendingReplies pending_;
  MergedReads merged_reads_;
  MemoryAccount memory_;
  HotKeys hot_keys_;
  std::unique_ptr<Timing> timing_;
  SharedUsers users_;
  Scripts scripts_;
  std::uint64_t receipt_number_ = 0;
  std::vector<std::string> buffers_;
  std::vector<Bytes> words_;
  std::array<char, 64 * 1024> read_buffer_;
};

}  // namespace banyan::proxy
