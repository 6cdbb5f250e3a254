#include "net/resolver.h"

#include <gtest/gtest.h>

#include <poll.h>
#include <unistd.h>
#include <future>

#include "net/epoll_loop.h"
#include "net/test_support.h"

namespace banyan::net {
namespace {

using Addresses = Result<std::vector<IpAddress>>;

IpAddress numeric(const Address& address) {
  return resolve(address.host, address.port, AF_UNSPEC, false)->front();
}

// A loop whose names mean what a test says. The resolver ends before its loop.
struct ResolverTest : testing::Test {
  Resolver::Lookup lookup;
  Tls tls;
  std::unique_ptr<EpollLoop> owned_loop;
  Resolver resolver{
      [this](const std::string& host, std::uint16_t port) { return lookup(host, port); }};
  EpollLoop& loop = *(owned_loop = std::make_unique<EpollLoop>(resolver, tls));

  void run() {
    loop.call_after(60s, [this] {
      ADD_FAILURE() << "what the test waits for has not happened";
      loop.stop();
    });
    loop.run();
  }
};

TEST_F(ResolverTest, the_addresses_of_a_name_are_tried_in_order_until_one_answers) {
  EchoServer server(loop, any_port());
  Address closed = server.address(), other = server.address();
  closed.host = "127.0.0.2";  // the port is open at 127.0.0.1 alone
  other.host = "127.0.0.3";
  lookup = [&](const std::string& host, std::uint16_t port) -> Addresses {
    EXPECT_EQ(host, "many.example");
    EXPECT_EQ(port, 7);
    return std::vector{numeric(closed), numeric(other), numeric(server.address())};
  };
  Peer client;
  client.connected = [&] { loop.stop(); };
  client.stream = loop.connect({.host = "many.example", .port = 7, .path = {}}, client, {});
  run();
  EXPECT_EQ(client.stream->peer(), server.address());
}

// An address whose queue of connections is full: it ignores the first packet of another one.
struct AddressThatAnswersLate : ResolverTest {
  os::Descriptor listener = open_socket(AF_INET).value();
  os::Descriptor filler{::socket(AF_INET, SOCK_STREAM, 0)};
  IpAddress late = numeric(any_port());
  Peer client;
  int lookups = 0;

  void SetUp() override {
    socklen_t size = late.size();
    ASSERT_EQ(::bind(listener.get(), &late.any, size), 0);
    ASSERT_EQ(::listen(listener.get(), 0), 0);
    ASSERT_EQ(::getsockname(listener.get(), &late.any, &size), 0);
    ASSERT_EQ(::connect(filler.get(), &late.any, size), 0);
    pollfd queued{.fd = listener.get(), .events = POLLIN, .revents = 0};
    ASSERT_EQ(::poll(&queued, 1, 60'000), 1);
  }
  void make_room() {
    if (client.stream->descriptor() < 0) return void(loop.call_after(1ms, [this] { make_room(); }));
    ::close(::accept(listener.get(), nullptr, nullptr));
  }
  Address peer_if_the_name_becomes(const Addresses& later) {
    lookup = [this, later](const std::string&, std::uint16_t) -> Addresses {
      if (++lookups == 1) return std::vector{late};
      return later;
    };
    client.connected = [this] { loop.stop(); };
    client.stream = loop.connect({.host = "moving.example", .port = 7, .path = {}}, client, {});
    make_room();
    run();
    EXPECT_EQ(lookups, 2);
    return client.stream->peer();
  }
  Address late_address() const { return late.to_address(); }
};

TEST_F(AddressThatAnswersLate, is_left_if_the_name_has_moved_meanwhile) {
  EchoServer server(loop, any_port());
  EXPECT_EQ(peer_if_the_name_becomes(std::vector{numeric(server.address())}), server.address());
}

TEST_F(AddressThatAnswersLate, is_used_if_the_name_still_has_it) {
  EchoServer server(loop, any_port());
  EXPECT_EQ(peer_if_the_name_becomes(std::vector{numeric(server.address()), late}), late_address());
}

TEST_F(AddressThatAnswersLate, is_used_if_the_name_cannot_be_looked_up_again) {
  EXPECT_EQ(peer_if_the_name_becomes(fail(Errc::io, "no answer")), late_address());
}

TEST_F(ResolverTest, when_no_address_answers_the_last_error_is_told) {
  EchoServer server(loop, any_port());
  Address closed = server.address();
  closed.host = "127.0.0.2";
  lookup = [&](const std::string&, std::uint16_t) -> Addresses {
    return std::vector{numeric({.host = "255.255.255.255", .port = 1, .path = {}}),
                       numeric(closed)};
  };
  Peer client;
  client.failed = [&](const Error& error) {
    EXPECT_EQ(error.text(), "Connection refused");
    loop.stop();
  };
  client.stream = loop.connect({.host = "many.example", .port = 7, .path = {}}, client, {});
  run();
}

TEST_F(ResolverTest, a_slow_name_holds_up_neither_the_loop_nor_offloaded_work) {
  std::promise<void> answer;
  lookup = [&](const std::string&, std::uint16_t) -> Addresses {
    answer.get_future().wait();
    return fail(Errc::io, "at last");
  };
  bool has_worked = false;
  Peer client;
  client.failed = [&](const Error& error) {
    EXPECT_EQ(error.text(), "at last");
    EXPECT_TRUE(has_worked);
    loop.stop();
  };
  client.stream = loop.connect({.host = "slow.example", .port = 7, .path = {}}, client, {});
  loop.offload([&] { has_worked = true; }, [&] { answer.set_value(); });
  run();
}

TEST(ResolverEndTest, a_resolver_ends_without_waiting_for_its_answer) {
  struct Gate {
    std::promise<void> is_asked, may_answer, has_answered;
  };
  const auto gate = std::make_shared<Gate>();
  {
    Tls tls;
    std::unique_ptr<EpollLoop> loop;
    Resolver resolver([gate](const std::string&, std::uint16_t) -> Addresses {
      gate->is_asked.set_value();
      gate->may_answer.get_future().wait();
      gate->has_answered.set_value();
      return fail(Errc::io, "too late");
    });
    loop = std::make_unique<EpollLoop>(resolver, tls);
    resolver.resolve("a.example", 1, *loop, [](const Addresses&) { FAIL(); });
    gate->is_asked.get_future().wait();
  }
  gate->may_answer.set_value();
  gate->has_answered.get_future().wait();
}

}  // namespace
}  // namespace banyan::net
