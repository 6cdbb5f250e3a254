// The client for Banyan, Redis and Valkey. It supports single servers, Sentinel groups, clusters
// and rings of servers. docs/client.md shows how to use it.
//
//   banyan::Client redis("redis://127.0.0.1");
//   redis.set("greeting", "hello");
//
// Threads   Any number of threads may use a Client at once. A Pipeline, a Transaction or a
//           Subscription may be used by only one thread at a time.
// Failure   Calls throw banyan::Error, except that calls through results() return it. If exceptions
//           are disabled, the program terminates instead of throwing.
#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <banyan/calls.h>
#include <banyan/futures.h>
#include <banyan/load.h>
#include <banyan/options.h>

namespace banyan::v1 {

struct Message {
  enum class Kind : unsigned char {
    message,
    gap,  // the connection was lost and has been restored, so messages may be missing
  };
  Kind kind = Kind::message;
  std::string channel, text;
  std::string pattern;  // the pattern that matched, or empty if subscribed by name
};

enum class Channels : unsigned char { names, patterns, sharded };

namespace detail {

class Listener;
class Session;

struct Made {
  std::shared_ptr<Core> core;
  std::optional<Error> error;
};
BANYAN_API Made make_core(const Settings& settings);

BANYAN_API std::shared_ptr<Listener> listen(const std::shared_ptr<Core>& core);
BANYAN_API void add(Listener& listener, Channels kind, const Words& channels);
BANYAN_API void remove(Listener& listener, Channels kind, const Words& channels);
BANYAN_API bool next(Listener& listener, Duration wait, Message& message);
BANYAN_API void deliver(Listener& listener, std::function<void(const Message&)> to);
BANYAN_API void deliver_errors(Listener& listener, std::function<void(const Error&)> to);

BANYAN_API std::shared_ptr<Session> open_session(Core& core, const Words& watched);
BANYAN_API Outcome call(Session& session, const Line& line);
// Watches the keys for the next attempt, or returns why there will be none.
BANYAN_API std::optional<Error> begin_attempt(Session& session, const Words& watched);
// Whether a server has refused a command of this attempt that a later attempt may be able to run.
BANYAN_API bool is_interrupted(const Session& session);
// Returns nil if another attempt is needed.
BANYAN_API Outcome commit(Session& session, Batch& batch);

}  // namespace detail

// A subscription to channels. It resubscribes after failures, and delivers a message of the kind
// `gap` where messages may be missing.
class Subscription {
 public:
  explicit Subscription(std::shared_ptr<detail::Listener> listener)
      : listener_(std::move(listener)) {}

  // Returns the next message, or nullopt if none arrives in time. If a server has refused a channel
  // or the login, this throws that error once, and the subscription remains usable.
  std::optional<Message> next(Interval wait) {
    Message message;
    if (!detail::next(*listener_, wait.length(), message)) return std::nullopt;
    return message;
  }
  // Passes refusals to `to` on a thread of the client, including those that have already arrived.
  // Then next() does not throw them.
  void on_error(std::function<void(const Error&)> to) {
    detail::deliver_errors(*listener_, std::move(to));
  }
  void add(const Words& channels, Channels kind = Channels::names) {
    detail::add(*listener_, kind, channels);
  }
  void remove(const Words& channels, Channels kind = Channels::names) {
    detail::remove(*listener_, kind, channels);
  }

 private:
  std::shared_ptr<detail::Listener> listener_;
};

// Commands that are called on a Transaction run immediately. Commands that are added to then() run
// atomically at the end, provided that no watched key has changed.
class Transaction : public Commands<Transaction, Plain> {
 public:
  explicit Transaction(detail::Session& session) : session_(&session) {}
  template <class T>
  T run_line(const detail::Line& line) {
    return detail::take<T>(detail::call(*session_, line));
  }
  Pipeline& then() { return then_; }

 private:
  detail::Session* session_;
  Pipeline then_;
};

// Copies of a Client share the same connections.
class Client : public Commands<Client, Plain> {
 public:
  Client(const Options& options) {
    detail::Made made = detail::make_core(options.settings());
    if (made.error) detail::raise(*made.error);
    core_ = std::move(made.core);
  }
  Client(std::string_view url) : Client(Options(url)) {}
  Client(const std::string& url) : Client(Options(url)) {}
  Client(const char* url) : Client(Options(url)) {}

  template <class T>
  T run_line(const detail::Line& line) {
    return detail::take<T>(detail::call(*core_, line, {}));
  }

