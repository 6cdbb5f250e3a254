// banyan-key-load: sends GETs and SETs of values of 1 KiB that cannot be compressed, for
// data_disk.py. Each connection waits for the replies to one batch before it sends the next.
//
//   banyan-key-load PORT resp|memcached fill|uniform|zipf FIRST_KEY KEYS CONNECTIONS BATCH
//                   WRITE_SHARE SECONDS [RATE]
//
// It prints the requests a second, and the median and the 99th percentile of the waits in µs. With
// `fill` it writes each key once. It fails if a value is missing or belongs to another key.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <format>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
constexpr std::size_t kValueBytes = 1024, kKeyBytes = 16;

[[noreturn]] void fail(std::string_view why) {
  std::fputs(std::format("banyan-key-load: {}\n", why.substr(0, 200)).c_str(), stderr);
  std::_Exit(1);
}

struct Options {
  int port;
  bool is_memcached;
  std::string_view order;
  std::uint64_t first_key, keys;
  std::size_t connections, batch;
  double write_share, seconds, rate;
};

struct Connection {
  int socket = -1;
  std::string replies;
  std::size_t expected_bytes = 0;
  std::vector<std::pair<std::size_t, std::string>> texts;  // that the replies must have, and where
  Clock::time_point sent;
};

class Load {
 public:
  explicit Load(const Options& options) : options_(options), connections_(options.connections) {
    noise_.resize(1 << 20);
    std::ranges::generate(noise_, [this] { return static_cast<char>(random_()); });
  }

  void run() {
    const int epoll = ::epoll_create1(0);
    for (Connection& each : connections_) connect(each, epoll);
    began_ = Clock::now();
    for (Connection& each : connections_) send(each);
    std::array<epoll_event, 64> events{};
    while (busy_ > 0) {
      const int count = ::epoll_wait(epoll, events.data(), events.size(), 60'000);
      if (count <= 0) fail("the server does not answer");
      for (int i = 0; i < count; ++i)
        receive(*static_cast<Connection*>(events.at(static_cast<std::size_t>(i)).data.ptr));
    }
    const double rate = static_cast<double>(requests_) / elapsed();
    std::ranges::sort(waits_);
    std::puts(std::format("{:.0f} {:.0f} {:.0f}", rate, waits_.at(waits_.size() / 2),
                          waits_.at(waits_.size() * 99 / 100))
                  .c_str());
  }

 private:
  double elapsed() const { return std::chrono::duration<double>(Clock::now() - began_).count(); }

  void connect(Connection& connection, int epoll) const {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(options_.port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    connection.socket = ::socket(AF_INET, SOCK_STREAM, 0);
    if (::connect(connection.socket, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
      fail("cannot connect");
    const int on = 1;
    ::setsockopt(connection.socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &connection}};
    ::epoll_ctl(epoll, EPOLL_CTL_ADD, connection.socket, &event);
  }

  // The ranks follow a continuous Zipf law with the exponent 0.99, and are spread over the keys.
  std::uint64_t next_key() {
    if (options_.order == "fill") return requests_;
    if (options_.order == "uniform") return random_() % options_.keys;
    const double span = std::pow(static_cast<double>(options_.keys) + 1, 0.01) - 1;
    const auto rank = static_cast<std::uint64_t>(std::pow(1 + share_(random_) * span, 100));
    return rank * 2'654'435'761 % options_.keys;
  }

  void add_request(Connection& connection, std::string& out) {
    const std::string key = std::format("key:{:012}", options_.first_key + next_key());
    const bool is_text = options_.is_memcached;
    ++requests_;
    if (options_.order != "fill" && share_(random_) >= options_.write_share) {
      out += is_text ? "get " + key + "\r\n" : "*2\r\n$3\r\nGET\r\n$16\r\n" + key + "\r\n";
      const std::string head = is_text ? "VALUE " + key + " 0 1024\r\n" : "$1024\r\n";
      connection.texts.emplace_back(connection.expected_bytes, head + key);
      connection.expected_bytes += head.size() + kValueBytes + (is_text ? 7 : 2);
      return;
    }
    out += is_text ? "set " + key + " 0 0 1024\r\n"
                   : "*3\r\n$3\r\nSET\r\n$16\r\n" + key + "\r\n$1024\r\n";
    out.append(key).append(noise_, random_() % (noise_.size() - kValueBytes),
                           kValueBytes - kKeyBytes);
    out += "\r\n";
    connection.texts.emplace_back(connection.expected_bytes, is_text ? "STORED\r\n" : "+OK\r\n");
    connection.expected_bytes += connection.texts.back().second.size();
  }

  void send(Connection& connection) {
    const bool fills = options_.order == "fill";
    if (fills ? requests_ >= options_.keys : elapsed() >= options_.seconds) return;
    if (options_.rate > 0)
      std::this_thread::sleep_for(std::chrono::duration<double>(
          static_cast<double>(requests_) / options_.rate - elapsed()));
    std::string out;
    for (std::size_t i = 0; i < options_.batch && (!fills || requests_ < options_.keys); ++i)
      add_request(connection, out);
    connection.sent = Clock::now();
    if (::write(connection.socket, out.data(), out.size()) != std::ssize(out)) fail("cannot send");
    ++busy_;
  }

  void receive(Connection& connection) {
    const ssize_t count = ::read(connection.socket, buffer_.data(), buffer_.size());
    if (count <= 0) fail("the server has closed the connection");
    connection.replies.append(buffer_.data(), static_cast<std::size_t>(count));
    for (const auto& [at, text] : connection.texts) {
      const std::string_view found =
          std::string_view(connection.replies).substr(std::min(at, connection.replies.size()));
      if (!text.starts_with(found.substr(0, text.size()))) fail(found);
    }
    if (connection.replies.size() < connection.expected_bytes) return;
    waits_.push_back(
        std::chrono::duration<float, std::micro>(Clock::now() - connection.sent).count());
    connection.replies.clear();
    connection.texts.clear();
    connection.expected_bytes = 0;
    --busy_;
    send(connection);
  }

  const Options options_;
  std::vector<Connection> connections_;
  std::mt19937_64 random_{std::random_device()()};
  std::uniform_real_distribution<double> share_{0, 1};
  std::string noise_;
  std::vector<char> buffer_ = std::vector<char>(1 << 18);
  std::vector<float> waits_;
  std::uint64_t requests_ = 0;
  std::size_t busy_ = 0;
  Clock::time_point began_;
};

}  // namespace

int main(int count, char** words) {
  if (count < 10) fail("the comment at the beginning of key_load.cc lists the arguments");
  const auto number = [words](int i) { return std::strtod(words[i], nullptr); };
  Load({.port = static_cast<int>(number(1)),
        .is_memcached = std::string_view(words[2]) == "memcached",
        .order = words[3],
        .first_key = static_cast<std::uint64_t>(number(4)),
        .keys = static_cast<std::uint64_t>(number(5)),
        .connections = static_cast<std::size_t>(number(6)),
        .batch = static_cast<std::size_t>(number(7)),
        .write_share = number(8),
        .seconds = number(9),
        .rate = count > 10 ? number(10) : 0})
      .run();
}
