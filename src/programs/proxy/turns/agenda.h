// Agenda: the sessions of one worker that need attention at the end of the current turn.
//
// Vocabulary   A session is *scheduled* when it holds input that can be processed now. It *expects
//              to send* when it has output or has to be closed. It is *retired* when its connection
//              has ended, and the worker then destroys it at the end of the turn.
// Invariants   A session is on each list at most once. It is on no list when it is destroyed.
// Threads      Only the worker's thread uses it.
#pragma once

#include <utility>
#include <vector>

namespace banyan::proxy {

class Session;

class Agenda {
 public:
  // Each session has one entry, which records the lists that the session is on.
  struct Entry {
    Session* session;
    bool is_scheduled = false;
    bool expects_to_send = false;
  };

  void schedule(Entry& entry) {
    if (!std::exchange(entry.is_scheduled, true)) scheduled_.push_back(&entry);
  }
  void expect_to_send(Entry& entry) {
    if (!std::exchange(entry.expects_to_send, true)) sending_.push_back(&entry);
  }
  void retire(Entry& entry) { retired_.push_back(&entry); }
  bool has_scheduled() const { return !scheduled_.empty(); }

  // A session that is scheduled during this call is visited by the next call.
  template <class Visit>
  void take_scheduled(Visit visit) {
    visited_.swap(scheduled_);
    for (Entry* entry : visited_) {
      entry->is_scheduled = false;
      visit(*entry->session);
    }
    visited_.clear();
  }
  // Visits each session that expects to send, including those added during this call, unless
  // `waits` returns true for it. Returns true if any session waits.
  template <class Waits, class Visit>
  bool take_sending(Waits waits, Visit visit) {
    std::size_t kept = 0;
    for (std::size_t i = 0; i < sending_.size(); ++i) {
      Entry* const entry = sending_[i];
      entry->expects_to_send = waits(*entry->session);
      entry->expects_to_send ? void(sending_[kept++] = entry) : visit(*entry->session);
    }
    sending_.resize(kept);
    return kept > 0;
  }
  // `destroy` is called for each retired session. This must follow take_sending().
  template <class Destroy>
  void take_retired(Destroy destroy) {
    for (Entry* entry : std::exchange(retired_, {})) {
      std::erase(scheduled_, entry);
      std::erase(sending_, entry);
      destroy(*entry->session);
    }
  }

 private:
  std::vector<Entry*> scheduled_, visited_, sending_, retired_;
};

}  // namespace banyan::proxy
