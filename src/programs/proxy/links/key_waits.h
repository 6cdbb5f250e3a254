// KeyWaits: tells clients when a key may have something for them, without taking anything from it.
// Clients that wait for the same condition share one request, and thus one server connection.
//
// Vocabulary   A *condition* is a list of commands on one key that all answer the same question,
//              such as BLLEN and LLEN. The first one that the servers do not *refuse* is used; they
//              refuse a command that they lack, or that the user may not run. A command that does
//              not block is repeated every 50 ms. If all are refused, one waiter is woken as often.
// Invariants   Waiters are woken in the order in which they came, and only as many as the reply has
//              counted elements. A request is never cancelled, because that would close its
//              connection. It ends within a second after its last waiter has left.
// Threads      Only the worker's thread uses it.
// Failure      A waiter can be woken although there is nothing. While a server is unavailable, its
//              waiters go on waiting.
#pragma once

#include <list>
#include <map>
#include <string>
#include <vector>

#include "client/router.h"

namespace banyan::proxy {

class KeyWaits {
 public:
  using Condition = std::vector<client::Words>;
  // The timeout for the blocking commands of a condition.
  static constexpr const char* kSeconds = "1";
  static constexpr const char* kMilliseconds = "1000";

  class Waiter {
   public:
    // Receives the number that was given to add(). It must remove all entries of this waiter.
    virtual void on_ready(std::size_t number) = 0;

   protected:
    ~Waiter() = default;
  };

 private:
  struct Queued {
    Waiter* waiter;
    std::size_t number;
  };
  struct Watch final : client::Answer {
    Watch(KeyWaits& of, Condition what) : owner(of), condition(std::move(what)) {}
    void on_reply(Bytes reply) override { owner.on_answer(*this, reply); }
    void on_failure(const client::Failure& failure) override;

    KeyWaits& owner;
    const Condition condition;
    std::list<Queued> waiters = {};
    Bytes asked = {};  // the name of the command that was sent last
    TimerId timer = TimerId::none;
  };

 public:
  struct Entry {
    Watch* watch;
    std::list<Queued>::iterator position;
  };

  KeyWaits(Loop& loop, client::Router& router) : loop_(loop), router_(router) {}
  ~KeyWaits();
  KeyWaits(const KeyWaits&) = delete;
  KeyWaits& operator=(const KeyWaits&) = delete;

  // The waiter is never called from inside this function.
  Entry add(const Condition& condition, Waiter& waiter, std::size_t number);
  static void remove(const Entry& entry) { entry.watch->waiters.erase(entry.position); }

  // Returns whether a server has refused this command within the last minute.
  bool is_refused(Bytes name) const;
  // Returns true, and remembers it, if the reply refuses the command whatever its arguments are.
  bool note_refusal(Bytes name, Bytes reply);

 private:
  void ask(Watch& watch);
  void ask_after(Duration pause, Watch& watch);
  void on_answer(Watch& watch, Bytes reply);
  static void wake(Watch& watch, std::size_t count);

  Loop& loop_;
  client::Router& router_;
  // Each watch has either a request in progress or a timer.
  std::map<Condition, Watch> watches_;
  std::map<std::string, Instant, std::less<>> refused_until_;
};

}  // namespace banyan::proxy
