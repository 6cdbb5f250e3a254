#include "net/tls_handshakes.h"

namespace banyan::net {
namespace {

constexpr std::size_t kHandshakesMax = 10'000;

}  // namespace

struct TlsHandshakes::Client final : StreamHandler {
  Client(TlsHandshakes& its_owner, std::uint64_t its_number, std::unique_ptr<Stream> its_stream,
         OnEnd when_over)
      : owner(its_owner),
        number(its_number),
        stream(std::move(its_stream)),
        on_end(std::move(when_over)) {}

  void on_connected() override { owner.end(number, {}); }
  void on_connect_failed(const Error& error) override { owner.end(number, error); }
  void on_readable() override {}  // not before on_connected(), which ends this object

  TlsHandshakes& owner;
  const std::uint64_t number;
  std::unique_ptr<Stream> stream;
  OnEnd on_end;
};

TlsHandshakes::TlsHandshakes(Loop& loop) : loop_(loop) {}

TlsHandshakes::~TlsHandshakes() = default;

void TlsHandshakes::begin(std::unique_ptr<Stream> stream, OnEnd on_end) {
  loop_.post([this, stream = std::move(stream), on_end = std::move(on_end)]() mutable {
    add(std::move(stream), std::move(on_end));
  });
}

void TlsHandshakes::add(std::unique_ptr<Stream> stream, OnEnd on_end) {
  if (under_way_.size() >= kHandshakesMax)
    end(under_way_.begin()->first,
        Error(Errc::timed_out, "too many TLS handshakes are in progress"));
  const std::uint64_t number = ++last_;
  auto client = std::make_unique<Client>(*this, number, std::move(stream), std::move(on_end));
  client->stream->attach(loop_, *client);
  under_way_.emplace(number, std::move(client));
}

void TlsHandshakes::end(std::uint64_t number, std::optional<Error> error) {
  const auto entry = under_way_.extract(number);
  const std::unique_ptr<Client>& client = entry.mapped();
  client->stream->detach();
  client->on_end(std::move(client->stream), std::move(error));
}

}  // namespace banyan::net
