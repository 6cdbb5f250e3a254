#include "curl/client.h"

#include <fmt/core.h>
#include <gtest/gtest.h>
#include <openssl/err.h>

#include <cstdlib>
#include <future>
#include <list>

#include "base/check.h"
#include "curl/scripted_server_for_test.h"
#include "http/json_post.h"
#include "net/certificates_for_test.h"
#include "net/test_support.h"

namespace banyan::curl {
namespace {

constexpr Bytes kAnswer =
    "HTTP/1.1 409 Conflict\r\ncontent-type: application/json\r\nContent-Length: 2\r\n\r\n{}";
constexpr Bytes kChunkedHead = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

using Then = ScriptedServer::Then;
using Outcome = Result<HttpResponse>;

HttpRequest post_to(const Address& address, Bytes target = "/") {
  return http::json_post(address, target, "{}", 30s);
}

net::IpAddress ip(const std::string& host, std::uint16_t port = 0) {
  return net::resolve(host, port, AF_UNSPEC, /*may_ask_dns=*/false)->front();
}

// Returns a socket that is bound but does not listen. It refuses connections, and keeps other
// processes from taking the port.
os::Descriptor closed_port(const net::IpAddress& at) {
  os::Descriptor socket = *net::open_socket(AF_INET);
  CHECK(::bind(socket.get(), &at.any, at.size()) == 0);
  return socket;
}

// Returns the text of an error that has this code, and otherwise what happened instead.
std::string error_text(const Outcome& outcome, Errc code) {
  if (outcome) return "no error";
  if (outcome.error().code() == code) return outcome.error().describe();
  ADD_FAILURE() << "wrong code: " << outcome.error().describe();
  return "wrong code";
}

bool is_unsent(const Outcome& outcome) {
  return !outcome && outcome.error().code() == Errc::closed;
}

bool failed_after_sending(const Outcome& outcome) { return !outcome && !is_unsent(outcome); }

struct HttpClientTest : net::NetTest {
  HttpClientTest() {
    env.set_http_client_factory(make_client);
    client = *env.make_http_client(loop);
  }

  ScriptedServer& serve(Bytes answer, Then then = Then::close,
                        const Address& at = net::any_port()) {
    return servers.emplace_back(loop, answer, then, at);
  }

  // The result is filled in by run(), which returns when all these requests have ended.
  const Outcome& send(HttpRequest request) {
    Outcome& outcome = outcomes.emplace_back(fail("the callback has not run"));
    ++pending;
    client->send(std::move(request), [this, &outcome](Outcome got) {
      outcome = std::move(got);
      if (--pending == 0) finish();
    });
    return outcome;
  }

  const Outcome& receive(Bytes answer) { return send(post_to(serve(answer).address())); }

  static void never(const Outcome&) { ADD_FAILURE() << "this callback must not run"; }

