// banyan-bare-server --port PORT: reads requests and sends replies of the right size, and does
// nothing else. What it costs is the least that a server of one thread can cost here; compare.py
// shows it beside the others.
//
// All requests of a connection have the length of its first one, as redis-benchmark sends them.
// For invalidations.py, a connection that begins with HELLO is sent an invalidation for each
// request of the others.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace {

struct Client {
  std::size_t length = 0;  // of a request
  std::size_t begun = 0;   // bytes of the next one
  std::string_view reply;
};

std::string bulk(std::string_view text) {
  return "$" + std::to_string(text.size()) + "\r\n" + std::string(text) + "\r\n";
}

std::string array_of(int count, std::string_view items) {
  std::string all = "*" + std::to_string(count) + "\r\n";
  for (int i = 0; i < count; ++i) all += items;
  return all;
}

std::string_view reply_to(std::string_view command) {
  static const std::map<std::string, std::string, std::less<>> replies = {
      {"SET", "+OK\r\n"},
      {"PING", "+PONG\r\n"},
      {"GET", bulk("value:0123456789")},
      {"SPOP", bulk("element:000000123456")},
      {"XADD", bulk("1766260000000-12")},
      {"LRANGE", array_of(100, bulk("element:0123456789"))},
      {"ZRANGE", array_of(50, bulk("element:000000123456") + bulk("123456"))}};
  static const std::string other = ":1\r\n";
  const auto found = replies.find(command);
  return found == replies.end() ? other : found->second;
}

// Of the command at the start of `input`, "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", which is there whole.
void learn(Client& client, const char* input) {
  const char* at = input;
  char* end = nullptr;
  const long words = std::strtol(at + 1, &end, 10);
  at = end + 2;
  for (long i = 0; i < words; ++i) {
    const long size = std::strtol(at + 1, &end, 10);
    at = end + 2;
    if (i == 0) client.reply = reply_to({at, static_cast<std::size_t>(size)});
    at += size + 2;
  }
  client.length = static_cast<std::size_t>(at - input);
}

int listen_at(int port) {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  const int yes = 1;
  ::setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener, 512) != 0) {
    std::perror("banyan-bare-server");
    std::exit(1);
  }
  return listener;
}

// False when the connection has ended.
bool answer(int socket, Client& client, std::string& output, std::set<int>& caches) {
  static char input[1 << 16];
  const ssize_t got = ::recv(socket, input, sizeof input - 1, 0);
  if (got <= 0) return false;
  input[got] = 0;
  if (client.length == 0 && std::strstr(input, "HELLO") != nullptr) caches.insert(socket);
  if (caches.contains(socket)) return ::send(socket, "+OK\r\n", 5, MSG_NOSIGNAL) > 0;
  constexpr std::string_view kInvalidation = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$3\r\nkey\r\n";
  for (const int cache : caches)
    ::send(cache, kInvalidation.data(), kInvalidation.size(), MSG_NOSIGNAL);
  if (client.length == 0) learn(client, input);
  client.begun += static_cast<std::size_t>(got);
  output.clear();
  for (; client.begun >= client.length; client.begun -= client.length) output += client.reply;
  return output.empty() || ::send(socket, output.data(), output.size(), MSG_NOSIGNAL) > 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3 || std::string_view(argv[1]) != "--port") return 2;
  const int listener = listen_at(std::atoi(argv[2])), poller = ::epoll_create1(0);
  epoll_event event{.events = EPOLLIN, .data = {.fd = listener}};
  ::epoll_ctl(poller, EPOLL_CTL_ADD, listener, &event);
  std::vector<Client> clients;
  std::set<int> caches;
  std::string output;
  while (true) {
    epoll_event ready[128];
    const int count = ::epoll_wait(poller, ready, 128, -1);
    for (int i = 0; i < count; ++i) {
      const int socket = ready[i].data.fd;
      if (socket != listener) {
        if (answer(socket, clients[static_cast<std::size_t>(socket)], output, caches)) continue;
        caches.erase(socket);
        ::close(socket);
        continue;
      }
      const int added = ::accept(listener, nullptr, nullptr);
      if (added < 0) continue;
      const int yes = 1;
      ::setsockopt(added, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
      if (clients.size() <= static_cast<std::size_t>(added))
        clients.resize(static_cast<std::size_t>(added) + 1);
      clients[static_cast<std::size_t>(added)] = {};
      event = {.events = EPOLLIN | EPOLLET, .data = {.fd = added}};
      ::epoll_ctl(poller, EPOLL_CTL_ADD, added, &event);
    }
  }
}
