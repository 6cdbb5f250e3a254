#include "programs/proxy/sessions/session.h"

#include <fmt/core.h>

#include <utility>

#include "base/check.h"
#include "client/facts/command_facts.h"
#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/sessions/session_handover.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kRequestsPerTurn = 64, kBytesPerTurn = 64 * 1024;
// The most input that is read while it waits for servers.
constexpr std::size_t kHeldMax = 64 * 1024;

}  // namespace

Session::Session(WorkerContext& worker, Backends& pool, std::unique_ptr<Stream> stream,
                 std::uint64_t id)
    : client_(worker, pool, *this, std::move(stream), id) {
  client_.connection().attach(*this);
}

// A client may write a whole pipeline before it reads any reply. If the proxy stopped reading then,
// each side would wait for the other. A blocked client is read so that a disconnection is noticed.
// The input of an ending connection is dropped.
bool Session::may_read() {
  const RequestInput& input = client_.input();
  return !input.has_ended() &&
         (!input.is_paused() || client_.connection().is_ending() ||
          input.held().size() < kHeldMax || client_.replies().is_blocked() ||
          (client_.connection().is_output_full() && client_.login().is_logged_in()));
}

void Session::resume_reading() {
  if (!client_.connection().is_listening() && may_read()) client_.connection().listen(true);
}

void Session::on_readable() {
  Connection& connection = client_.connection();
  RequestInput& input = client_.input();
  if (!may_read()) return connection.listen(false);
  const std::span<char> room = client_.worker().read_buffer();
  const IoResult got = connection.read(room);
  if (got.status == IoResult::Status::would_block) return;
  if (got.status != IoResult::Status::ok) return end_input(got.status != IoResult::Status::closed);
  client_.worker().note_memory(got.count);
  if (connection.is_ending()) return;
  const Instant now = client_.worker().loop().now();
  client_.worker().coalescing().on_read(now - std::exchange(connection.facts().last_request, now));
  Bytes bytes(room.data(), got.count);
  if (input.held().empty()) {
    run_requests(bytes);
    if (!bytes.empty() && connection.is_open()) input.hold(bytes);
    return;
  }
  input.hold(bytes);
  if (!input.is_paused()) return run_held_input();
  if (connection.is_output_full() &&
      input.held().size() - input.held().front().size() > Connection::kUnreadMax)
    disconnect_flooding_client();
}

void Session::disconnect_flooding_client() {
  client_.connection().evict(
      fmt::format("it has sent more than {} MiB of requests without reading its replies",
                  Connection::kUnreadMax >> 20));
  ++client_.login().pool().counters.client_errors;
}

// The requests that have been received still run, and are answered if the client can still read.
// A blocked client is closed at once: it may be gone, and an element taken for it would be lost.
void Session::end_input(bool is_broken) {
  Connection& connection = client_.connection();
  const ReplyQueue& replies = client_.replies();
  PoolCounters& counters = client_.login().pool().counters;
  if (client_.input().end()) ++(is_broken ? counters.client_errors : counters.client_eof);
  const bool is_owed_nothing = is_broken || (replies.is_empty() && connection.unsent() == 0);
  if (replies.is_blocked() || (client_.input().held().empty() && is_owed_nothing))
    return client_.close();
  connection.listen(false);
  connection.schedule();
}

void Session::run_held_input() {
  Connection& connection = client_.connection();
  RequestInput& input = client_.input();
  if (!connection.is_open()) return;
  Bytes bytes = input.held().front();
  run_requests(bytes);
  input.release(input.held().front().size() - bytes.size());
  if (!connection.is_open()) return;
  if (!input.is_paused() && !connection.is_ending()) {
    if (input.extend_front())
      pause_until_next_turn();
    else if (input.has_ended())
      connection.end_later();
  }
  resume_reading();
}

// Removes the requests that have started from `bytes`. If the input is paused here without being
// scheduled, ReplyQueue::wake_input() schedules it later.
void Session::run_requests(Bytes& bytes) {
  Connection& connection = client_.connection();
  RequestInput& input = client_.input();
  const Login& login = client_.login();
  std::vector<Bytes>& words = client_.worker().words();
  const std::size_t size = bytes.size();
  input.set_paused(false);
  for (std::size_t count = 0; !bytes.empty() && connection.is_open() && !connection.is_ending();
       ++count) {
    if (!client_.replies().may_start_request()) return input.set_paused(true);
    if (login.backend().is_replaced) [[unlikely]] {
      client_.follow_pool();
      // If the backend still counts as replaced, the client is about to leave this process.
      if (login.backend().is_replaced && may_move(client_)) return input.set_paused(true);
    }
    if (count == kRequestsPerTurn || size - bytes.size() >= kBytesPerTurn)
      return pause_until_next_turn();
    const RequestInput::Outcome outcome = input.parse(bytes, login.is_logged_in(), words);
    if (outcome == RequestInput::Outcome::need_more) return;
    if (outcome == RequestInput::Outcome::protocol_error) {
      client_.replies().add(encode_error("ERR " + input.protocol_error()));
      return connection.end_later();
    }
    const std::size_t parsed = input.parsed_bytes();
    DCHECK(parsed > 0 && parsed <= bytes.size());
    if (!words.empty()) {
      const Request request{.words = words,
                            .raw = bytes[0] == '*' ? bytes.substr(0, parsed) : Bytes(),
                            .facts = client::find_command(words),
                            .is_last = parsed == bytes.size()};
      if (!dispatcher_.run(client_, request)) return input.set_paused(true);
    }
    bytes.remove_prefix(parsed);
  }
}

void Session::pause_until_next_turn() {
  client_.input().set_paused(true);
  client_.connection().schedule();
}

bool Session::waits_to_send() {
  const Connection& connection = client_.connection();
  const bool is_partial = !client_.replies().is_empty() && !client_.replies().is_blocked() &&
                          connection.is_open() && !connection.is_evicted();
  WorkerContext& worker = client_.worker();
  return worker.coalescing().holds(is_partial, connection.unsent(), worker.loop().now(),
                                   held_since_);
}

void Session::send() {
  Connection& connection = client_.connection();
  if (!connection.is_open()) return;
  if (connection.is_evicted()) {
    ++client_.login().pool().counters.usage.evicted_clients;
    return client_.close();
  }
  const Connection::Written written = connection.write_output();
  if (written == Connection::Written::partly) {
    resume_reading();
    return connection.wait_until_writable();
  }
  if (written == Connection::Written::failed) {
    end_input(true);
    if (!connection.is_open()) return;
  }
  connection.clear_output();
  if (!connection.is_ending() || !client_.replies().is_empty())
    return client_.replies().wake_input();
  if (client_.input().has_ended() || connection.finish_sending()) return client_.close();
  resume_reading();
}

}  // namespace banyan::proxy
