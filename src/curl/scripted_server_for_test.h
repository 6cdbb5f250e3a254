// ScriptedServer: a server for tests that records each complete HTTP request and answers it with
// fixed bytes, which need not be valid HTTP.
//
// Threads   The loop's.
// Failure   is_listening() is false if the address cannot be bound. An answer that does not fit
//           into the socket's buffer fails the test.
#pragma once

#include <list>
#include <utility>
#include <vector>

#include "base/number.h"
#include "net/test_support.h"

namespace banyan::curl {

class ScriptedServer {
 public:
  enum class Then : std::uint8_t { close, reset, stay_open };

  ScriptedServer(Loop& loop, Bytes text, Then after, const Address& at, bool is_encrypted = false)
      : answer(text), then(after) {
    Loop::ListenOptions options{.is_encrypted = is_encrypted};
    options.on_refused = [](const Error&, const Address&, const Address&) {};
    auto listener = loop.listen(at, std::move(options), [this, &loop](auto stream) {
      net::Peer& peer = peers_.emplace_back();
      peer.stream = std::move(stream);
      peer.readable = [this, &peer] { serve(peer); };
      peer.stream->attach(loop, peer);
    });
    if (listener) listener_ = *std::move(listener);
  }

  bool is_listening() const { return listener_ != nullptr; }
  Address address() const { return listener_->local(); }
  std::size_t connections() const { return peers_.size(); }

  std::string answer;
  Then then;
  std::vector<std::string> requests;
  std::string client_name;  // from the certificate of the last client
  std::function<void()> on_request = [] {}, on_client_closed = [] {};

 private:
  static bool is_complete(Bytes request) {
    constexpr Bytes kLength = "Content-Length: ";
    const std::size_t end = request.find("\r\n\r\n"), at = request.substr(0, end).find(kLength);
    if (end == Bytes::npos || at == Bytes::npos) return end != Bytes::npos;
    const Bytes rest = request.substr(at + kLength.size());
    return parse_unsigned(rest.substr(0, rest.find('\r'))) == request.size() - end - 4;
  }

  void serve(net::Peer& peer) {
    if (peer.read_all().status != IoResult::Status::would_block) {
      peer.stream.reset();
      return on_client_closed();
    }
    if (!is_complete(peer.received)) return;
    requests.push_back(std::exchange(peer.received, {}));
    client_name = peer.stream->certified_names().common_name;
    if (!answer.empty()) {
      EXPECT_EQ(net::write_some(*peer.stream, answer), answer.size());
    }
    if (then == Then::reset) peer.stream->reset_on_close(true);
    if (then != Then::stay_open) peer.stream.reset();
    on_request();
  }

  std::list<net::Peer> peers_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace banyan::curl
