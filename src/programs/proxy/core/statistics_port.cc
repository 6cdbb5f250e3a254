#include "programs/proxy/core/statistics_port.h"

namespace banyan::proxy {
namespace {

constexpr Duration kVisit = 10s;
constexpr std::size_t kVisitorsMax = 64;

}  // namespace

class StatisticsPort::Visitor final : private StreamHandler {
 public:
  Visitor(StatisticsPort& port, std::uint64_t number, std::unique_ptr<Stream> stream)
      : port_(port),
        number_(number),
        stream_(std::move(stream)),
        deadline_(loop().call_after(kVisit, [this] { leave(); })) {
    stream_->attach(loop(), *this);
  }
  ~Visitor() { loop().cancel(deadline_); }
  Visitor(const Visitor&) = delete;
  Visitor& operator=(const Visitor&) = delete;

  void tell(std::string text) {
    text_ = std::move(text);
    on_writable();
  }

 private:
  Loop& loop() { return port_.env_.main_loop(); }
  // What it says is of no interest, but unread bytes would cut off the answer.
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
  void leave() { port_.visitors_.erase(number_); }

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
  if (visitors_.size() == kVisitorsMax) visitors_.erase(visitors_.begin());
  const std::uint64_t number = ++last_visitor_;
  visitors_[number] = std::make_unique<Visitor>(*this, number, std::move(stream));
  proxy_.count([this, number](const Settings& settings, const Counters& sum) {
    if (const auto visitor = visitors_.find(number); visitor != visitors_.end())
      visitor->second->tell(write_statistics(
          settings, sum,
          {.host = host_name_, .uptime_s = proxy_.uptime().count(), .now = env_.unix_ms()}));
  });
}

}  // namespace banyan::proxy