  std::list<ScriptedServer> servers;
  std::list<Outcome> outcomes;
  int pending = 0;
  std::unique_ptr<HttpClient> client;
};

TEST(HttpClientOfEnv, is_an_error_unless_it_was_plugged_in) {
  net::KernelEnv env;
  const auto client = env.make_http_client(env.main_loop());
  ASSERT_FALSE(client.has_value());
  EXPECT_EQ(client.error().text(), "this program has no HTTP client");
}

TEST_F(HttpClientTest, reads_an_answer_only_if_it_is_whole) {
  const Outcome& whole = receive(kAnswer);
  std::vector<const Outcome*> parts;
  for (std::size_t size = 0; size < kAnswer.size(); ++size)
    parts.push_back(&receive(kAnswer.substr(0, size)));
  run();
  ASSERT_TRUE(whole.has_value());
  EXPECT_EQ(whole->status, 409);
  EXPECT_EQ(whole->find_header("Content-Type"), "application/json");
  EXPECT_EQ(whole->body, "{}");
  for (std::size_t size = 0; size < kAnswer.size(); ++size)
    EXPECT_TRUE(failed_after_sending(*parts[size])) << size;
}

TEST_F(HttpClientTest, takes_a_body_without_a_length_up_to_the_end) {
  const Outcome& lines = receive("HTTP/1.0 200 OK\r\n\r\na\r\n\r\nb");
  const Outcome& empty = receive("HTTP/1.0 200 OK\r\nA: b\r\n\r\n");
  run();
  EXPECT_EQ(lines.value().body, "a\r\n\r\nb");
  EXPECT_EQ(empty.value().body, "");
}

TEST_F(HttpClientTest, refuses_what_is_no_answer) {
  std::map<Bytes, const Outcome*> all;
  for (const Bytes text :
       {"\r\n\r\n", "HTTP/1.1\r\n\r\n", "HTTP/1.1 abc\r\n\r\n", "-ERR\r\n\r\n", "HTTP/x\r\n\r\n",
        "HTTP/1.1 100 Continue\r\n\r\n", "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\nx"})
    all[text] = &receive(text);
  run();
  for (const auto& [text, outcome] : all) EXPECT_TRUE(failed_after_sending(*outcome)) << text;
}

TEST_F(HttpClientTest, decodes_a_chunked_answer_only_if_it_is_whole) {
  const std::string head(kChunkedHead);
  const Outcome& whole = receive(head + "2\r\nab\r\n3\r\ncde\r\n0\r\nTrailer: x\r\n\r\n");
  const Outcome& empty = receive(head + "0\r\n\r\n");
  const Outcome& cut = receive(head + "2\r\nab\r\n");
  const Outcome& malformed = receive(head + "xyz\r\n\r\n");
  run();
  EXPECT_EQ(whole.value().body, "abcde");
  EXPECT_EQ(whole.value().headers.size(), 1U);
  EXPECT_EQ(empty.value().body, "");
  EXPECT_TRUE(failed_after_sending(cut));
  EXPECT_TRUE(failed_after_sending(malformed));
}

TEST_F(HttpClientTest, returns_the_headers_of_the_final_answer) {
  const Outcome& outcome =
      receive("HTTP/1.1 103 Hints\r\nA: early\r\n\r\nHTTP/1.1 200 OK\r\nA: b\r\n c\r\nD:\r\n\r\n");
  run();
  ASSERT_EQ(outcome.value().headers.size(), 2U);
  EXPECT_EQ(outcome->status, 200);
  EXPECT_EQ(outcome->find_header("a"), "b c");
  EXPECT_EQ(outcome->find_header("D"), "");
  EXPECT_EQ(outcome->find_header("E"), std::nullopt);
}

TEST_F(HttpClientTest, refuses_an_answer_above_the_limit) {
  const auto limited = [&](Bytes answer, std::size_t limit) -> const Outcome& {
    HttpRequest request = post_to(serve(answer, Then::stay_open).address());
    request.response_bytes_max = limit;
    return send(std::move(request));
  };
  const Outcome& fitting = limited(kAnswer, kAnswer.size());
  const auto too_long = {
      &limited(kAnswer, kAnswer.size() - 1), &limited(kAnswer, 30),
      &limited(std::string(kChunkedHead) + "1000\r\n" + std::string(2000, 'x'), 1000),
      &limited("HTTP/1.0 200 OK\r\n\r\n" + std::string(2000, 'x'), 1000)};
  run();
  EXPECT_TRUE(fitting.has_value());
  for (const Outcome* outcome : too_long)
    EXPECT_TRUE(error_text(*outcome, Errc::corrupt).ends_with(": the answer is too long"));
}

TEST_F(HttpClientTest, passes_on_a_successful_body_without_a_limit_and_keeps_that_of_a_refusal) {
  std::string passed;
  const auto streamed = [&](Bytes answer) -> const Outcome& {
    HttpRequest request = post_to(serve(answer, Then::stay_open).address());
    request.response_bytes_max = 1000;
    request.on_body = [&](Bytes piece) { passed += piece; };
    return send(std::move(request));
  };
  const std::string body(0x1000, 'x');
  const Outcome& served = streamed(fmt::format("{}1000\r\n{}\r\n0\r\n\r\n", kChunkedHead, body));
  const Outcome& refused = streamed(kAnswer);
  run();
  ASSERT_TRUE(served.has_value() && refused.has_value());
  EXPECT_EQ(passed, body);
  EXPECT_EQ(served->body, "");
  EXPECT_EQ(refused->body, "{}");
}

TEST_F(HttpClientTest, sends_the_target_and_headers_unchanged) {
  constexpr Bytes kTarget = "/a/../b/./%2e%zz%//{\"x\"}|\\\xc3\xa4\xff?q=%00&r=[1]#f";
  ScriptedServer& server = serve(kAnswer);
  HttpRequest request = post_to(server.address(), kTarget);
  request.headers.push_back({"Authorization", "Basic \xe4;="});
  request.headers.push_back({"Empty", ""});
  send(std::move(request));
  run();
  constexpr Bytes kClose = "Connection: close\r\n";  // its place depends on the version of libcurl
  std::string& sent = server.requests.at(0);
  ASSERT_TRUE(sent.contains(kClose));
  sent.erase(sent.find(kClose), kClose.size());
  EXPECT_EQ(server.requests, std::vector{fmt::format("POST {} HTTP/1.1\r\nHost: {}\r\n"
                                                     "Content-Type: application/json\r\n"
                                                     "Authorization: Basic \xe4;=\r\nEmpty:\r\n"
                                                     "Content-Length: 2\r\n\r\n{{}}",
                                                     kTarget, server.address().to_string())});
}

TEST_F(HttpClientTest, sends_other_methods) {
  ScriptedServer &get = serve(kAnswer), &put = serve(kAnswer);
  ScriptedServer& head = serve(kAnswer.substr(0, kAnswer.size() - 2), Then::stay_open);
  const auto url = [](const ScriptedServer& of) { return "http://" + of.address().to_string(); };
  send({.url = url(get) + "?a"});
  send({.method = "PUT", .url = url(put)});
  const Outcome& without_body = send({.method = "HEAD", .url = url(head)});
  run();
  EXPECT_TRUE(get.requests.at(0).starts_with("GET /?a HTTP/1.1\r\n"));
  EXPECT_FALSE(get.requests.at(0).contains("Content-"));
  EXPECT_TRUE(put.requests.at(0).starts_with("PUT / HTTP/1.1\r\n"));
  EXPECT_TRUE(put.requests.at(0).ends_with("close\r\nContent-Length: 0\r\n\r\n") ||
              put.requests.at(0).ends_with("Content-Length: 0\r\nConnection: close\r\n\r\n"));
  EXPECT_EQ(without_body.value().find_header("Content-Length"), "2");
}

TEST_F(HttpClientTest, sends_a_large_binary_body_without_asking_first) {
  ScriptedServer& server = serve(kAnswer);
  const std::string body(std::size_t{4} << 20U, '\0');
  const Outcome& outcome = send(http::json_post(server.address(), "/", body, 30s));
  run();
  EXPECT_TRUE(outcome.has_value());
  EXPECT_TRUE(server.requests.at(0).ends_with("\r\n\r\n" + body));
  EXPECT_FALSE(server.requests.at(0).contains("Expect"));
}

TEST_F(HttpClientTest, reaches_a_unix_socket) {
  const Outcome& outcome =
      send(post_to(serve(kAnswer, Then::close, net::unix_at("http")).address()));
  const Address missing = net::unix_at("no-http");
  const Outcome& refused = send(post_to(missing));
  run();
  EXPECT_EQ(outcome.value().body, "{}");
  EXPECT_EQ(error_text(refused, Errc::closed), missing.path + ": No such file or directory");
}

TEST_F(HttpClientTest, reaches_an_ipv6_address) {
  ScriptedServer& server = serve(kAnswer, Then::close, {.host = "::1", .port = 0, .path = {}});
  if (!server.is_listening()) GTEST_SKIP() << "this machine has no IPv6";
  const Outcome& plain = send(post_to(server.address()));
  const Outcome& with_zone =
      send(post_to({.host = "::1%lo", .port = server.address().port, .path = {}}));
  run();
  EXPECT_TRUE(plain.has_value());
  EXPECT_TRUE(with_zone.has_value());
  EXPECT_TRUE(server.requests.at(0).contains("Host: " + server.address().to_string()));
}

TEST_F(HttpClientTest, does_not_send_an_invalid_request) {
  ScriptedServer& server = serve(kAnswer);
  const std::string address = server.address().to_string(), url = "http://" + address;
  send({.url = "ftp://" + address});
  send({.url = address});
  send({.url = "http://"});
  send({.url = "http://user:secret@" + address});
  send({.url = url + "/\r\nA: b"});
  send({.url = url + '/' + '\0'});
  send({.method = "GET /", .url = url});
  send({.url = url, .headers = {{"A", "secret\r\nB: c"}}});
  send({.url = url, .headers = {{"A: b", "c"}}});
  send(post_to({.host = "127.0.0.1/", .port = server.address().port, .path = {}}));
  EXPECT_EQ(pending, 10) << "a callback ran inside send()";
  run();
  for (const Outcome& outcome : outcomes) {
    ASSERT_TRUE(is_unsent(outcome));
    EXPECT_FALSE(outcome.error().text().contains("secret"));
  }
  EXPECT_TRUE(outcomes.back().error().text().contains("invalid URL"));
  EXPECT_EQ(server.connections(), 0U);
}

TEST_F(HttpClientTest, follows_no_redirect_and_uses_no_proxy) {
  ScriptedServer& other = serve(kAnswer);
  const std::string url = "http://" + other.address().to_string();
  ::setenv("http_proxy", url.c_str(), 1);
  ::setenv("no_proxy", "none", 1);
  const Outcome& outcome = receive("HTTP/1.1 307 Moved\r\nLocation: " + url + "\r\n\r\n");
  run();
  ::unsetenv("http_proxy");
  ::unsetenv("no_proxy");
  EXPECT_EQ(outcome.value().status, 307);
  EXPECT_EQ(other.connections(), 0U);
}

TEST_F(HttpClientTest, a_refused_connection_means_that_nothing_was_sent) {
  const os::Descriptor port = closed_port(ip("127.0.0.1"));
  const Address address = net::local_address(port.get());
  const Outcome& outcome = send(post_to(address));
  run();
  ASSERT_EQ(error_text(outcome, Errc::closed), address.to_string() + ": Connection refused");
  EXPECT_EQ(HttpClient::cause_of(outcome.error()).text(), "Connection refused");
  EXPECT_EQ(HttpClient::cause_of(outcome.error()).code(), Errc::closed);
}

TEST_F(HttpClientTest, gives_up_on_a_silent_server) {
  const Address address = serve("", Then::stay_open).address();
  const Outcome& sent = send({.url = "http://" + address.to_string(), .timeout = 500ms});
  const Outcome& in_handshake = send({.url = "https://" + address.to_string(), .timeout = 500ms});
  run();
  EXPECT_EQ(error_text(sent, Errc::timed_out), address.to_string() + ": no answer in time");
  EXPECT_EQ(error_text(in_handshake, Errc::closed), address.to_string() + ": no answer in time");
}

// The first answer invites the client to reuse the connection, which is when libcurl would repeat.
TEST_F(HttpClientTest, does_not_repeat_a_request_whose_connection_dies) {
  ScriptedServer& server = serve(kAnswer, Then::stay_open);
  client->send(post_to(server.address()), [&](const Outcome& first) {
    EXPECT_TRUE(first.has_value());
    server.answer.clear();
    server.then = Then::close;
    send(post_to(server.address()));
    send(post_to(serve("", Then::reset).address()));
  });
  run();
  ASSERT_EQ(outcomes.size(), 2U);
  EXPECT_TRUE(error_text(outcomes.front(), Errc::io).starts_with(server.address().to_string()));
  EXPECT_TRUE(error_text(outcomes.back(), Errc::io).contains("reset"));
  EXPECT_EQ(server.requests.size(), 2U);
  EXPECT_EQ(server.connections(), 2U);
}

TEST_F(HttpClientTest, cancelling_closes_the_connection_and_drops_the_callback) {
  ScriptedServer &unused = serve(kAnswer), &silent = serve("", Then::stay_open);
  client->cancel(client->send(post_to(unused.address()), never));
  client->cancel(client->send({.url = "invalid"}, never));
  client->cancel(HttpRequestId::none);
  const HttpRequestId id = client->send(post_to(silent.address()), never);
  silent.on_request = [&] { client->cancel(id); };
  silent.on_client_closed = [&] {
    client->cancel(id);
    receive(kAnswer);
  };
  run();
  EXPECT_TRUE(outcomes.back().has_value());
  EXPECT_EQ(unused.connections(), 0U);
}

TEST_F(HttpClientTest, a_callback_may_destroy_the_client) {
  ScriptedServer &silent = serve("", Then::stay_open), &server = serve(kAnswer);
  int calls = 0;
  client->send(post_to(silent.address()), never);
  silent.on_request = [&] {
    for (int i = 0; i < 3; ++i)
      client->send(post_to(server.address()), [&](const Outcome& outcome) {
        ++calls;
        client.reset();
        EXPECT_EQ(outcome.value().body, "{}");
      });
  };
  silent.on_client_closed = [&] { loop.call_after(50ms, [&] { finish(); }); };
  run();
  EXPECT_EQ(calls, 1);
}

struct HttpsClientTest : HttpClientTest {
  void start_server(PeerCertificate clients, const std::string& name = "127.0.0.1") {
    certificates.make("server", name);
    TlsOptions options = certificates.options();
    options.clients = clients;
    ASSERT_TRUE(env.set_tls(options).has_value());
    servers.emplace_back(loop, kAnswer, Then::close, net::any_port(), /*is_encrypted=*/true);
  }
  const Outcome& get(HttpTls tls) {
    return send({.url = "https://" + servers.back().address().to_string(), .tls = std::move(tls)});
  }

