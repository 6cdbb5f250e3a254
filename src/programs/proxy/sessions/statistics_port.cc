#include "programs/proxy/sessions/statistics_port.h"

namespace banyan::proxy {
namespace {

constexpr Duration kPeerTimeout = 10s;
constexpr std::size_t kPeersMax = 64;

}  // namespace

class StatisticsPort::Peer final : private StreamHandler {
 public:
  Peer(StatisticsPort& port, std::uint64_t number, std::unique_ptr<Stream> stream)
      : port_(port),
        number_(number),
        stream_(std::move(stream)),
        deadline_(loop().call_after(kPeerTimeout, [this] { leave(); })) {
    stream_->attach(loop(), *this);
  }
  ~Peer() { loop().cancel(deadline_); }
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  void respond(std::string text) {
    text_ = std::move(text);
    on_writable();
  }

 private:
  Loop& loop() { return port_.env_.main_loop(); }
  // The input is discarded. It must be read, because closing a socket with unread input resets the
  // connection and could truncate the response.
  void on_readable() override {
    std::array<char, 1024> room;
    const IoResult got = stream_->read(room.data(), room.size());
    if (got.status != IoResult::Status::ok && got.status != IoResult::Status::would_block) leave();
  }
  void on_writable() override {
    while (sent_ < text_.size()) {
      const IoResult done = stream_->write(Bytes(text_).substr(sent_));
      if (done.status == IoResult::Status::would_block) return stream_->watch_writable(true);
      if (done.status != IoResult::Status::ok) return leave();
      sent_ += done.count;
    }
    leave();
  }
  void leave() { port_.peers_.erase(number_); }

  StatisticsPort& port_;
  const std::uint64_t number_;
  std::unique_ptr<Stream> stream_;
  TimerId deadline_;
  std::string text_;
  std::size_t sent_ = 0;
};

StatisticsPort::StatisticsPort(Env& env, Proxy& proxy, std::string host_name)
    : env_(env), proxy_(proxy), host_name_(std::move(host_name)) {}

StatisticsPort::~StatisticsPort() = default;

Result<> StatisticsPort::start(const Address& at) {
  TRY_IN(listener_,
         env_.main_loop().listen(
             at, {}, [this](std::unique_ptr<Stream> stream) { accept(std::move(stream)); }),
         "listen for statistics on " + at.to_string());
  return {};
}

void StatisticsPort::accept(std::unique_ptr<Stream> stream) {
  if (peers_.size() == kPeersMax) peers_.erase(peers_.begin());
  const std::uint64_t number = ++last_peer_;
  peers_[number] = std::make_unique<Peer>(*this, number, std::move(stream));
  proxy_.count([this, number](const Settings& settings, const Counters& sum) {
    if (const auto peer = peers_.find(number); peer != peers_.end())
      peer->second->respond(write_statistics(settings, sum,
                                             {.host = host_name_,
                                              .uptime_s = proxy_.uptime().count(),
                                              .now = env_.unix_ms(),
                                              .is_draining = proxy_.main_worker().is_draining()}));
  });
}

}  // namespace banyan::proxy
