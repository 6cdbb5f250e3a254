// Tests of the client library with threads of its callers, against a server that runs in the test.
// tests/client/client_test.py has the real ones.
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define BANYAN_INSIDE  // its names stand in banyan::v1 alone
#include <banyan/client.h>
#include <banyan/coroutine.h>

#include <atomic>
#include <list>
#include <map>
#include <mutex>
#include <thread>

#include "net/socket.h"
#include "resp/request_parser.h"

namespace banyan::library {
namespace {

using namespace std::chrono_literals;

// Knows GET, SET, INCR, ECHO; SLEEP ms; CLOSE, which ends the connection; and MULTI ... EXEC.
class TestServer {
 public:
  TestServer() {
    listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    net::IpAddress address = net::resolve("127.0.0.1", 0, AF_INET, false)->front();
    socklen_t size = address.size();
    EXPECT_EQ(::bind(listener_, &address.any, size), 0);
    EXPECT_EQ(::listen(listener_, 100), 0);
    ::getsockname(listener_, &address.any, &size);
    port_ = address.to_address().port;
    acceptor_ = std::thread([this] { accept(); });
  }
  ~TestServer() {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    for (const int fd : sockets_) ::shutdown(fd, SHUT_RDWR);
    for (std::thread& thread : threads_) thread.join();
    for (const int fd : sockets_) ::close(fd);
    ::close(listener_);
  }
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  std::string url() const { return "redis://127.0.0.1:" + std::to_string(port_); }
  std::size_t connections() const { return accepted_; }

 private:
  void accept() {
    while (true) {
      const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
      if (fd < 0) return;
      sockets_.push_back(fd);
      ++accepted_;
      threads_.emplace_back([this, fd] { serve(fd); });
    }
  }

  void serve(int fd) {
    std::string unread, replies;
    std::array<char, 4096> chunk;
    resp::RequestParser parser;
    std::vector<Bytes> words;
    while (true) {
      const ssize_t count = ::recv(fd, chunk.data(), chunk.size(), 0);
      if (count <= 0) return;
      unread.append(chunk.data(), static_cast<std::size_t>(count));
      while (words.clear(),
             parser.parse(unread, {}, words) == resp::RequestParser::Outcome::command) {
        if (words[0] == "CLOSE") {
          ::shutdown(fd, SHUT_RDWR);
          return;
        }
        replies += answer(words);
        unread.erase(0, parser.consumed());
      }
      if (::send(fd, replies.data(), replies.size(), MSG_NOSIGNAL) < 0) return;
      replies.clear();
    }
  }

  std::string answer(const std::vector<Bytes>& words) {
    const std::lock_guard lock(mutex_);
    const auto bulk = [](const std::string& text) {
      return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
    };
    if (words[0] == "ECHO") return bulk(std::string(words[1]));
    if (words[0] == "SLEEP") std::this_thread::sleep_for(std::stoi(std::string(words[1])) * 1ms);
    if (words[0] == "SLEEP") return "+OK\r\n";
    if (words[0] == "UNSURE") return "-UNCERTAIN It has run here, but was not confirmed\r\n";
    if (words.size() < 2) return "-ERR unknown command\r\n";
    std::string& value = data_[std::string(words[1])];
    if (words[0] == "GET") return value.empty() ? "$-1\r\n" : bulk(value);
    if (words[0] == "SET") {
      value = words[2];
      return "+OK\r\n";
    }
    value = std::to_string((value.empty() ? 0 : std::stol(value)) + 1);
    return ":" + value + "\r\n";
  }