  net::CertificatesForTest certificates{"https"}, strangers{"https-strangers"};
  const std::string ca_file = certificates.path("authority.crt");
};

TEST_F(HttpsClientTest, trusts_only_the_authority_of_the_request) {
  start_server(PeerCertificate::ignored);
  const Outcome& right = get({.ca_file = ca_file});
  const Outcome& wrong = get({.ca_file = strangers.path("authority.crt")});
  const Outcome& of_system = get({});
  const Outcome& missing = get({.ca_file = certificates.path("missing.crt")});
  run();
  EXPECT_EQ(right.value().body, "{}");
  EXPECT_TRUE(error_text(wrong, Errc::closed).contains("SSL certificate "));
  EXPECT_TRUE(error_text(of_system, Errc::closed).contains("SSL certificate "));
  EXPECT_TRUE(error_text(missing, Errc::closed).contains("missing.crt"));
  EXPECT_EQ(servers.back().requests.size(), 1U);
}

TEST_F(HttpsClientTest, refuses_a_certificate_for_another_host) {
  start_server(PeerCertificate::ignored, "another.example");
  const Outcome& outcome = get({.ca_file = ca_file});
  run();
  EXPECT_TRUE(error_text(outcome, Errc::closed).contains("another.example"));
}

TEST_F(HttpsClientTest, shows_the_client_certificate_of_the_request) {
  start_server(PeerCertificate::required);
  certificates.make("client", "a dashboard");
  const Outcome& with = get({.ca_file = ca_file,
                             .certificate_file = certificates.path("client.crt"),
                             .key_file = certificates.path("client.key")});
  const Outcome& without = get({.ca_file = ca_file});
  run();
  EXPECT_EQ(with.value().body, "{}");
  EXPECT_FALSE(without.has_value());
  EXPECT_EQ(servers.back().requests.size(), 1U);
  EXPECT_EQ(servers.back().client_name, "a dashboard");
}

// TlsStream would take such an error for its own, and close a healthy connection.
TEST_F(HttpsClientTest, leaves_no_error_in_the_queue_of_openssl) {
  start_server(PeerCertificate::ignored);
  const std::string missing = certificates.path("missing.crt");
  client->send({.url = "https://" + servers.back().address().to_string(),
                .tls = {.ca_file = ca_file, .certificate_file = missing}},
               [&](const Outcome& outcome) {
                 EXPECT_TRUE(error_text(outcome, Errc::closed).contains("client certificate"));
                 EXPECT_EQ(ERR_peek_error(), 0U);
                 finish();
               });
  run();
}

// A loop whose resolver answers as the test says. libcurl's own answer for names that end in
// ".localhost" would be 127.0.0.1, so a request that reaches 127.0.0.2 has used that resolver.
struct HttpClientNameTest : testing::Test {
  using Ips = Result<std::vector<net::IpAddress>>;