  // Returns a view whose calls have this timeout. Zero or less selects the timeout of the options.
  View within(Interval time) { return View(*core_, {time.length(), ReadFrom::primary, false}); }
  View replica() { return View(*core_, {Duration(0), ReadFrom::replica, false}); }
  View nearest() { return View(*core_, {Duration(0), ReadFrom::nearest, false}); }
  // Returns a view whose reads are served from a cache in this process, until the server
  // invalidates them.
  View cached() { return View(*core_, {Duration(0), ReadFrom::primary, true}); }
  Results results() { return Results(*core_, {}); }
  Futures futures() { return Futures(*core_); }

  // Runs all commands of the pipeline. Each Slot reports the error of its own command.
  void run(Pipeline& pipeline) { detail::run(*core_, pipeline.batch(), false, {}); }
  // Runs the pipeline between MULTI and EXEC, so that either all its commands run, with no other
  // command between them, or none does.
  void run_atomic(Pipeline& pipeline) { detail::run(*core_, pipeline.batch(), true, {}); }

  // Runs `change` as an optimistic transaction, and calls it again if a watched key has changed in
  // the meantime. Returns false if `change` has added no command to then(). Fails with
  // Code::timeout when Options::transaction_attempts() or the timeout is exhausted.
  bool transaction(const Words& watched, const std::function<void(Transaction&)>& change) {
    const std::shared_ptr<detail::Session> session = detail::open_session(*core_, {});
    while (true) {
      if (const auto error = detail::begin_attempt(*session, watched)) detail::raise(*error);
      Transaction transaction(*session);
#ifdef __cpp_exceptions
      try {
        change(transaction);
      } catch (const Error&) {
        if (!detail::is_interrupted(*session)) throw;
      }
#else
      change(transaction);
#endif
      const auto done =
          detail::take<std::optional<bool>>(detail::commit(*session, transaction.then().batch()));
      if (done) return *done;
    }
  }

  Subscription subscribe(const Words& channels, Channels kind = Channels::names) {
    const auto listener = detail::listen(core_);
    detail::add(*listener, kind, channels);
    return Subscription(listener);
  }
  // `to` is called on a thread of the client for as long as the Subscription exists.
  Subscription subscribe(const Words& channels, std::function<void(const Message&)> to,
                         Channels kind = Channels::names) {
    const auto listener = detail::listen(core_);
    detail::deliver(*listener, std::move(to));
    detail::add(*listener, kind, channels);
    return Subscription(listener);
  }

  // Returns the value of a key. If the key has no value, calls `loader` and stores its result. When
  // many callers in any number of processes miss the same key, only one of them runs its loader.
  // docs/client/caching.md describes what writers have to do.
  std::optional<std::string> get_or_load(
      std::string_view key, const Load& how,
      const std::function<std::optional<std::string>()>& loader) {
    std::exception_ptr thrown;
    detail::Loaded loaded =
        detail::get_or_load(*core_, key, how.plan(), [&](std::optional<std::string>& value) {
#ifdef __cpp_exceptions
          try {
            value = loader();
          } catch (...) {
            thrown = std::current_exception();
          }
#else
          value = loader();
#endif
          return thrown == nullptr;
        });
    if (thrown != nullptr) std::rethrow_exception(thrown);
    if (loaded.error) detail::raise(*loaded.error);
    return std::move(loaded.value);
  }
  std::optional<std::string> get_or_load(
      std::string_view key, Interval ttl,
      const std::function<std::optional<std::string>()>& loader) {
    return get_or_load(key, Load(ttl), loader);
  }
  // Invalidates a key of get_or_load(), so that no client keeps the old value. A writer calls this
  // after it has stored the new row in the database.
  void forget(std::string_view key) {
    if (const auto error = detail::forget(*core_, key)) detail::raise(*error);
  }

  detail::Core& core() { return *core_; }

 private:
  std::shared_ptr<detail::Core> core_;
};

}  // namespace banyan::v1

#ifndef BANYAN_INSIDE
namespace banyan {
using v1::Channels;
using v1::Client;
using v1::Code;
using v1::Durability;
using v1::Entry;
using v1::Error;
using v1::Future;
using v1::Kind;
using v1::Load;
using v1::Message;
using v1::Options;
using v1::Page;
using v1::Pipeline;
using v1::Places;
using v1::Reply;
using v1::Result;
using v1::Ring;
using v1::Slot;
using v1::Subscription;
using v1::Transaction;
}  // namespace banyan
#endif