  int listener_ = -1;
  std::uint16_t port_ = 0;
  std::thread acceptor_;
  std::list<std::thread> threads_;  // for each connection
  std::list<int> sockets_;
  std::atomic<std::size_t> accepted_ = 0;
  std::mutex mutex_;
  std::map<std::string, std::string> data_;
};

TEST(Client, reads_typed_replies_and_tells_errors) {
  const TestServer server;
  v1::Client client(server.url());
  EXPECT_EQ(client.get("none"), std::nullopt);
  EXPECT_TRUE(client.set("k", 7));
  EXPECT_EQ(client.get("k"), "7");
  EXPECT_EQ(client.call<int>("GET", "k"), 7);
  EXPECT_EQ(client.incr("k"), 8);
  const auto wrong = client.results().call<std::int64_t>("NOSUCH");
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().prefix(), "ERR");
  EXPECT_FALSE(wrong.error().may_have_run());
  const auto shape = client.results().call<std::map<std::string, int>>("GET", "k");
  ASSERT_FALSE(shape);
  EXPECT_EQ(shape.error().code(), v1::Code::shape);
  EXPECT_THROW(client.call("SELECT", 1), v1::Error);
  EXPECT_EQ(server.connections(), 1U);
}

TEST(Client, gives_each_of_many_threads_its_own_replies_over_one_connection) {
  const TestServer server;
  v1::Client client(server.url());
  std::vector<std::thread> threads;
  std::atomic<int> wrong = 0;
  for (int number = 0; number < 8; ++number)
    threads.emplace_back([&, number] {
      for (int i = 0; i < 500; ++i) {
        const std::string text = std::to_string(number) + ":" + std::to_string(i);
        if (client.echo(text) != text) ++wrong;
        client.incr("all");
      }
    });
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(wrong, 0);
  EXPECT_EQ(client.get("all"), "4000");
  EXPECT_EQ(server.connections(), 1U);
}

TEST(Client, ends_calls_in_time_and_discards_their_late_replies) {
  const TestServer server;
  v1::Client client(server.url());
  EXPECT_EQ(client.echo("a"), "a");
  try {
    client.within(30ms).call("SLEEP", 150);
    FAIL() << "it took too long";
  } catch (const v1::Error& error) {
    EXPECT_EQ(error.code(), v1::Code::timeout);
    EXPECT_TRUE(error.may_have_run());
  }
  EXPECT_EQ(client.echo("b"), "b");
}

TEST(Client, tells_that_a_write_may_have_run_and_repeats_only_reads) {
  const TestServer server;
  v1::Client client(server.url());
  const auto lost = client.results().call("CLOSE");
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().code(), v1::Code::broken);
  EXPECT_TRUE(lost.error().may_have_run());
  EXPECT_EQ(client.get("k"), std::nullopt);
  const auto refused = v1::Client("redis://127.0.0.1:1").results().get("k");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), v1::Code::refused);
  EXPECT_FALSE(refused.error().may_have_run());
}

TEST(Client, tells_that_a_write_may_have_run_though_the_server_answers_with_an_error) {
  const TestServer server;
  v1::Client client(server.url());
  const auto unsure = client.results().call("UNSURE");
  ASSERT_FALSE(unsure);
  EXPECT_EQ(unsure.error().code(), v1::Code::server);
  EXPECT_TRUE(unsure.error().may_have_run());
}

TEST(Pipeline, refuses_what_would_change_the_connection_of_others) {
  const TestServer server;
  v1::Client client(server.url());
  v1::Pipeline pipeline;
  const auto before = pipeline.incr("n");
  const auto select = pipeline.call("SELECT", 1);
  const auto after = pipeline.incr("n");
  client.run(pipeline);
  EXPECT_EQ(*before, 1);
  EXPECT_EQ(select.result().error().code(), v1::Code::misuse);
  EXPECT_EQ(*after, 2);
  v1::Pipeline atomic;
  const auto first = atomic.incr("n");
  atomic.call("CLIENT", "REPLY", "OFF");
  client.run_atomic(atomic);
  EXPECT_EQ(first.result().error().code(), v1::Code::misuse);
  EXPECT_EQ(client.get("n"), "2");
}