  HttpRequest request_to(const std::string& host, Duration timeout = 30s) const {
    return {.url = fmt::format("http://{}:{}", host, server.address().port), .timeout = timeout};
  }
  void run() {
    loop.call_after(60s, [this] {
      ADD_FAILURE() << "what the test waits for has not happened";
      loop.stop();
    });
    loop.run();
  }

  net::Resolver::Lookup lookup;
  net::Tls tls;
  std::unique_ptr<net::EpollLoop> owned_loop;  // outlives the resolver
  net::Resolver resolver{
      [this](const std::string& host, std::uint16_t port) { return lookup(host, port); }};
  net::EpollLoop& loop = *(owned_loop = std::make_unique<net::EpollLoop>(resolver, tls));
  ScriptedServer server{loop, kAnswer, Then::close, {.host = "127.0.0.2", .port = 0, .path = {}}};
  std::unique_ptr<HttpClient> client = *make_client(loop);
};

TEST_F(HttpClientNameTest, looks_a_name_up_for_each_request_and_tries_all_its_addresses) {
  const os::Descriptor port = closed_port(ip("127.0.0.3", server.address().port));
  int lookups = 0;
  lookup = [&](const std::string&, std::uint16_t) -> Ips {
    if (++lookups == 1) return std::vector{ip("127.0.0.3")};
    return std::vector{ip("::ffff:127.0.0.3"), ip("127.0.0.3"), ip("127.0.0.2")};
  };
  client->send(request_to("Moves.localhost"), [&](const Outcome& first) {
    EXPECT_TRUE(is_unsent(first));
    client->send(request_to("Moves.localhost"), [&](const Outcome& second) {
      EXPECT_TRUE(second.has_value());
      loop.stop();
    });
  });
  run();
  EXPECT_TRUE(server.requests.at(0).contains("Host: Moves.localhost:"));
}

TEST_F(HttpClientNameTest, a_slow_lookup_delays_no_deadline_cancellation_or_destruction) {
  std::promise<void> release;
  lookup = [released = release.get_future().share()](const std::string& host,
                                                     std::uint16_t) -> Ips {
    released.wait();
    if (host == "unknown.localhost") return fail(Errc::io, "no such name");
    return std::vector{ip("127.0.0.2")};
  };
  const auto never = HttpClientTest::never;
  const HttpRequestId cancelled = client->send(request_to("slow.localhost"), never);
  client->send(request_to("slow.localhost"), never);
  client->send(request_to("slow.localhost", 50ms), [&](const Outcome& late) {
    EXPECT_TRUE(error_text(late, Errc::closed).ends_with("no answer in time"));
    client->cancel(cancelled);
    client = *make_client(loop);
    release.set_value();
    client->send(request_to("unknown.localhost"), [&](const Outcome& unknown) {
      EXPECT_EQ(error_text(unknown, Errc::closed),
                fmt::format("unknown.localhost:{}: no such name", server.address().port));
      loop.stop();
    });
  });
  run();
  EXPECT_EQ(server.connections(), 0U);
}

}  // namespace
}  // namespace banyan::curl