TEST(Pipeline, refuses_an_empty_command_at_once) {
  const TestServer server;
  v1::Client client(server.url());
  v1::Pipeline pipeline, atomic;
  const auto before = pipeline.incr("n");
  const auto empty = pipeline.command({});
  const auto after = pipeline.incr("n");
  client.run(pipeline);
  EXPECT_EQ(*before, 1);
  EXPECT_EQ(empty.result().error().code(), v1::Code::misuse);
  EXPECT_EQ(*after, 2);
  const auto first = atomic.incr("n");
  atomic.command({});
  client.run_atomic(atomic);
  EXPECT_EQ(first.result().error().code(), v1::Code::misuse);
  EXPECT_EQ(client.get("n"), "2");
}

TEST(Transaction, watches_more_keys_when_told) {
  const TestServer server;
  v1::Client client(server.url());
  const bool done = client.transaction({"a"}, [](v1::Transaction& change) {
    change.call("WATCH", "b");
    change.call("GET", "b");
  });
  EXPECT_FALSE(done) << "nothing was to be changed";
  EXPECT_EQ(server.connections(), 1U) << "what has watched keys was not left";
}

TEST(Pipeline, has_a_reply_or_an_error_for_each_command) {
  const TestServer server;
  v1::Client client(server.url());
  v1::Pipeline pipeline;
  const auto first = pipeline.incr("n");
  const auto wrong = pipeline.call("NOSUCH");
  const auto last = pipeline.get("n");
  EXPECT_FALSE(first.result()) << "it has not run";
  client.run(pipeline);
  EXPECT_EQ(*first, 1);
  EXPECT_THROW(*wrong, v1::Error);
  EXPECT_EQ(*last, "1");
}

TEST(Future, goes_on_without_its_caller) {
  const TestServer server;
  v1::Client client(server.url());
  auto slow = client.futures().call("SLEEP", 50);
  auto fast = client.futures().echo("x");
  EXPECT_FALSE(slow.ready());
  EXPECT_EQ(fast.get(), "x");
  EXPECT_TRUE(slow.ready());
  std::atomic<int> sum = 0;
  for (int i = 1; i <= 100; ++i)
    client.futures().call<int>("ECHO", i).then(
        [&](const v1::Result<int>& number) { sum += *number; });
  while (sum != 5050) std::this_thread::yield();
  {
    const auto dropped = client.futures().incr("n");
  }
  EXPECT_EQ(client.echo("y"), "y");
}

// It starts suspended, as client.md demands. In the frame of one that starts at once, GCC 16 counts
// references without synchronisation, after another thread may have resumed it.
struct Task {
  struct promise_type {  // NOLINT(readability-identifier-naming): C++ looks for it
    Task get_return_object() { return {std::coroutine_handle<promise_type>::from_promise(*this)}; }
    std::suspend_always initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
  std::coroutine_handle<> start;
};

Task count_to_three(v1::Client& client, std::atomic<std::int64_t>& result) {
  v1::Awaiting redis(client);
  co_await redis.incr("c");
  co_await redis.incr("c");
  result = co_await redis.incr("c");
}

TEST(Awaiting, resumes_a_coroutine_with_the_reply) {
  const TestServer server;
  v1::Client client(server.url());
  std::atomic<std::int64_t> result = 0;
  count_to_three(client, result).start();
  while (result == 0) std::this_thread::yield();
  EXPECT_EQ(result, 3);
}

TEST(Client, makes_connections_of_its_own_after_a_fork) {
  const TestServer server;
  v1::Client client(server.url());
  EXPECT_EQ(client.echo("parent"), "parent");
  const pid_t child = ::fork();
  if (child == 0) ::_exit(client.echo("child") == "child" ? 0 : 1);
  int status = 0;
  EXPECT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(client.echo("again"), "again");
  EXPECT_EQ(server.connections(), 2U);
}

TEST(Client, refuses_a_wrong_address_with_its_reason) {
  try {
    v1::Client client("http://db1");
    FAIL() << "that is no address";
  } catch (const v1::Error& error) {
    EXPECT_EQ(error.code(), v1::Code::misuse);
    EXPECT_NE(std::string(error.what()).find("unknown URL scheme 'http'"), std::string::npos);
  }
}

}  // namespace
}  // namespace banyan::library
